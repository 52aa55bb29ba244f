/** `hivemind role restart` and `hivemind role move`: the commands that act on one holder of a role. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, resultOf, showWritten } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { announceRestart } from '../../../roles/interruptions.ts'

const WAITS =
  'The command waits until the role is ready there. Otherwise it shows the reason and exits with 10, or with 8 if ' +
  '--wait times out.'

const sharedOptions = {
  wait: { kind: 'duration', value: 'TIME', default: '2m', about: 'Maximum time to wait until the role is ready.' },
  detach: { kind: 'flag', about: 'Return without waiting.' },
  reason: reasonOption
} as const

export const roleRestart = defineCommand({
  name: 'role restart',
  about: 'Restart the process of a role on one node.',
  details:
    `${WAITS} Anything that survives a role update keeps running, such as nginx, ssh sessions and guests. The ` +
    'restart requires admin permission, and is recorded in the audit log of that node.',
  examples: ['hivemind role restart nginx --on b', 'hivemind role restart accounts --reason "it hangs"'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Target node. Required if the role has several holders.' },
    ...sharedOptions
  },
  async run({ operands: [name = ''], options: { on, wait, detach, reason } }, context) {
    const client = await context.client()
    await announceRestart(context, name, on)
    const reply = await client.call('role-restart', { params: { name }, body: { on, ...reasonOf(reason) } })
    const { role, node } = reply.item
    context.output.show(resultOf(reply, () => `restarting ${name} on ${node}`))
    return detach ? EXIT.ok : await awaitReady(context, { ...role, on: node }, wait)
  }
})

export const roleMove = defineCommand({
  name: 'role move',
  about: 'Move a role with a limited number of holders to another node.',
  details:
    `${WAITS} The role moves again if that node is lost or drained, or if the role keeps failing there. This ` +
    'requires admin permission, and the log records who moved the role.',
  examples: ['hivemind role move accounts c', 'hivemind role move pages c --from b --reason "b gets a new disk"'],
  operands: [
    { name: 'NAME', about: 'Name of an enabled role.' },
    { name: 'NODE', about: 'The new holder.' }
  ],
  options: {
    from: { kind: 'text', value: 'NODE', about: 'The holder to replace. Required if the role has several.' },
    ...sharedOptions
  },
  async run({ operands: [name = '', to = ''], options: { from, wait, detach, reason } }, context) {
    const client = await context.client()
    const reply = await client.call('role-move', { params: { name }, body: { to, from, ...reasonOf(reason) } })
    const { role, node } = reply.item
    showWritten(context, reply, `gave ${name} to ${node}`)
    return detach ? EXIT.ok : await awaitReady(context, { ...role, on: node }, wait)
  }
})
