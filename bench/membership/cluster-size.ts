/**
 * A cluster of the supported size at one real voter. Limits: all members have a write within 1 s (p99), and within 30 s
 * after the voter is killed and started again; the voter needs at most 1 GB, and there is no election.
 *
 * The members are light (bench/membership/groups/light-member.ts): real identities, joins, connections, feeds and
 * pulls of the log, but no disk, no state and no connections to each other. `--members N` (default: the supported
 * size), `--voters 1` (with more, members connect to all and follow the first), `--seconds 15` of writes, five a
 * second. `--json`.
 */
import { readdirSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { LIMITS } from '@hivemind/base'
import { Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs, residentBytes } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { LightCluster } from './groups/light-cluster.ts'

const LIMIT = { writeMs: 1_000, restartMs: 30_000, mb: 1_000 } as const
const WRITE_INTERVAL_MS = 200
const IDLE_MS = 10_000

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: String(LIMITS.membersSupported) },
    voters: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '15' },
    json: { type: 'boolean', default: false }
  }
})
const members = Number(values.members)
const voters = Number(values.voters)
const light = members - voters
const site = new Site()
const cluster = new LightCluster()

const [a] = await site.voters(voters)
if (a === undefined) throw new Error('--voters must be 1 or more')
const append = async (): Promise<number> => (await a.client.log.append({ type: 'bench.size', payload: 1 })).index
const rows: Array<{ phase: string; seconds: number; cpuPercent: number; mb: number; files: number }> = []

async function measure<Result>(phase: string, work: () => Promise<Result>): Promise<Result> {
  if (a === undefined) throw new Error('there is no voter')
  const startedAt = Date.now()
  const pid = a.pid
  const cpu = a.pid === 0 ? 0 : cpuMs(a.pid)
  const result = await work()
  const ms = Date.now() - startedAt
  const row = {
    phase,
    seconds: ms / 1_000,
    cpuPercent: ((cpuMs(a.pid) - (a.pid === pid ? cpu : 0)) / ms) * 100,
    mb: residentBytes(a.pid) / 1e6,
    files: readdirSync(`/proc/${a.pid}/fd`).length
  }
  rows.push(row)
  process.stderr.write(`${phase}: ${row.seconds.toFixed(1)} s\n`)
  return result
}

const firstTerm = (await a.client.status()).term
const token = await site.token(['--uses', String(light)])
await measure('all join', () => cluster.join(light, a.address, token))
// Only now: otherwise each join would be sent to all earlier members, which takes minutes on two cores.
await measure('all fetch the log', async () => {
  await cluster.follow()
  await cluster.arrivals([await append()])
})
await measure('idle', () => delay(IDLE_MS))
const writes = await measure('five writes a second', async () => {
  const sent: Array<Promise<{ readonly at: number; readonly index: number; readonly ackMs: number }>> = []
  for (const end = Date.now() + Number(values.seconds) * 1_000; Date.now() < end; await delay(WRITE_INTERVAL_MS)) {
    const at = Date.now()
    sent.push(append().then(index => ({ at, index, ackMs: Date.now() - at })))
  }
  const placed = await Promise.all(sent)
  const times = await cluster.arrivals(placed.map(({ index }) => index))
  return {
    acknowledged: quantilesOf(placed.map(({ ackMs }) => ackMs)),
    atAll: quantilesOf(placed.map(({ at }, nth) => (times[nth] ?? Infinity) - at))
  }
})
const elections = (await a.client.status()).term - firstTerm
const published = await cluster.count('facts')
await site.node(a.name).kill()
await measure('the voter starts again, until all have a new write', async () => {
  await site.node(a.name).start()
  await cluster.arrivals([await until('a write', append)])
})
const restartMs = (rows.at(-1)?.seconds ?? Infinity) * 1_000
await measure('after that', () => delay(IDLE_MS))
const republished = await cluster.count('facts')

const isMet =
  writes.atAll.p99Ms <= LIMIT.writeMs &&
  restartMs <= LIMIT.restartMs &&
  elections === 0 &&
  rows.every(({ mb }) => mb <= LIMIT.mb) &&
  published === light &&
  republished === light
console.log(
  values.json
    ? JSON.stringify({ members, voters, rows, writes, elections, published, republished, isMet })
    : [
        `${members} members, of which ${voters} vote`,
        '| phase | seconds | CPU of the voter, % of a core | MB | open files |',
        '|---|---|---|---|---|',
        ...rows.map(
          ({ phase, seconds, cpuPercent, mb, files }) =>
            `| ${phase} | ${seconds.toFixed(1)} | ${cpuPercent.toFixed(0)} | ${mb.toFixed(0)} | ${files} |`
        ),
        `a write is acknowledged after ${writes.acknowledged.p50Ms} ms (p99 ${writes.acknowledged.p99Ms}), ` +
          `and at all members after ${writes.atAll.p50Ms} ms (p99 ${writes.atAll.p99Ms})`,
        `elections before the restart: ${elections}; members whose facts were fetched: ${published}, since the restart ${republished}`,
        `limits: ${LIMIT.writeMs} ms (p99), ${LIMIT.restartMs / 1_000} s after the restart, ${LIMIT.mb} MB, no election, ` +
          `all facts; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
process.exit(isMet ? 0 : 1)
