/**
 * `hivemind app logs --since 1m` for two services with a replica on each of three nodes, of which one has ten times the
 * logs of the other, with 30 requests a second. Then a replica on each node prints as fast as it can, also while its
 * agent is dead. Limits: the larger logs take at most 1.25 times as long, and no replica has more than 136 MiB.
 *
 * Starts three agents with networks of their own, runc and nginx; needs root. `--runs 11`, `--flood-seconds 40`,
 * `--json`.
 */
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { REPLICA_BYTES_MAX, SEGMENT_BYTES } from '../../packages/roles/hypervisor/src/hypervisor/logs/retention.ts'
import { readOwner } from '../../packages/roles/hypervisor/src/hypervisor/logs/segments.ts'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { get } from '../../test/rig/clients/load.ts'
import { Cleanup, enterOwnNetwork, expectOk, until } from '../../test/rig/index.ts'
import { applyFile, appSite, balancersOf, HOSTS } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const MIB = 1_048_576
const RATIO_MAX = 1.25
const FLOOD_MIB_MAX = (REPLICA_BYTES_MAX + SEGMENT_BYTES) / MIB
const FLOOD = `yes ${'x'.repeat(200)}`

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '11' },
    'flood-seconds': { type: 'string', default: '40' },
    json: { type: 'boolean', default: false }
  }
})
enterOwnNetwork()
const cleanup = new Cleanup()
const site = appSite({ cleanup })

const service = (line: string, replicas: number = HOSTS.length) => ({
  image: 'box',
  command: ['/bin/busybox', 'sh', '-c', line],
  mem_limit: '32M',
  deploy: { replicas }
})

/** Each burst has about 3 MiB. */
const talker = (bursts: number) =>
  service(`for i in $$(seq ${bursts}); do ${FLOOD} | head -n 13000; sleep 0.8; done; while sleep 1; do echo tick; done`)

async function deploy(): Promise<void> {
  await site.voters(HOSTS.length)
  await site.run('role enable hypervisor')
  const image = site.path('box.tar')
  const file = site.path('compose.yaml')
  writeFileSync(image, dockerArchive({}, [[{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]]))
  await site.run('image import box', image)
  const web = { ...service('echo up > /index.html; httpd -f -v'), 'x-hivemind': { route: 'web.test', port: 80 } }
  const services = { web, small: talker(3), large: talker(30), flood: service(FLOOD, 0) }
  writeFileSync(file, JSON.stringify({ name: 'shop', services }))
  expectOk(await applyFile(site, file, ['--yes']))
}

/** The most that a replica of a service has on its disk, with the file that conmon writes. */
function largestMiB(name: string): number {
  const logs = globSync(`${site.directory}/*/roles/*/logs/*`).filter(log => readOwner(log)?.service === name)
  return Math.max(
    ...logs.map(log => {
      const files = globSync([
        join(log, '*.log'),
        join(log, '../../guests', basename(log), 'container/output.log*')
      ]).flatMap(path => statSync(path, { throwIfNoEntry: false }) ?? [])
      return [...new Map(files.map(({ ino, size }) => [ino, size])).values()].reduce((sum, size) => sum + size, 0) / MIB
    })
  )
}

async function lastMinuteMs(name: string): Promise<number> {
  const startedMs = performance.now()
  const printed = await site.run('app logs shop', name, '--since', '1m')
  if (!/^(\S+ \| tick\n){150,200}$/.test(printed)) throw new Error(`the last minute of ${name} has other lines`)
  return performance.now() - startedMs
}

async function measureSince() {
  await until('the end of the bursts', async () => {
    await pause(5_000)
    return !(await site.run('app logs shop large --tail 1')).includes('x')
  })
  await pause(60_000)
  const load = setInterval(() => {
    for (const address of balancersOf(site)) void get(address, 'web.test')
  }, 100).unref()
  const [small, large]: [number[], number[]] = [[], []]
  while (small.length < Number(values.runs)) {
    small.push(await lastMinuteMs('small'))
    large.push(await lastMinuteMs('large'))
  }
  clearInterval(load)
  return {
    smallMiB: largestMiB('small'),
    smallP50Ms: quantilesOf(small).p50Ms,
    largeMiB: largestMiB('large'),
    largeP50Ms: quantilesOf(large).p50Ms
  }
}

async function floodPeakMiB(seconds: number): Promise<number> {
  let peak = 0
  for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs; await pause(250))
    peak = Math.max(peak, largestMiB('flood'))
  return peak
}

try {
  await deploy()
  const since = await measureSince()
  await site.run('app scale shop', `flood=${HOSTS.length}`, '--detach')
  const floodMiB = await floodPeakMiB(Number(values['flood-seconds']))
  for (const host of HOSTS) await site.node(host).kill()
  const row = { ...since, floodMiB, unattendedMiB: await floodPeakMiB(Number(values['flood-seconds']) / 4) }
  const isMet =
    row.largeP50Ms <= RATIO_MAX * row.smallP50Ms &&
    [row.floodMiB, row.unattendedMiB].every(size => size > 0 && size <= FLOOD_MIB_MAX)
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(row)
      : [
          '| small log, MiB | its last minute, p50 ms | large log, MiB | its last minute, p50 ms | flood, MiB | without an agent, MiB |',
          '|---|---|---|---|---|---|',
          `| ${Object.values(row)
            .map(figure => figure.toFixed(0))
            .join(' | ')} |`,
          `limits: ${RATIO_MAX} times as long, ${FLOOD_MIB_MAX} MiB for a replica; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  cleanup.run()
}
