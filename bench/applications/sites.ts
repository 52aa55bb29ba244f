/**
 * 4 and 40 small applications without health checks, on one node of Docker Swarm and one of hivemind: disk space,
 * memory and CPU time while idle, one update, and the time from a reboot until all serve. bench/README.md has the
 * method.
 *
 * Limits with 40 applications, times Swarm's: 1 for idle memory, and 3 for idle CPU time. Our update may take 1.2
 * times as long as among 4.
 *
 * Needs root and iptables. `--only hivemind|swarm`, `--counts 4,40`, `--processes` (a row for each; needs perf),
 * `--json`. `--settle 70` and `--seconds 30` are the times before and of each idle measurement. `--release COMMIT`
 * measures the hivemind of that commit instead of this checkout.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Cleanup, enterOwnNetwork } from '../../test/rig/index.ts'
import { oldRelease } from '../../test/rig/old-release.ts'
import { appSite } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { requireProgram } from '../measure/processes.ts'
import { measureFootprints, startedPrograms, sum } from '../measure/profiling/footprint.ts'
import { buildImage, installSwarm } from './orchestrators/orchestrators.ts'
import {
  type SiteServer,
  SWARM_HOST,
  startHivemindServer,
  startSwarmServer,
  untilServing,
  usedMiB,
  type Website
} from './orchestrators/site-servers.ts'
import { comparisonTable, missesLimit, processTable, type Row, SIDES, type Side } from './orchestrators/tables.ts'

const STARTS = { swarm: startSwarmServer, hivemind: startHivemindServer }
/** The limits for an idle node hold from this number of applications on. */
const FULL_COUNT = 40
const MEMORY_RATIO_MAX = 1
const CPU_RATIO_MAX = 3
const GROWTH_MAX = 1.2
const PARALLEL_DEPLOYMENTS = 9

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    release: { type: 'string' },
    counts: { type: 'string', default: `4,${FULL_COUNT}` },
    settle: { type: 'string', default: '70' },
    seconds: { type: 'string', default: '30' },
    processes: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false }
  }
})
const sides = SIDES.filter(side => side === (values.only ?? side))
const [few = 0, many = 0] = /^(\d+),(\d+)$/.exec(values.counts)?.slice(1).map(Number) ?? []
const settleSeconds = Number(values.settle)
const seconds = Number(values.seconds)
if (sides.length === 0) throw new Error('--only: expected hivemind or swarm')
if (!(few > 0 && many > few)) throw new Error('--counts: expected two rising numbers of applications, such as 4,40')
if (!(settleSeconds >= 0 && seconds > 0)) throw new Error('--settle and --seconds: expected numbers of seconds')
const release = values.release === undefined ? undefined : oldRelease(values.release)
if (release === null) throw new Error('--release: expected a commit of this repository')

interface Server extends SiteServer {
  readonly side: Side
  readonly emptyMiB: number
}

const rows = new Map<string, Row>()
const updateRow = (count: number): string => `an update among ${count}, s`

function note({ side }: Server, work: string, value: number, ratioMax?: number): void {
  rows.set(work, { ...rows.get(work), work, ratioMax, [side]: value })
  console.error(`${side}: ${work}: ${value.toFixed(1)}`)
}

/** Note how long it takes until the step has ended and the sites serve. */
async function time(server: Server, work: string, sites: readonly Website[], step: () => Promise<void>): Promise<void> {
  const startMs = performance.now()
  await step()
  await untilServing(server, sites)
  note(server, work, (performance.now() - startMs) / 1_000)
}

async function deployAll(server: Server, sites: readonly Website[]): Promise<void> {
  const waiting = sites.values()
  await Promise.all(
    Array.from({ length: PARALLEL_DEPLOYMENTS }, async () => {
      for (const site of waiting) await server.deploy(site)
    })
  )
  await untilServing(server, sites)
}

async function measureIdle(servers: readonly Server[], count: number, directory: string): Promise<void> {
  const idle = `idle with ${count}`
  const isFull = count >= FULL_COUNT
  await delay(settleSeconds * 1_000)
  const measured = await Promise.all(
    servers.map(async server => ({ server, footprints: await measureFootprints(seconds, server.namespace) }))
  )
  for (const { server, footprints } of measured) {
    const total = (key: 'mb' | 'cpuPercent' | 'wakeUpsAMinute'): number => sum(footprints.map(one => one[key]))
    note(server, `disk of ${count} applications, MiB`, usedMiB(server) - server.emptyMiB)
    note(server, `${idle}, MB`, total('mb'), isFull ? MEMORY_RATIO_MAX : undefined)
    note(server, `${idle}, % of a core`, total('cpuPercent'), isFull ? CPU_RATIO_MAX : undefined)
    note(server, `${idle}, wake-ups a minute`, total('wakeUpsAMinute'))
    if (!values.processes) continue
    const programs = await startedPrograms(seconds, directory, server.namespace)
    console.error(processTable(`${server.side}, ${idle}`, footprints, programs, seconds))
  }
}

async function measure(cleanup: Cleanup): Promise<void> {
  const cluster = appSite({ cleanup, own: SWARM_HOST, hivemind: release?.hivemind })
  const image = buildImage(cluster.directory)
  const servers = await Promise.all(
    sides.map(async side => {
      const server = await STARTS[side](cluster, image, cleanup)
      return { ...server, side, emptyMiB: usedMiB(server) }
    })
  )
  const sites = Array.from({ length: many }, (_, index): Website => ({ name: `site${index + 1}`, version: 1 }))
  for (const [deployed, count] of [
    [0, few],
    [few, many]
  ] as const) {
    await Promise.all(servers.map(server => deployAll(server, sites.slice(deployed, count))))
    await measureIdle(servers, count, cluster.directory)
    const updated = { name: `site${count}`, version: 2 }
    sites[count - 1] = updated
    for (const server of servers) await time(server, updateRow(count), [updated], () => server.deploy(updated))
  }
  for (const server of servers) {
    await server.powerOff()
    await time(server, `from a reboot until all ${many} serve, s`, sites, server.boot)
    await server.powerOff() // What it still does after its boot would slow the other side.
  }
}

if (values.processes) requireProgram('perf', 'linux-perf')
if (sides.includes('swarm')) {
  requireProgram('iptables', 'iptables')
  installSwarm()
}
enterOwnNetwork({ hidesMounts: true })
const cleanup = new Cleanup()
try {
  await measure(cleanup)
} finally {
  cleanup.run()
}
const all = [...rows.values()]
const ratio = (rows.get(updateRow(many))?.hivemind ?? NaN) / (rows.get(updateRow(few))?.hivemind ?? NaN)
const growth = { work: `our update among ${many}, to that among ${few}`, ratio, ratioMax: GROWTH_MAX }
if (missesLimit(all, growth)) process.exitCode = 1
console.log(
  values.json ? JSON.stringify({ rows: all, growth: ratio }) : `${comparisonTable(all, growth)}\n${loadAverageText()}`
)
