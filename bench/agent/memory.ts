/**
 * Memory of a voter before any write, and after 100,000 writes of 256 bytes. Limits: 130 MB before, 300 MB after.
 *
 * Starts three voters and, with `--peer etcd`, three etcd servers (Debian package `etcd-server`). The result is the
 * resident memory of the largest voter, 90 seconds after the last write, since the garbage collector of an idle process
 * returns memory after a while. `--entries 0,100000`, `--settle 90`, `--json`.
 */
import { parseArgs } from 'node:util'
import { type Cluster, startHivemind } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { startEtcd } from '../measure/etcd.ts'
import { writeMany } from '../measure/operations.ts'
import { hasPeer, residentBytes, unsharedBytes } from '../measure/processes.ts'

const EMPTY_MB_MAX = 130
const LOADED_MB_MAX = 300

interface Row {
  readonly cluster: string
  readonly entries: number
  readonly mb: number
  /** Without memory that is shared with other processes. */
  readonly unsharedMb: number
}

/** Write up to each number of entries, and measure the memory. */
async function measure(cluster: Cluster, steps: readonly number[]): Promise<readonly Row[]> {
  const rows: Row[] = []
  let written = 0
  for (const entries of steps) {
    if (entries > written) await writeMany(cluster.addressOf(await cluster.waitForLeader()), entries - written)
    written = entries
    await new Promise(resolve => setTimeout(resolve, Number(values.settle) * 1_000))
    const pids = cluster.targets.map(({ name }) => cluster.pid(name))
    const largest = (bytes: (pid: number) => number): number => Math.max(...pids.map(bytes)) / 1e6
    rows.push({ cluster: cluster.name, entries, mb: largest(residentBytes), unsharedMb: largest(unsharedBytes) })
  }
  return rows
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    entries: { type: 'string', default: '0,100000' },
    settle: { type: 'string', default: '90' },
    json: { type: 'boolean', default: false }
  }
})
const withEtcd = hasPeer(values.peer, 'etcd')
const steps = values.entries.split(',').map(Number)
const starts = [startHivemind, ...(withEtcd ? [() => startEtcd('etcd', [])] : [])]
const rows: Row[] = []
for (const start of starts) {
  const cluster = await start()
  try {
    rows.push(...(await measure(cluster, steps)))
  } finally {
    await cluster.stop()
  }
}
const isMet = rows.every(
  ({ cluster, entries, mb }) => cluster !== 'hivemind' || mb <= (entries === 0 ? EMPTY_MB_MAX : LOADED_MB_MAX)
)
if (!isMet) process.exitCode = 1
console.log(
  values.json
    ? JSON.stringify(rows)
    : [
        '| cluster | writes | MB | MB not shared |',
        '|---|---|---|---|',
        ...rows.map(
          ({ cluster, entries, mb, unsharedMb }) =>
            `| ${cluster} | ${entries} | ${mb.toFixed(0)} | ${unsharedMb.toFixed(0)} |`
        ),
        `limits: ${EMPTY_MB_MAX} MB before any write, ${LOADED_MB_MAX} MB after; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
