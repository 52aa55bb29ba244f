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
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Cleanup, enterOwnNetwork, expectOk, runSystem, type Site } from '../../test/rig/index.ts'
import { applyFile, appSite } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { measureFootprints } from '../measure/profiling/footprint.ts'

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

async function deployWithCopy(site: Site): Promise<void> {
  const path = (name: string): string => site.path(name)
  for (const folder of ['image', 'repository']) mkdirSync(path(folder))
  copyFileSync('/bin/busybox', path('image/busybox'))
  writeFileSync(path('image/Dockerfile'), 'FROM scratch\nCOPY busybox /busybox\n')
  writeFileSync(path('compose.yaml'), COMPOSE)
  await site.init('a')
  const { recoveryKey } = (await site.json('secret rotate')).item
  expectOk(await applyFile(site, path('compose.yaml'), ['-p', 'blog', '--yes']))
  await site.a.run('backup enable', path('repository'), '--recovery-key-file', '-', { input: recoveryKey })
  await site.run('app backup blog')
  await restore(site, 1, '--as', 'staging')
}

async function restore(site: Site, times: number, ...words: readonly string[]): Promise<void> {
  for (let count = 0; count < times; count++) await site.run('app restore blog', ...words, '--yes', '--wait', '5m')
}

async function measure(site: Site, after: string): Promise<Figures> {
  const { dataDir, pid } = site.living
  await delay(settle * 1_000)
  const footprints = await measureFootprints(seconds, `/proc/${pid}/ns/net`)
  const cpuPercent = footprints.find(({ name }) => name === 'role hypervisor')?.cpuPercent
  if (cpuPercent === undefined) throw new Error('the hypervisor does not run')
  const kept: Array<{ sizeMiB: number }> = (await site.json('volume disks')).items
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
  const site = appSite({ cleanup })
  await deployWithCopy(site)
  await restore(site, 2, '--as', 'staging', '--replace')
  const first = await measure(site, '2 refreshes')
  await restore(site, refreshes - 2, '--as', 'staging', '--replace')
  const refreshed = await measure(site, `${refreshes} refreshes`)
  await restore(site, restores)
  const restored = await measure(site, `${restores} restores`)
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
