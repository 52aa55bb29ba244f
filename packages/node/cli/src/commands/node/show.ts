/** `hivemind node show NAME`. */
import { defineCommand } from '@hivemind/command'
import { ageText, fields, formatDuration, paint, printable, resultOf, showOrWatch } from '@hivemind/command/output'
import { factRows, seenRows } from './host-facts-text.ts'
import { membershipText, nodeState, tagsText } from './list.ts'

export const nodeShow = defineCommand({
  name: 'node show',
  about: 'Show details of a node: state, connection, hardware and operating system.',
  details: 'Each agent collects facts about its host when it starts and every minute. For an unreachable node, the ' +
    'last known facts are shown. Observations of resources by its roles follow at the end.',
  examples: ['hivemind node show b', 'hivemind node show b --json'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-show', { params: { name } })
      const member = reply.item
      const state = nodeState(member)
      return resultOf(reply, style =>
        fields(style, [
          ['name', printable(member.name)],
          ['id', member.id],
          ['state', `${paint(style, state.paint, state.text)} for ${formatDuration(member.sinceMs)}`],
          ['membership', membershipText(member)],
          ['role', printable(member.role) || '-'],
          ['tags', tagsText(member.tags)],
          ['addresses', printable(`${member.addresses.join(', ')}${unreached(member.addressError)}`)],
          [
            'connection',
            member.connected
              ? printable(`${member.remoteAddress}${member.rttMs === null ? '' : `, ${member.rttMs.toFixed(1)} ms`}`)
              : 'none'
          ],
          ['version', printable(member.version)],
          ['joined', `${ageText(style, member.joinedAt)}, epoch ${member.joinedEpoch}, index ${member.joinedIndex}`],
          ...factRows(style, member.facts),
          ...seenRows(style, member.observed)
        ])
      )
    })
  }
})

const unreached = (error: string | undefined): string => error === undefined ? '' : ` (not reached from here: ${error})`
