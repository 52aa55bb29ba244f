/**
 * Time until a new node is a voter with the whole log, in a cluster with 100,000 entries. Limit: 5 s.
 *
 * Starts three voters and, with `--peer etcd`, three etcd servers (Debian package `etcd-server`). The time starts with
 * the user's command: `hivemind join --voter`, or etcd's call to add a member. After each run the new node leaves
 * again. `--runs 5`, `--entries 100000`, `--json`.
 */
import { startSite, until } from '../../test/rig/index.ts'
import { type AddedMember, startEtcd } from '../measure/etcd.ts'
import { writeMany } from '../measure/operations.ts'
import { leaveCluster } from '../membership/groups/leave.ts'
import { compareTimes, parseOptions } from './runs/time-comparison.ts'

const LIMIT_MS = 5_000
/** etcd refuses new members until its servers have been connected for five seconds. */
const ETCD_HEALTHY_MS = 6_000

interface GrowingCluster {
  readonly name: string
  fill(entries: number): Promise<void>
  /** Add a voter and wait until it has caught up. */
  addMember(name: string): Promise<AddedMember>
  stop(): Promise<void>
}

async function startHivemind(): Promise<GrowingCluster> {
  const site = await startSite({ nodes: 'abc' })
  const token = await site.token(['--voter', '--uses', '1000'])
  return {
    name: 'hivemind',
    fill: async count =>
      await writeMany({ product: 'hivemind', address: `${(await site.leader()).dataDir}/agent.sock` }, count),
    addMember: async name => {
      const { appliedIndex } = await (await site.leader()).client.status()
      const { client } = await site.join(name, 'a', ['--voter', '--token', token])
      await until('the new node to be a voter that has caught up', async () => {
        const [status, peers] = await Promise.all([client.status(), client.controlPlane()])
        return status.appliedIndex >= appliedIndex && peers.some(({ id, raft }) => id === status.id && raft === 'voter')
      })
      return {
        remove: async () => {
          await site.a.run('cp remove', name, '--yes')
          await leaveCluster(site, name)
        }
      }
    },
    stop: () => site.stop()
  }
}

async function startPeer(): Promise<GrowingCluster> {
  const etcd = await startEtcd('etcd', [])
  return {
    ...etcd,
    fill: async count => {
      await writeMany(etcd.addressOf(await etcd.waitForLeader()), count)
      await new Promise(resolve => setTimeout(resolve, ETCD_HEALTHY_MS))
    }
  }
}

const options = parseOptions()
const clusters: GrowingCluster[] = []
try {
  clusters.push(await startHivemind())
  if (options.withEtcd) clusters.push(await startPeer())
  for (const cluster of clusters) await cluster.fill(options.entries)
  await compareTimes(clusters, options, LIMIT_MS, async (cluster, run) => {
    const startedAt = performance.now()
    const added = await cluster.addMember(`n${run}`)
    const ms = performance.now() - startedAt
    await added.remove()
    return ms
  })
} finally {
  for (const cluster of clusters) await cluster.stop()
}
