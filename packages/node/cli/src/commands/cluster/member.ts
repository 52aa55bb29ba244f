/** `hivemind member`: shows what the failure detector of this agent knows about the other nodes. */
import type { MemberWhy } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import {
  ageText,
  conditionWord,
  emptyText,
  formatDuration,
  paint,
  printable,
  renderTable,
  resultOf,
  type Style,
  showOrWatch
} from '@hivemind/command/output'

export const memberList = defineCommand({
  name: 'member list',
  about: 'List the health of all nodes as this agent sees it.',
  details:
    'suspect: this agent cannot reach the node. unreachable: a majority of its observers reported it, or this agent ' +
    'has lost contact with it. stopped: its agent was shut down cleanly. An unreachable node remains a member until ' +
    'it is removed. For the evidence, use hivemind member why.',
  examples: ['hivemind member list', 'hivemind member list -w', 'hivemind member list -l zone=ams'],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-list', { query: { selector } })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'NAME' },
              { title: 'CONDITION' },
              { title: 'SINCE', right: true },
              { title: 'RTT', right: true },
              { title: 'CONNECTION' }
            ],
            rows: reply.items.map(member => [
              member.name,
              conditionWord(member.condition, member.stopped, member.shutOut),
              member.condition === 'self' ? '-' : formatDuration(member.sinceMs),
              member.rttMs === null ? '-' : `${member.rttMs.toFixed(1)} ms`,
              member.connected ? member.remoteAddress : '-'
            ]),
            empty: emptyText('no nodes', { selector })
          },
          style
        )
      )
    })
  }
})

export const memberWhy = defineCommand({
  name: 'member why',
  about: 'Show why a node is considered unreachable: which observers reported it, when and with what evidence.',
  details:
    'The leader declares a node unreachable when more than half of its observers report it. Until then, only ' +
    'the leader knows all reports; other agents show their own.',
  examples: ['hivemind member why b', 'hivemind member why b --json'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-why', { params: { name } })
      return resultOf(reply, style => whyText(reply.item, style))
    })
  }
})

function whyText(why: MemberWhy, style: Style): string {
  const state = conditionWord(why.condition, why.failure?.stopped === true && why.failure.returned === null)
  const rows = [`${printable(why.name)} is ${paint(style, state.paint, state.text)}`]
  const { failure } = why
  if (failure === null) rows.push('it has never been declared unreachable')
  else {
    const { observers, accusers, index, returned } = failure
    rows.push(
      `declared unreachable ${ageText(style, failure.at)} at index ${index}, by ${accusers.length} of ${observers} ` +
        'observers',
      evidenceTable(accusers, style)
    )
    if (failure.stopped) rows.push('its agent was shut down cleanly and did not restart within ten seconds')
    if (returned !== null) rows.push(`reachable again ${ageText(style, returned.at)} at index ${returned.index}`)
  }
  if (why.accusations.length > 0) {
    rows.push(why.complete ? 'current reports, too few for a quorum:' : 'current reports from this agent:')
    rows.push(evidenceTable(why.accusations, style))
  }
  return rows.join('\n')
}

type Row = NonNullable<MemberWhy['failure']>['accusers'][number] & { readonly unreachable?: boolean }

const evidenceTable = (rows: readonly Row[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'OBSERVER' },
        { title: 'REPORT' },
        { title: 'MISSED', right: true },
        { title: 'DENIED', right: true },
        { title: 'SILENT', right: true },
        { title: 'CONNECTION' }
      ],
      rows: rows.map(({ name, unreachable, missed, denied, silentMs, connected }) => [
        name,
        unreachable === false ? 'suspect' : 'unreachable',
        String(missed),
        String(denied),
        formatDuration(silentMs),
        connected ? 'open' : 'closed'
      ]),
      empty: 'no observers'
    },
    style
  )
