/**
 * Counts unnecessary elections on an overloaded host: every core is busy, and the event loop of every agent is blocked
 * for up to 150 ms, forty times a minute. Limit: no election.
 *
 * Starts three voters with default settings and one busy process per core. A client writes one event after the other,
 * and tries again when a write fails. Limit: no five seconds without an acknowledged write.
 * `--minutes 3`, `--stall-ms 150`, `--stalls 40` per minute.
 *
 * `--busy 8 --nice=-5` starts eight busy processes with a higher priority than the agents instead, as root, and blocks
 * no event loop. Limit: two elections, since nobody can know beforehand how slow the machine becomes. `--peer etcd`
 * measures three etcd servers afterwards.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { availableParallelism, setPriority } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { type Cluster, startHivemind, startInSession } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { startEtcd } from '../measure/etcd.ts'
import { hasPeer } from '../measure/processes.ts'
import { STALLS_MODULE } from '../measure/profiling/event-loop-stalls.ts'
import { Writer } from '../measure/writer.ts'

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '3' },
    'stall-ms': { type: 'string', default: '150' },
    stalls: { type: 'string', default: '40' },
    busy: { type: 'string', default: String(availableParallelism()) },
    nice: { type: 'string', default: '0' },
    peer: { type: 'string' },
    json: { type: 'boolean', default: false }
  }
})

const niceness = Number(values.nice)
const electionsMax = niceness < 0 ? 2 : 0
/** Writes have stopped when none is acknowledged for so long, also at the end. */
const PAUSE_MS_MAX = 5_000

function startBurners(): readonly ChildProcess[] {
  const burners = Array.from({ length: Number(values.busy) }, () =>
    spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' })
  )
  for (const { pid } of burners) if (pid !== undefined) setPriority(pid, niceness)
  return burners
}

const startAgents = (): Promise<Cluster> =>
  niceness < 0
    ? startInSession({})
    : startHivemind({
        NODE_OPTIONS: `--import=${STALLS_MODULE}`,
        HIVEMIND_STALL_MS: values['stall-ms'],
        HIVEMIND_STALLS: values.stalls
      })

interface Row {
  readonly cluster: string
  readonly elections: number
  readonly writes: number
  /** The longest time without an acknowledged write. */
  readonly pauseMs: number
}

async function measure(start: () => Promise<Cluster>): Promise<Row> {
  const cluster = await start()
  let burners: readonly ChildProcess[] = []
  const endBurners = (): void => {
    for (const burner of burners) burner.kill('SIGKILL')
  }
  try {
    await cluster.waitForLeader()
    const termBefore = await cluster.term()
    burners = startBurners()
    const startedAt = performance.now()
    const writer = new Writer(cluster.targets, 'sequential')
    await sleep(Number(values.minutes) * 60_000)
    const pauseMs = Math.max(writer.gapMs(startedAt), performance.now() - writer.lastAt)
    writer.stop()
    endBurners()
    const elections = (await cluster.term()) - termBefore
    return { cluster: cluster.name, elections, writes: writer.acknowledged, pauseMs }
  } finally {
    endBurners()
    await cluster.stop()
  }
}

const [row, ...others] = [
  await measure(startAgents),
  ...(hasPeer(values.peer, 'etcd') ? [await measure(() => startEtcd('etcd', []))] : [])
]
const isMet = row.elections <= electionsMax && row.pauseMs <= PAUSE_MS_MAX
if (!isMet) process.exitCode = 1
console.log(
  values.json
    ? JSON.stringify([row, ...others])
    : [
        `${values.minutes} minutes beside ${values.busy} busy processes with nice ${niceness}`,
        '| cluster | elections | acknowledged writes | longest pause, ms |',
        '|---|---|---|---|',
        ...[row, ...others].map(
          ({ cluster, elections, writes, pauseMs }) =>
            `| ${cluster} | ${elections} | ${writes} | ${pauseMs.toFixed(0)} |`
        ),
        `limits: ${electionsMax} elections, a pause of ${PAUSE_MS_MAX} ms; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
