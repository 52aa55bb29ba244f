/** `hivemind debug state`. */
import { defineCommand } from '@hivemind/command'
import { fields, resultOf, showOrWatch } from '@hivemind/command/output'

export const debugState = defineCommand({
  name: 'debug state',
  about: 'Show the internal state of this agent: indexes, hashes, and leaders by term.',
  details: 'At the same applied index, the state hash and the chain hash are the same on all nodes. If they differ, ' +
    'please report a bug.',
  examples: ['hivemind debug state -o json'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('debug-state')
      const state = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['agent', `${state.name} ${state.id}`],
          ['cluster', state.cluster ?? '-'],
          ['epoch', state.epoch],
          ['lineage', state.lineage],
          ['raft role', state.standing],
          ['term', state.term],
          ['first index', state.firstIndex],
          ['applied', `${state.appliedIndex} (term ${state.appliedTerm})`],
          ['committed', state.commitIndex],
          ['last', state.lastIndex],
          ['snapshot', state.snapshotIndex],
          ['state hash', state.stateHash],
          ['chain', state.chain === null ? '-' : `${state.chain.index} ${state.chain.hash}`],
          ['voters', state.voters.join(' ')],
          ['learners', state.learners.join(' ') || '-'],
          ['outgoing', state.outgoing.join(' ') || '-'],
          ['events', state.events],
          ['unknown', state.unknownEntries],
          ['sessions', state.sessions],
          ['leaders', state.leaders.map(({ term, leader }) => `${term}:${leader.slice(-6)}`).join(' ') || '-'],
          [
            'tombstones',
            state.tombstones.map(({ name, how, index }) => `${name} ${how} at ${index}`).join(', ') || '-'
          ]
        ])
      )
    })
  }
})
