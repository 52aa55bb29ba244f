/** `hivemind vm fence`: an operator says that an unreachable node is off. */

import { defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import { confirmFence, orderFence } from '../fencing/fencing.ts'
import { type Asks, type Commands, WRITE } from './asks.ts'

export const fenceAsks: Asks = {
  'vm-fence': defineAsk(z.strictObject({
    node: z.string().min(1).max(128).describe('Name or id of an unreachable node.'),
    reason: z.string().min(1).max(400).describe('How you know that it is off. It is kept in the log.')
  }), async ({ node, reason }, context) => {
    await context.refresh()
    const hosts = [...context.view.hosts.values()]
    const host = hosts.find(({ id, name }) => id === node || name === node)
    if (host === undefined) throw notFound(`there is no node "${node}" with the role hypervisor. Nothing was changed`)
    if (host.reachable)
      throw new Error(`${host.name} is reachable, so its guests run; move them with: hivemind node drain ${host.name}`)
    const ordered = await orderFence(host, reason, context)
    if (!context.dryRun) await confirmFence(ordered, reason, context)
    const note = 'guests with --when-lost restart and a shared storage start elsewhere'
    return { node: host.name, state: 'fenced', note }
  }, { ...WRITE, audit: ({ node }) => node })
}

export const fenceCommands: Commands = {
  'vm fence': {
    about: 'Say that an unreachable node is off, so that its guests start elsewhere.',
    details: 'If it still runs, two nodes write to the same disks and destroy them. Switch it off first. It ends when ' +
      'the node is back. It promotes no standby: hivemind volume promote does that.',
    arguments: ['node'], columns: ['node', 'state', 'note'],
    examples: ['hivemind vm fence px-09 --reason "its power supply is unplugged"']
  }
}
