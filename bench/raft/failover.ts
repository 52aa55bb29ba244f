/**
 * Time without acknowledged writes after the leader is killed (SIGKILL), or stops responding (SIGSTOP). Limits for the
 * median, of all runs and of the last five: 150 ms after a kill, 350 ms for a leader that stops responding.
 *
 * Starts three voters with default settings and, with `--peer etcd`, three etcd servers (Debian package `etcd-server`).
 * A client writes to every member every 12 ms; the result is the longest time between two acknowledgements.
 * `--before COMMIT` also measures an earlier release. `--runs 20`, `--settle 60`, `--json`.
 *
 * An agent that has just started is slow, and its followers wait up to a second longer for a slow leader. The kills
 * restart the agents, so the bench waits `--settle` seconds before it stops a leader.
 */
import { parseArgs } from 'node:util'
import { type Cluster, startHivemind, startRelease } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { startEtcd } from '../measure/etcd.ts'
import { hasPeer } from '../measure/processes.ts'
import { type Quantiles, quantilesOf } from '../measure/quantiles.ts'
import { Writer } from '../measure/writer.ts'

const P50_MS_MAX = { killed: 150, stopped: 350 } as const
type Fault = keyof typeof P50_MS_MAX

/** Time of undisturbed writes before each fault, and after the recovery. */
const STABLE_MS = 400
/** A restarted agent answers before it has loaded everything, and would take the processor from the next cluster. */
const RESTART_MS = 1_500
const WARM_MS = 3_000
const RECOVERY_MS_MAX = 20_000

/** Earlier failures must not slow down later ones. */
const LAST_RUNS = 5

interface Row extends Quantiles {
  readonly cluster: string
  readonly fault: Fault
  /** Median of the last runs, and the very last one. */
  readonly lastP50Ms: number
  readonly lastMs: number
}

const sleep = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

/** Kill or stop the leader while a client writes. @returns the longest time without an acknowledgement */
async function failLeader(cluster: Cluster, fault: Fault): Promise<number> {
  const leader = await cluster.waitForLeader()
  const writer = new Writer(cluster.targets)
  try {
    await sleep(STABLE_MS * (1 + Math.random())) // At a random phase of the heartbeat.
    if (writer.acknowledged === 0) throw new Error(`${cluster.name} does not acknowledge writes`)
    const failedAt = performance.now()
    process.kill(cluster.pid(leader), fault === 'killed' ? 'SIGKILL' : 'SIGSTOP')
    await waitForRecovery(writer, failedAt)
    return writer.gapMs(failedAt)
  } finally {
    writer.stop()
    if (fault === 'killed') await cluster.start(leader).then(() => sleep(RESTART_MS))
    else process.kill(cluster.pid(leader), 'SIGCONT')
  }
}

/** Wait until writes are acknowledged continuously again. */
async function waitForRecovery(writer: Writer, failedAt: number): Promise<void> {
  const before = writer.acknowledged
  while (performance.now() - failedAt < RECOVERY_MS_MAX) {
    await sleep(STABLE_MS)
    const now = performance.now()
    const isStable = now - failedAt > 2 * STABLE_MS && now - writer.lastAt < STABLE_MS / 4
    if (isStable && writer.acknowledged > before) return
  }
  throw new Error(`no write was acknowledged within ${RECOVERY_MS_MAX} ms after the leader failed`)
}

/** Let all members compile their code for writes, and then forget how slow they were meanwhile. */
async function settle(clusters: readonly Cluster[], ms: number): Promise<void> {
  for (const cluster of clusters) {
    await cluster.waitForLeader()
    const writer = new Writer(cluster.targets)
    await sleep(WARM_MS)
    writer.stop()
  }
  await sleep(ms)
}

async function measure(clusters: readonly Cluster[], runs: number, settleMs: number): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (const fault of ['killed', 'stopped'] as const) {
    if (fault === 'stopped') await settle(clusters, settleMs)
    const times = new Map<Cluster, number[]>(clusters.map(cluster => [cluster, []]))
    for (let run = 0; run < runs; run++)
      for (const [cluster, taken] of times) taken.push(await failLeader(cluster, fault))
    for (const [{ name }, taken] of times) {
      const last = { lastP50Ms: quantilesOf(taken.slice(-LAST_RUNS)).p50Ms, lastMs: taken.at(-1) ?? Number.NaN }
      rows.push({ cluster: name, fault, ...last, ...quantilesOf(taken) })
    }
  }
  return rows
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    before: { type: 'string' },
    settle: { type: 'string', default: '60' },
    runs: { type: 'string', default: '20' },
    json: { type: 'boolean', default: false }
  }
})
const withEtcd = hasPeer(values.peer, 'etcd')
const clusters: Cluster[] = []
try {
  clusters.push(await startHivemind())
  if (values.before !== undefined) clusters.push(await startRelease(values.before))
  if (withEtcd) clusters.push(await startEtcd('etcd', []))
  const rows = await measure(clusters, Number(values.runs), Number(values.settle) * 1_000)
  const isMet = rows.every(
    ({ cluster, fault, p50Ms, lastP50Ms }) => cluster !== 'hivemind' || Math.max(p50Ms, lastP50Ms) <= P50_MS_MAX[fault]
  )
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(rows)
      : [
          '| cluster | leader | runs | p50 ms | p99 ms | max ms | p50 of the last five | last |',
          '|---|---|---|---|---|---|---|---|',
          ...rows.map(({ cluster, fault, count, p50Ms, p99Ms, maxMs, lastP50Ms, lastMs }) => {
            const times = [p50Ms, p99Ms, maxMs, lastP50Ms, lastMs].map(ms => ms.toFixed(0))
            return `| ${cluster} | ${fault} | ${count} | ${times.join(' | ')} |`
          }),
          `limits for p50: ${P50_MS_MAX.killed} ms killed, ${P50_MS_MAX.stopped} ms stopped; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  for (const cluster of clusters) await cluster.stop()
}
