/**
 * Goal: an agent survives a full disk, also on btrfs, where overwriting a preallocated file needs free space. It
 * refuses writes, waits if it is started then, and continues by itself when there is space. Method: a voter on a small
 * disk that other files fill to the last byte.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup, until } from '../rig/index.ts'
import { hasClosedFiles } from '../rig/processes.ts'
import { appendError, fillDisk, isFull, smallDiskCluster } from '../torture/core/full-disk.ts'
import { clusterErrors } from '../torture/core/power-cut.ts'

/** An agent that starts neither answers nor exits for this time. */
const WAITS_MS = 3_000

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

for (const kind of ['ext4', 'btrfs'] as const) {
  t.test(`an agent survives a full ${kind}`, { skip: imagesUnavailable(kind) }, async t => {
    const cluster = await smallDiskCluster(cleanup, 1, kind)
    const {
      site,
      agents: [agent],
      image,
      ledger,
      makeRoom
    } = cluster
    t.teardown(() => site.stop())
    if (agent === undefined) throw new Error('the cluster has no agent')
    const { pid } = agent
    const fills = [image.fill(0)]
    await fillDisk(cluster, agent, 0)
    t.same(await appendError(agent), ['HIVE_WAL_FULL', 'no'])
    t.equal(agent.pid, pid, 'the agent still runs')
    await site.a.kill()
    fills.push(image.fill(0))
    const started = site.a.start().then(() => 'started', String)
    t.equal(await Promise.race([started, delay(WAITS_MS, 'waits')]), 'waits')
    for (const giveBack of [...fills, makeRoom]) giveBack()
    t.equal(await started, 'started')
    await until('the log to continue', async () => !(await isFull(agent)) && (await appendError(agent)) === null)
    t.same(await clusterErrors([agent], ledger), [])
  })
}

t.test('an agent that is stopped while it waits leaves no pid file', { skip: imagesUnavailable('ext4') }, async t => {
  const { site, image } = await smallDiskCluster(cleanup, 1)
  t.teardown(() => site.stop())
  await site.a.kill()
  image.fill(0)
  // An agent that rejoins, or was a standby, has written its pid before it waits. Overwriting needs no space.
  const pidFile = join(site.a.dataDir, 'agent.pid')
  const log = site.path('output')
  const script = `printf '%-8s' $$ 1<> ${pidFile} && exec "$@" > ${log} 2>&1`
  const { pid } = site.a.launch({ prefix: ['sh', '-c', script, 'sh'] })
  await until('the agent to wait', () => readFileSync(log, 'utf8').includes('the agent waits for space'))
  process.kill(pid, 'SIGTERM')
  await until('the agent to end', () => hasClosedFiles(pid))
  site.a.pid = 0
  t.notOk(existsSync(pidFile))
})
