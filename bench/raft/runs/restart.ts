/** Kills all members of a cluster and starts them again. */

import { isAlive, until } from '../../../test/rig/index.ts'
import type { Cluster } from '../../measure/clusters.ts'
import { Writer } from '../../measure/writer.ts'

/** @returns milliseconds from the start of the processes to the first acknowledged write */
export async function restartAll(cluster: Cluster): Promise<number> {
  const names = cluster.targets.map(({ name }) => name)
  const pids = names.map(name => cluster.pid(name))
  for (const pid of pids) process.kill(pid, 'SIGKILL')
  await until(`the end of ${cluster.name}`, async () => pids.every(pid => !isAlive(pid)))
  const startedAt = performance.now()
  const started = Promise.all(names.map(name => cluster.start(name)))
  const writer = new Writer(cluster.targets)
  try {
    await until(`${cluster.name} to acknowledge a write`, async () => writer.acknowledged > 0, 120_000)
    await started
    return writer.firstAt - startedAt
  } finally {
    writer.stop()
  }
}
