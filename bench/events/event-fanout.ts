/**
 * Time until a thousand subscribers have an event, and deliveries per second. Limits: each subscriber gets each event
 * exactly once, and single events arrive within 1 s (p99), and in at most etcd's time.
 *
 * Starts three voters and, with `--peer etcd`, three etcd servers (Debian package `etcd-server`). Subscribers are
 * spread over the members, each with its own connection. `--runs 5`, `--subscribers 1000`, `--json`.
 */
import { parseArgs } from 'node:util'
import { type Cluster, startMonitored } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { startEtcd } from '../measure/etcd.ts'
import { hasPeer } from '../measure/processes.ts'
import { type Quantiles, quantilesOf } from '../measure/quantiles.ts'
import { Subscribers } from './clients/subscribers.ts'

const P99_MS_MAX = 1_000
/** Events that are published one after the other, and those that are published as fast as possible. */
const SINGLE_EVENTS = 50
const BURST = { events: 500, inFlight: 64 } as const

interface Run {
  readonly timesMs: readonly number[]
  readonly perSecond: number
}

interface Row extends Quantiles {
  readonly cluster: string
  readonly perSecond: number
  /** The p99 of each run alone. */
  readonly runP99Ms: readonly number[]
}

const spreadOf = (values: readonly number[], digits: number): string =>
  `${Math.min(...values).toFixed(digits)} to ${Math.max(...values).toFixed(digits)}`

function ratioText(ours: Row, etcd: Row): string {
  const ratio = (figure: 'p50Ms' | 'p99Ms' | 'perSecond'): string => (ours[figure] / etcd[figure]).toFixed(2)
  const ofRuns = ours.runP99Ms.map((ms, run) => ms / (etcd.runP99Ms[run] ?? Number.NaN))
  return `| ratio to etcd | | ${ratio('p50Ms')} | ${ratio('p99Ms')} | ${spreadOf(ofRuns, 2)} | ${ratio('perSecond')} |`
}

async function measure(cluster: Cluster, count: number): Promise<Run> {
  const leader = cluster.addressOf(await cluster.waitForLeader())
  const members = cluster.targets.map(({ name }) => cluster.addressOf(name))
  const subscribers = await Subscribers.open(members, leader, count)
  try {
    const timesMs: number[] = []
    for (let event = 0; event < SINGLE_EVENTS; event++) {
      const publishedAt = performance.now()
      await subscribers.publish(1, 1)
      timesMs.push((await subscribers.allReceived()) - publishedAt)
    }
    const startedAt = performance.now()
    await subscribers.publish(BURST.events, BURST.inFlight)
    const burstMs = (await subscribers.allReceived()) - startedAt
    await subscribers.checkDuplicates()
    return { timesMs, perSecond: ((BURST.events * count) / burstMs) * 1_000 }
  } finally {
    subscribers.close()
  }
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    runs: { type: 'string', default: '5' },
    subscribers: { type: 'string', default: '1000' },
    json: { type: 'boolean', default: false }
  }
})
const withEtcd = hasPeer(values.peer, 'etcd')
const count = Number(values.subscribers)
const clusters: Cluster[] = []
try {
  clusters.push(await startMonitored())
  if (withEtcd) clusters.push(await startEtcd('etcd', []))
  const results = clusters.map(cluster => ({ cluster, runs: [] as Run[] }))
  for (let run = 0; run < Number(values.runs); run++)
    for (const { cluster, runs } of results) runs.push(await measure(cluster, count))
  const rows = results.map(
    ({ cluster, runs }): Row => ({
      cluster: cluster.name,
      ...quantilesOf(runs.flatMap(({ timesMs }) => timesMs)),
      runP99Ms: runs.map(({ timesMs }) => quantilesOf(timesMs).p99Ms),
      perSecond: runs.map(({ perSecond }) => perSecond).toSorted((a, b) => a - b)[Math.floor(runs.length / 2)] ?? 0
    })
  )
  const [ours, etcd] = rows as [Row, Row?]
  const isMet = ours.p99Ms <= Math.min(P99_MS_MAX, etcd?.p99Ms ?? P99_MS_MAX)
  const limit = `${P99_MS_MAX} ms${etcd === undefined ? '' : " and at most etcd's time"}`
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(rows)
      : [
          '| cluster | subscribers | event at all subscribers, p50 ms | p99 ms | p99 of single runs | deliveries per second |',
          '|---|---|---|---|---|---|',
          ...rows.map(
            ({ cluster, p50Ms, p99Ms, runP99Ms, perSecond }) =>
              `| ${cluster} | ${count} | ${p50Ms.toFixed(0)} | ${p99Ms.toFixed(0)} | ${spreadOf(runP99Ms, 0)} | ` +
              `${perSecond.toFixed(0)} |`
          ),
          ...(etcd === undefined ? [] : [ratioText(ours, etcd)]),
          `limit: p99 at most ${limit}, each event exactly once; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  for (const cluster of clusters) await cluster.stop()
}
