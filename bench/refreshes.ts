/**
 * What a node keeps and spends after many refreshes of a staging copy. After --refreshes N (30) it must have as many
 * kept disks and loop devices as after two, and have grown by less than half a disk. Then --restores N (10) plain
 * restores each leave a disk that stays. Both times, the idle hypervisor may take 1.25 times the CPU time that it took
 * after two refreshes, plus 0.1 % of a core. Needs root, and what the long tests install.
 *
 * The volume has six bytes. The disk is what `du` counts for the agent's directory. The CPU time includes that of ended
 * children, and is taken over --seconds N (60), after --settle N (30) seconds.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { AppHosts } from '../test/rig/steps/applications.ts'
import { Cleanup, runSystem } from '../test/rig/cleanup.ts'
import { expectOk } from '../test/rig/fleet.ts'
import { enterOwnNetwork } from '../test/rig/hosts/network.ts'
import { loadAverageText } from './measure/comparison.ts'
import { measureFootprints } from './measure/profiling/footprint.ts'

const CPU_RATIO_MAX = 1.25
/** The kernel counts CPU time in ticks of 10 ms, of which an idle process has few. */
const CPU_SLACK_PERCENT = 0.1

const { values } = parseArgs({
  options: {
    refreshes: { type: 'string', default: '30' },
    restores: { type: 'string', default: '10' },
    seconds: { type: 'string', default: '60' },
    settle: { type: 'string', default: '30' }
  }
})
const refreshes = Number(values.refreshes)
const restores = Number(values.restores)
const seconds = Number(values.seconds)
const settle = Number(values.settle)
if (![refreshes - 1, restores, seconds, settle].every(one => Number.isInteger(one) && one >= 1))
  throw new Error('expected whole numbers from 1, and at least two refreshes')

const COMPOSE = `services:
  web:
    build: image
    command: [/busybox, sh, -c, "echo hello > /data/index.html; exec /busybox httpd -f -h /data"]
    stop_signal: SIGKILL
    storage_opt: { size: 64M }
    volumes: ["data:/data"]
volumes:
  data: { x-hivemind: { backup: daily, size: 64M } }
`

interface Figures {
  readonly diskMiB: number
  readonly keptDisks: number
  readonly keptMiB: number
  readonly loopDevices: number
  readonly cpuPercent: number
}

async function deployWithCopy(cluster: AppHosts): Promise<void> {
  const path = (name: string): string => join(cluster.fleet.directory, name)
  for (const folder of ['image', 'repository']) mkdirSync(path(folder))
  copyFileSync('/bin/busybox', path('image/busybox'))
  writeFileSync(path('image/Dockerfile'), 'FROM scratch\nCOPY busybox /busybox\n')
  writeFileSync(path('compose.yaml'), COMPOSE)
  await cluster.fleet.init('a')
  const { recoveryKey } = JSON.parse(await cluster.hivemind('secret', 'rotate', '-o', 'json')).item
  expectOk(await cluster.apply(path('compose.yaml'), ['-p', 'blog', '--yes']))
  expectOk(await cluster.run(['backup', 'enable', path('repository'), '--recovery-key-file', '-'], 'a', recoveryKey))
  await cluster.hivemind('app', 'backup', 'blog')
  await restore(cluster, 1, '--as', 'staging')
}

async function restore(cluster: AppHosts, times: number, ...words: readonly string[]): Promise<void> {
  for (let count = 0; count < times; count++)
    await cluster.hivemind('app', 'restore', 'blog', ...words, '--yes', '--wait', '5m')
}

async function measure(cluster: AppHosts, after: string): Promise<Figures> {
  const { dataDir, pid } = cluster.living
  await delay(settle * 1_000)
  const footprints = await measureFootprints(seconds, `/proc/${pid}/ns/net`)
  const cpuPercent = footprints.find(({ name }) => name === 'role hypervisor')?.cpuPercent
  if (cpuPercent === undefined) throw new Error('the hypervisor does not run')
  const kept: Array<{ sizeMiB: number }> = JSON.parse(await cluster.hivemind('volume', 'disks', '-o', 'json')).items
  const keptMiB = kept.reduce((sum, { sizeMiB }) => sum + sizeMiB, 0)
  const diskMiB = Number.parseInt(runSystem('du', '--summarize', '--one-file-system', '-m', dataDir), 10)
  const files = runSystem('losetup', '--list', '--noheadings', '--output', 'BACK-FILE').split('\n')
  const loopDevices = files.filter(file => file.startsWith(`${dataDir}/`)).length
  console.log(
    `after ${after}: ${diskMiB} MiB of disk, ${kept.length} kept with ${keptMiB} MiB, ${loopDevices} loop ` +
      `devices, ${((cpuPercent * seconds) / 100).toFixed(2)} s of CPU time in ${seconds} s`
  )
  return { diskMiB, keptDisks: kept.length, keptMiB, loopDevices, cpuPercent }
}

enterOwnNetwork()
const cleanup = new Cleanup()
try {
  const cluster = new AppHosts(cleanup)
  await deployWithCopy(cluster)
  await restore(cluster, 2, '--as', 'staging', '--replace')
  const first = await measure(cluster, '2 refreshes')
  await restore(cluster, refreshes - 2, '--as', 'staging', '--replace')
  const refreshed = await measure(cluster, `${refreshes} refreshes`)
  await restore(cluster, restores)
  const restored = await measure(cluster, `${restores} restores`)
  console.log(loadAverageText())
  const isSameDisk = refreshed.keptDisks === first.keptDisks && refreshed.diskMiB < first.diskMiB + first.keptMiB / 2
  const isAsIdle = [refreshed, restored].every(
    ({ loopDevices, cpuPercent }) =>
      loopDevices === first.loopDevices && cpuPercent <= first.cpuPercent * CPU_RATIO_MAX + CPU_SLACK_PERCENT
  )
  if (!isSameDisk || !isAsIdle || restored.keptDisks !== first.keptDisks + restores) process.exitCode = 1
} finally {
  cleanup.run()
}
