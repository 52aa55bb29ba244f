/**
 * Event loop delay of the voters while they take snapshots of 100,000 resources. Limit: p99 of 50 ms in every second.
 *
 * Starts three voters, and writes events all the time so that snapshots become due. `--resources 100000`,
 * `--events 300000`, `--json`.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { connect } from '@hivemind/api'
import { type Cluster, startMonitored } from '../measure/clusters.ts'
import { eventLoopDelays, loadAverageText } from '../measure/comparison.ts'
import { residentBytes } from '../measure/processes.ts'

const DELAY_MS_MAX = 50
const IN_FLIGHT = 64

/** Run an action repeatedly, 64 at a time. */
async function repeat(times: number, action: (number: number) => Promise<unknown>): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < times) await action(next++)
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, worker))
}

/** Number of snapshots, from the logs of the agents. */
function snapshotsOf({ targets }: Cluster): number {
  const logs = targets.map(({ request }) => join(dirname(String(request.socketPath)), 'agent.log'))
  return logs.reduce((sum, path) => sum + readFileSync(path, 'utf8').split('"snapshot taken"').length - 1, 0)
}

/** @returns the event loop delay (p99) of the worst member in each second */
async function monitorDelays(cluster: Cluster, stop: AbortSignal): Promise<readonly number[]> {
  const delaysMs: number[] = []
  await eventLoopDelays(cluster)
  while (!stop.aborted) {
    await new Promise(resolve => setTimeout(resolve, 1_000))
    delaysMs.push(Math.max(...(await eventLoopDelays(cluster)).map(({ p99Ms }) => p99Ms)))
  }
  return delaysMs.toSorted((a, b) => a - b)
}

const { values } = parseArgs({
  options: {
    resources: { type: 'string', default: '100000' },
    events: { type: 'string', default: '300000' },
    json: { type: 'boolean', default: false }
  }
})
const resources = Number(values.resources)
const events = Number(values.events)
const cluster = await startMonitored()
try {
  const client = connect({ addr: `unix://${cluster.addressOf(await cluster.waitForLeader()).address}` })
  await repeat(resources, number =>
    client.call('resource-create', {
      body: {
        kind: 'vm',
        name: `vm-${number}`,
        tags: { zone: `z${number % 8}` },
        definition: { image: 'debian-13', cpus: 2, memoryMb: 2_048, disks: [{ name: 'root', gb: 20 }] }
      }
    })
  )
  const before = snapshotsOf(cluster)
  const stop = new AbortController()
  const monitoring = monitorDelays(cluster, stop.signal)
  await repeat(events, () => client.log.append({ type: 'bench.write', payload: 'x'.repeat(200) }))
  stop.abort()
  const delaysMs = await monitoring
  client.close()
  const snapshots = snapshotsOf(cluster) - before
  const mb = Math.max(...cluster.targets.map(({ name }) => residentBytes(cluster.pid(name)))) / 1e6
  const [median = 0, max = 0] = [delaysMs[delaysMs.length >> 1], delaysMs.at(-1)]
  const isMet = snapshots > 0 && max <= DELAY_MS_MAX
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify({ resources, events, snapshots, mb, delaysMs })
      : [
          '| resources | snapshots | event loop p99 in a second, median ms | worst ms | MB |',
          '|---|---|---|---|---|',
          `| ${resources} | ${snapshots} | ${median.toFixed(0)} | ${max.toFixed(0)} | ${mb.toFixed(0)} |`,
          `limit: at least one snapshot, and at most ${DELAY_MS_MAX} ms in every second; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  await cluster.stop()
}
