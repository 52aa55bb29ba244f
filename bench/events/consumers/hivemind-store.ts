/** Three voters with default settings, whose readers are roles. */
import { writeFileSync } from 'node:fs'
import { type Cleanup, Site, until } from '../../../test/rig/index.ts'
import type { EventStore } from './event-store.ts'
import type { Reading } from './meter.ts'

const DEADLINE = { deadlineMs: 60_000 }

export interface HivemindStore extends EventStore {
  /** Restart the agent of the readers, so that its memory shows no earlier work. @returns its process */
  readonly restartFollower: () => Promise<number>
}

const sourceOf = (reading: Reading): string => `
import { readingRole } from ${JSON.stringify(import.meta.resolve('./reading-role.ts'))}
export const role = readingRole(${JSON.stringify(reading)})
`

export async function startHivemindStore(cleanup: Cleanup): Promise<HivemindStore> {
  const site = new Site({ cleanup })
  const agents = await site.voters(3)
  for (const { client } of agents) cleanup.add(() => client.close())
  const leader = await site.leader()
  const follower = site.node(leader.name === 'c' ? 'b' : 'c')
  const { client } = leader
  return {
    name: 'hivemind',
    pids: () => agents.map(({ pid }) => pid),
    append: (topic, orders) =>
      Promise.all(orders.map(payload => client.log.append({ type: `bench.${topic}`, payload }, DEADLINE))),
    async startReader(reading) {
      if ((await site.leader()) !== leader)
        await client.call('control-plane-transfer', { body: { to: leader.name } }, DEADLINE)
      const params = { name: reading.name }
      const at = site.path(`${reading.name}.ts`)
      writeFileSync(at, sourceOf(reading))
      await client.call('role-enable', { body: { source: { type: 'path', at }, members: [follower.name] } }, DEADLINE)
      await until(
        'the role',
        async () => (await follower.client.call('role-show', { params })).item.here?.state === 'ready'
      )
      return () => client.call('role-disable', { params }, DEADLINE)
    },
    async restartFollower() {
      await site.node(follower.name).kill()
      await site.node(follower.name).start()
      return follower.pid
    }
  }
}
