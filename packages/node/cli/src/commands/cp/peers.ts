/** `hivemind cp peers`. */
import type { ControlPlanePeer } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { conditionWord, formatCount, renderTable, resultOf, showOrWatch, type Style } from '@hivemind/command/output'
import { membershipText } from '../node/list.ts'

export const cpPeers = defineCommand({
  name: 'cp peers',
  about: 'List the voters and learners, the leader, and their replication lag.',
  details: 'Only the leader knows the values of MATCH and LAG; use --addr to ask it.',
  examples: ['hivemind cp peers', 'hivemind cp peers -w'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('control-plane-list')
      return resultOf(reply, style => peerTable(reply.items, style))
    })
  }
})

const peerTable = (peers: readonly ControlPlanePeer[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'RAFT ROLE' },
        { title: 'MEMBERSHIP' },
        { title: 'CONDITION' },
        { title: 'MATCH', right: true },
        { title: 'LAG', right: true },
        { title: 'ID' }
      ],
      rows: peers.map(peer => [
        peer.name,
        peer.standing === 'leader' ? { text: 'leader', paint: 'green' } : peer.standing,
        membershipText(peer),
        conditionWord(peer.condition),
        peer.match ?? '-',
        peer.lag === null ? '-' : formatCount(peer.lag),
        peer.id
      ]),
      empty: 'no voters known'
    },
    style
  )
