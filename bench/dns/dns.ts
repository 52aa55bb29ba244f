/**
 * Queries per second of one name server, and the time until names follow changes. Limits: on one thread at least 0.8
 * times knot's rate; a new service is found within 1 s (p99), and a killed node disappears within 2 s.
 *
 * The first part needs `dnsperf` and, with `--peer knot`, `knotd` (Debian packages `dnsperf`, `knot`), which gets a
 * copy of the zone. `--before DIRECTORY` also measures a built checkout of an earlier release: on one and two threads
 * the rate must be at least 0.9 times as high. They take turns: `--rounds 10` of `--seconds 1`, of which the medians
 * count. The second part starts five agents. `--hosts 1000`, `--services 100`, `--json`; `--only load` and `--only
 * changes` run one part.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs, hasPeer, isInstalled } from '../measure/processes.ts'
import { type Quantiles, quantilesOf } from '../measure/quantiles.ts'
import { measurePropagation } from './servers/dns-propagation.ts'
import { type DnsServer, startKnot, startOurServer } from './servers/dns-servers.ts'

const LIMITS = { registeredP99Ms: 1_000, killedMaxMs: 2_000, knotRatio: 0.8, beforeRatio: 0.9 } as const

const { values } = parseArgs({
  options: {
    hosts: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '10' },
    services: { type: 'string', default: '100' },
    peer: { type: 'string' },
    before: { type: 'string' },
    only: { type: 'string' },
    json: { type: 'boolean', default: false }
  }
})
const withKnot = hasPeer(values.peer, 'knot')
if (values.only !== undefined && !['load', 'changes'].includes(values.only))
  throw new Error(`--only is ${values.only}, expected load or changes`)

interface LoadRow {
  readonly server: string
  readonly threads: number
  readonly perSecond: number
  readonly lostPercent: number
  readonly cpuUsPerQuery: number
}

/** Half of the queries are for nodes, a quarter for services, the rest for SRV records and missing names. */
function queries(hosts: number): string {
  return Array.from({ length: 20_000 }, (_, at) => {
    const host = 1 + ((at * 7_919) % (hosts - 1))
    const service = (at * 104_729) % (hosts >> 2)
    if (at % 20 < 10) return `h${host}.node.hive.test A`
    if (at % 20 < 15) return `s${service}.service.hive.test A`
    return at % 20 < 18 ? `_s${service}._tcp.service.hive.test SRV` : `x${at}.node.hive.test A`
  }).join('\n')
}

function runDnsperf(server: string, threads: number, { port, pid }: DnsServer, file: string): LoadRow {
  // The kernel spreads clients over threads by address and port, so there must be several.
  const args = ['-s', '127.0.0.1', '-p', String(port), '-d', file, '-c', '16', '-q', '200', '-l', values.seconds]
  const before = cpuMs(pid)
  const { stdout } = spawnSync('dnsperf', args, { encoding: 'utf8' })
  const cpu = cpuMs(pid) - before
  const figure = (pattern: RegExp): number => Number(pattern.exec(stdout)?.[1] ?? 0)
  const completed = figure(/Queries completed:\s+(\d+)/)
  if (completed === 0) throw new Error(`${server} answered no query:\n${stdout}`)
  return {
    server,
    threads,
    perSecond: figure(/Queries per second:\s+([\d.]+)/),
    lostPercent: figure(/Queries lost:\s+\d+ \(([\d.]+)%\)/),
    cpuUsPerQuery: (cpu * 1_000) / completed
  }
}

/** Start our server, and beside it an earlier release and knot if they are compared. */
async function startServers(hosts: number, workers: number): Promise<ReadonlyMap<string, DnsServer>> {
  const servers = new Map<string, DnsServer>()
  const suffix = workers === 0 ? ', no workers' : ''
  try {
    const ours = await startOurServer(hosts, workers)
    servers.set(`hivemind${suffix}`, ours)
    if (values.before !== undefined) servers.set(`before${suffix}`, await startOurServer(hosts, workers, values.before))
    if (withKnot && workers > 0) servers.set('knot', await startKnot(ours, workers))
    return servers
  } catch (error) {
    for (const server of servers.values()) await server.stop()
    throw error
  }
}

