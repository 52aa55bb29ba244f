/** `hivemind resource show NAME`. */
import type { Observation } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { ageText, fields, printable, resultOf, showOrWatch, type Style } from '@hivemind/command/output'

export const resourceShow = defineCommand({
  name: 'resource show',
  about: 'Show a resource, with its definition and what roles observe.',
  details: 'The definition is the desired state, versioned in the log. Observations are the actual state as reported ' +
    'by roles, with or without a quorum.',
  examples: ['hivemind resource show vm/web-1', 'hivemind resource show web-1 --json'],
  operands: [{ name: 'NAME', about: 'Name, KIND/NAME or ID of a resource.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('resource-show', { params: { name } })
      const { item } = reply
      return resultOf(reply, style =>
        fields(style, [
          ['kind', item.kind],
          ['name', item.name],
          ['id', item.id],
          ['on', item.parentName || '-'],
          [
            'tags',
            Object.entries(item.tags)
              .map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`))
              .join(', ') || '-'
          ],
          ['keys', item.keys.join(', ') || '-'],
          ['version', item.version],
          ['created', `${ageText(style, item.createdAt)}, index ${item.createdIndex}`],
          ['changed', `${ageText(style, item.changedAt)}, index ${item.changedIndex}`],
          ['definition', JSON.stringify(item.definition)],
          ...item.observed.map((one, at): readonly [string, string] =>
            [at === 0 ? 'observed' : '', observationText(style, one)])
        ])
      )
    })
  }
})

/** `{"state":"running"}  b, role hosting, 3 s ago`. */
const observationText = (style: Style, { value, member, role, at, reachable }: Observation): string =>
  printable(`${JSON.stringify(value)}  ${member}${reachable ? '' : ' (unreachable)'}, role ${role}, ` +
    `${ageText(style, at)}`)
