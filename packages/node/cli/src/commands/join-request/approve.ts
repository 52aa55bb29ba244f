/** `hivemind join-request approve` and `deny`. */
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { canAsk, confirmOnTerminal } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { requestIdOf, requestOperand } from './lookup.ts'
import { replacementText } from './replacement-text.ts'

export const joinRequestApprove = defineCommand({
  name: 'join-request approve',
  about: 'Approve a join request.',
  details: 'Approving a request of hivemind join --replace removes the old node of that name for good. On a ' +
    'terminal, the command asks first.',
  examples: ['hivemind join-request approve J-5512', 'hivemind join-request approve web-4'],
  operands: [requestOperand],
  options: { reason: reasonOption, yes: yesOption },
  async run ({ operands: [word = ''], options }, context) {
    const client = await context.client()
    const id = await requestIdOf(word, client)
    // This agent may not have applied the request yet. The leader decides whether it exists.
    const old = await client.call('join-request-show', { params: { id } }).then(({ item }) => item.replaces, error => {
      if (error instanceof HivemindError && error.code === 'HIVE_NOT_FOUND') return undefined
      throw error
    })
    if (old !== undefined) {
      if (options.yes || !canAsk(context)) context.progress.print(`warning: this will ${replacementText(old)}`)
      await confirmOnTerminal(context, options.yes, old.name, replacementText(old))
    }
    const reply = await client.call('join-request-approve', { params: { id }, body: reasonOf(options.reason) })
    showWritten(context, reply, `approved ${reply.item.request}`, `${reply.item.request} was approved before`)
    return EXIT.ok
  }
})

export const joinRequestDeny = defineCommand({
  name: 'join-request deny',
  about: 'Deny a join request.',
  examples: ['hivemind join-request deny J-5512 --reason "unknown machine"'],
  operands: [requestOperand],
  options: { reason: { ...reasonOption, about: 'Reason, which the joining node gets to see. Required.' } },
  async run ({ operands: [word = ''], options: { reason } }, context) {
    if (reason === undefined || reason.trim() === '')
      throw usageError('--reason is missing', 'Add --reason TEXT; the joining node gets to see it.')
    const client = await context.client()
    const id = await requestIdOf(word, client)
    const reply = await client.call('join-request-deny', { params: { id }, body: { reason } })
    showWritten(context, reply, `denied ${reply.item.request}`, `${reply.item.request} was denied before`)
    return EXIT.ok
  }
})
