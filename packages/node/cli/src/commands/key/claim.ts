/** `hivemind key claim` and `release`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

const keyOperand = { name: 'KEY', about: 'Key as FAMILY-VALUE, such as ip-10.0.0.5.' } as const

export const keyClaim = defineCommand({
  name: 'key claim',
  about: 'Claim a unique key.',
  details: 'If another holder has the key, the command fails with exit code 6 and names the holder.',
  examples: ['hivemind key claim ip-10.0.0.5 --holder backup-job', 'hivemind key claim port-b/8080 --holder shop'],
  operands: [keyOperand],
  options: {
    holder: { kind: 'text', value: 'NAME', about: 'Holder of the key. Only the same holder can release it. Required.' },
    reason: reasonOption
  },
  async run ({ operands: [key = ''], options: { holder, reason } }, context) {
    if (holder === undefined) throw usageError('--holder is missing', 'Add --holder NAME.')
    const client = await context.client()
    const reply = await client.call('key-claim', { body: { key, holder, ...reasonOf(reason) } })
    showWritten(context, reply, `${holder} holds ${reply.item.key}`)
    return EXIT.ok
  }
})

export const keyRelease = defineCommand({
  name: 'key release',
  about: 'Release a unique key.',
  details: 'This is for keys from hivemind key claim. To release the key of a resource, change or remove the resource.',
  examples: ['hivemind key release ip-10.0.0.5 --holder backup-job'],
  operands: [keyOperand],
  options: {
    holder: {
      kind: 'text', value: 'NAME',
      about: 'Current holder, so that a late release cannot affect the next holder. Required.'
    },
    reason: reasonOption
  },
  async run ({ operands: [key = ''], options: { holder, reason } }, context) {
    if (holder === undefined) throw usageError('--holder is missing', 'Add --holder NAME.')
    const client = await context.client()
    const reply = await client.call('key-release', { params: { key }, query: { holder, ...reasonOf(reason) } })
    showWritten(context, reply, `released ${reply.item.key}`)
    return EXIT.ok
  }
})