/** Measure the servers in turn, many times, so that other load disturbs all alike. @returns their medians */
function measureInTurn(servers: ReadonlyMap<string, DnsServer>, threads: number, file: string): readonly LoadRow[] {
  const rounds = Array.from({ length: 1 + Number(values.rounds) }, () =>
    [...servers].map(([name, server]) => runDnsperf(name, threads, server, file))
  ).slice(1) // The first one warms up.
  const median = (at: number, figure: (row: LoadRow) => number): number =>
    quantilesOf(rounds.flatMap(rows => rows[at] ?? []).map(figure)).p50Ms
  return [...servers.keys()].map((server, at) => ({
    server,
    threads,
    perSecond: median(at, row => row.perSecond),
    lostPercent: median(at, row => row.lostPercent),
    cpuUsPerQuery: median(at, row => row.cpuUsPerQuery)
  }))
}

/** Measure the servers on one and two threads, and ours without workers. */
async function measureLoad(): Promise<readonly LoadRow[]> {
  if (!isInstalled('dnsperf')) throw new Error('dnsperf is not installed; on Debian: apt-get install dnsperf')
  const directory = mkdtempSync(join(tmpdir(), 'hm-bench-dns-'))
  const file = join(directory, 'queries.txt')
  const hosts = Number(values.hosts)
  writeFileSync(file, `${queries(hosts)}\n`)
  const rows: LoadRow[] = []
  try {
    for (const workers of [1, 2, 0]) {
      const servers = await startServers(hosts, workers)
      try {
        rows.push(...measureInTurn(servers, Math.max(workers, 1), file))
      } finally {
        for (const server of [...servers.values()].reverse()) await server.stop()
      }
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  return rows
}

const loads = values.only === 'changes' ? [] : await measureLoad()
const changes = values.only === 'load' ? null : await measurePropagation(Number(values.services))

const rateOf = (server: string, threads = 1): number | undefined =>
  loads.find(row => row.server === server && row.threads === threads)?.perSecond
const [ownRate = 0, knotRate] = [rateOf('hivemind'), rateOf('knot')]
const isRateMet = knotRate === undefined || ownRate >= LIMITS.knotRatio * knotRate
const beforeRatios =
  values.before === undefined || loads.length === 0
    ? []
    : [1, 2].map(threads => (rateOf('hivemind', threads) ?? 0) / (rateOf('before', threads) ?? 0))
const isBeforeMet = beforeRatios.every(ratio => ratio >= LIMITS.beforeRatio)
const isTimeMet =
  changes === null || (changes.registered.p99Ms <= LIMITS.registeredP99Ms && changes.killed.maxMs <= LIMITS.killedMaxMs)
const ratio = ownRate / (knotRate ?? 0)
const text = (isMet: boolean): string => (isMet ? 'met' : 'not met')
const times = ({ count, p50Ms, p99Ms, maxMs }: Quantiles): string =>
  `${count} | ${[p50Ms, p99Ms, maxMs].map(ms => ms.toFixed(0)).join(' | ')}`

console.log(
  values.json
    ? JSON.stringify({ loads, changes })
    : [
        ...(loads.length === 0
          ? []
          : [
              '| server | threads | queries per second | lost % | CPU us per query |',
              '|---|---|---|---|---|',
              ...loads.map(
                ({ server, threads, perSecond, lostPercent, cpuUsPerQuery }) =>
                  `| ${server} | ${threads} | ${perSecond.toFixed(0)} | ${lostPercent} | ${cpuUsPerQuery.toFixed(2)} |`
              )
            ]),
        ...(knotRate === undefined
          ? []
          : [`limit: on one thread ${LIMITS.knotRatio} times knot's rate; ${ratio.toFixed(2)}, ${text(isRateMet)}`]),
        ...(beforeRatios.length === 0
          ? []
          : [
              `limit: ${LIMITS.beforeRatio} times before, on one and two threads; ` +
                `${beforeRatios.map(ratio => ratio.toFixed(2)).join(' and ')}, ${text(isBeforeMet)}`
            ]),
        ...(changes === null
          ? []
          : [
              '| both name servers answer after | runs | p50 ms | p99 ms | max ms |',
              '|---|---|---|---|---|',
              `| a service is registered | ${times(changes.registered)} |`,
              `| its node is killed | ${times(changes.killed)} |`,
              `limits: ${LIMITS.registeredP99Ms} ms (p99) and ${LIMITS.killedMaxMs} ms; ${text(isTimeMet)}`
            ]),
        loadAverageText()
      ].join('\n')
)
process.exitCode = isRateMet && isBeforeMet && isTimeMet ? 0 : 1
