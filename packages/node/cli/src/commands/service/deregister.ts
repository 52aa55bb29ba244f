/** `hivemind service deregister NAME`. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'
import { askRole } from '@hivemind/command/roles'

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
