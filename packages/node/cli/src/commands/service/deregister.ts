/** `hivemind service deregister NAME`. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { askRole } from '../../agent/role-queries.ts'
import { defineCommand } from '../../framework/command.ts'
import { showReply } from '../../output/reply.ts'

export const serviceDeregister = defineCommand({
  name: 'service deregister',
  about: 'Deregister a service of this node.',
  examples: ['hivemind service deregister web'],
  permission: shippedPermission('host', 'deregister'),
  operands: [{ name: 'NAME', about: 'Name of the service.' }],
  options: {},
  async run ({ operands: [name = ''] }, context) {
    const reply = await askRole<{ readonly name: string }>(await context.client(), 'host', 'deregister', { name })
    showReply(context, reply, () => `deregistered ${name}`)
    return EXIT.ok
  }
})
