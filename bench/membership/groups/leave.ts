/** Lets an agent of a test fleet leave its cluster. */
import { HivemindError } from '@hivemind/base'
import { isAlive, type Site, until } from '../../../test/rig/index.ts'

/** Call `leave` on the agent's own API, and wait for the end of its process. */
export async function leaveCluster(site: Site, name: string): Promise<void> {
  const agent = site.node(name)
  const { client, pid } = agent
  await client.call('leave', { body: {} }).catch((error: unknown) => {
    // The other members may disconnect the agent before it has answered.
    if (!(error instanceof HivemindError) || error.details.changed !== 'unknown') throw error
  })
  agent.pid = 0
  await until(`the end of ${name}`, async () => !isAlive(pid))
  site.nodes.delete(name)
  client.close()
}
