/**
 * Memory and CPU time of idle voters. Limits: 2 % of a core and 130 MB.
 *
 * Starts three voters and, with `--peer`, three etcd servers or a serf agent (Debian packages `etcd-server`, `serf`).
 * `--settle 180` and `--seconds 60` are the times before and of the measurement: in the first minutes V8 still compiles
 * code. `--json`.
 */
import { parseArgs } from 'node:util'
import { startHivemind } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { startEtcd } from '../measure/etcd.ts'
import { cpuMs, parsePeer, residentBytes, wakeUpsOf } from '../measure/processes.ts'
import { startSerf } from '../membership/groups/serf.ts'

const CPU_PERCENT_MAX = 2
const MB_MAX = 130

interface IdleProcess {
  readonly name: string
  readonly pid: number
}
interface Processes {
  readonly processes: readonly IdleProcess[]
  readonly stop: () => unknown
}

async function startCluster(start: typeof startHivemind): Promise<Processes> {
  const cluster = await start()
  const leader = await cluster.waitForLeader()
  const processes = cluster.targets.map(({ name }) => ({
    name: `${cluster.name}, ${name === leader ? 'leader' : 'follower'}`,
    pid: cluster.pid(name)
  }))
  return { processes, stop: () => cluster.stop() }
}

async function startSerfAgent(): Promise<Processes> {
  const { child } = await startSerf()
  return { processes: [{ name: 'serf', pid: child.pid ?? 0 }], stop: () => child.kill('SIGTERM') }
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    settle: { type: 'string', default: '180' },
    seconds: { type: 'string', default: '60' },
    json: { type: 'boolean', default: false }
  }
})
const peer = parsePeer(values.peer, ['etcd', 'serf'])
const seconds = Number(values.seconds)
const sleep = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

const started: Processes[] = []
try {
  started.push(await startCluster(startHivemind))
  if (peer === 'etcd') started.push(await startCluster(() => startEtcd('etcd', [])))
  if (peer === 'serf') started.push(await startSerfAgent())
  await sleep(Number(values.settle) * 1_000)
  const processes = started.flatMap(one => one.processes)
  const before = processes.map(({ pid }) => ({ cpu: cpuMs(pid), wakeUps: wakeUpsOf(pid) }))
  await sleep(seconds * 1_000)
  const rows = processes.map(({ name, pid }, at) => ({
    name,
    mb: residentBytes(pid) / 1e6,
    cpuPercent: (cpuMs(pid) - (before[at]?.cpu ?? 0)) / seconds / 10,
    wakeUpsPerSecond: (wakeUpsOf(pid) - (before[at]?.wakeUps ?? 0)) / seconds
  }))
  const isMet = rows.every(
    ({ name, cpuPercent, mb }) => !name.startsWith('hivemind') || (cpuPercent <= CPU_PERCENT_MAX && mb <= MB_MAX)
  )
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(rows)
      : [
          '| process | MB | CPU % | wake-ups per second |',
          '|---|---|---|---|',
          ...rows.map(
            ({ name, mb, cpuPercent, wakeUpsPerSecond }) =>
              `| ${name} | ${mb.toFixed(0)} | ${cpuPercent.toFixed(2)} | ${wakeUpsPerSecond.toFixed(0)} |`
          ),
          `limits for a voter: ${CPU_PERCENT_MAX} % of a core and ${MB_MAX} MB; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  for (const { stop } of started) await stop()
}
