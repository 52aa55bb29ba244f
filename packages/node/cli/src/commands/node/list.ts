/** `hivemind node list`. */
import type { Member } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import {
  ageText, conditionWord, emptyText, renderTable, resultOf, showOrWatch, type Style
} from '@hivemind/command/output'

export const nodeList = defineCommand({
  name: 'node list',
  about: 'List the nodes of the cluster and their state.',
  examples: [
    'hivemind node list', 'hivemind node list -w', 'hivemind node list -l zone=ams', 'hivemind node list -o ndjson'
  ],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run ({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-list', { query: { selector } })
      return resultOf(reply, style => nodeTable(reply.items, style, selector))
    })
  }
})

/** The table of nodes. */
export const nodeTable = (members: readonly Member[], style: Style, selector?: string): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'STATE' },
        { title: 'MEMBERSHIP' },
        { title: 'ROLE' },
        { title: 'TAGS' },
        { title: 'ADDRESS' },
        { title: 'VERSION' },
        { title: 'JOINED', cut: true },
        { title: 'ID' }
      ],
      rows: members.map(member => [
        member.name,
        nodeState(member),
        membershipText(member),
        member.role || '-',
        tagsText(member.tags),
        member.addresses.join(','),
        member.version,
        `${ageText(style, member.joinedAt)}, epoch ${member.joinedEpoch}`,
        member.id
      ]),
      empty: emptyText('no nodes', { selector })
    },
    style
  )

/** The state of a node, such as `up` or `up, draining`. */
export function nodeState ({ condition, stopped, draining = false }: Member): ReturnType<typeof conditionWord> {
  const word = conditionWord(condition, stopped)
  return draining ? { text: `${word.text}, draining`, paint: 'yellow' } : word
}

/** `zone=ams,ssd`, or a dash. */
export const tagsText = (tags: Member['tags'] = {}): string =>
  Object.entries(tags).map(([tag, value]) => value === '' ? tag : `${tag}=${value}`).join(',') || '-'

/** Whether a node votes: `voter`, `learner` or `member`, with its next state. */
export function membershipText ({ raft, wanted }: Pick<Member, 'raft' | 'wanted'>): string {
  if (raft === 'voter') return wanted === 'voter' ? 'voter' : 'voter, leaving'
  if (raft === 'learner') return wanted === 'voter' ? 'learner, becoming voter' : 'learner, leaving'
  return wanted === 'voter' ? 'member, becoming voter' : 'member'
}
