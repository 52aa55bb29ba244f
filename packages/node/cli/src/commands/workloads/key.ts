/** `hivemind key`: shows, claims and releases unique keys, such as addresses and ports. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import {
  ageText,
  emptyText,
  fields,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten
} from '@hivemind/command/output'

export const keyList = defineCommand({
  name: 'key list',
  about: 'List unique keys and their holders.',
  details: 'Keys such as IP addresses, ports or names have one holder at a time.',
  examples: [
    'hivemind key list',
    'hivemind key list --family ip',
    'hivemind key list --holder vm/web-1',
    'hivemind key list -l zone=ams'
  ],
  operands: [],
  options: {
    family: { kind: 'text', value: 'WORD', about: 'Show only this family: the part before the dash, such as ip.' },
    holder: { kind: 'text', value: 'NAME', about: 'Show only keys of this holder.' },
    selector: { ...selectorOption, about: 'Show only keys of resources with these tags.' }
  },
  watches: true,
  async run({ options: { family, holder, selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('key-list', { query: { family, holder, selector } })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [{ title: 'KEY' }, { title: 'HOLDER' }, { title: 'SINCE' }, { title: 'INDEX', right: true }],
            rows: reply.items.map(({ key, holder, at, index }) => [key, holder, ageText(style, at), index]),
            empty: emptyText('no keys', { family, holder, selector })
          },
          style
        )
      )
    })
  }
})

export const keyShow = defineCommand({
  name: 'key show',
  about: 'Show the holder of a unique key.',
  examples: ['hivemind key show ip-10.0.0.5'],
  operands: [{ name: 'KEY', about: 'Key as FAMILY-VALUE, such as ip-10.0.0.5.' }],
  options: {},
  watches: true,
  async run({ operands: [key = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('key-show', { params: { key } })
      const { item } = reply
      return resultOf(reply, style =>
        fields(style, [
          ['key', item.key],
          ['holder', item.holder],
          ['resource', item.resource ?? '-'],
          ['since', `${ageText(style, item.at)}, index ${item.index}`]
        ])
      )
    })
  }
})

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
  async run({ operands: [key = ''], options: { holder, reason } }, context) {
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
      kind: 'text',
      value: 'NAME',
      about: 'Current holder, so that a late release cannot affect the next holder. Required.'
    },
    reason: reasonOption
  },
  async run({ operands: [key = ''], options: { holder, reason } }, context) {
    if (holder === undefined) throw usageError('--holder is missing', 'Add --holder NAME.')
    const client = await context.client()
    const reply = await client.call('key-release', { params: { key }, query: { holder, ...reasonOf(reason) } })
    showWritten(context, reply, `released ${reply.item.key}`)
    return EXIT.ok
  }
})
