/** `hivemind role seek`: moves a durable consumer of a role on, or back. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, resultOf, showWritten } from '@hivemind/command/output'

const PLACES = ['next', 'oldest', 'end', 'stored'] as const
type Place = (typeof PLACES)[number] | number

function readPlace(text: string | undefined): Place {
  const named = PLACES.find(place => place === text)
  if (named !== undefined) return named
  if (/^[1-9]\d{0,14}$/.test(text ?? '')) return Number(text)
  throw usageError(`--to needs ${PLACES.join(', ')} or the index of an entry`)
}

interface Outcome {
  readonly node: string
  readonly from: number | null
  readonly problem: string
  readonly remedy: string
}

function outcomeText({ node, from, problem, remedy }: Outcome, isAhead: boolean): string {
  if (from === null) return `has not gone on at ${node}: ${problem}\n${remedy}`.trimEnd()
  if (isAhead) return `was not moved back on ${node}: its store already has the events up to entry ${from - 1}`
  return `goes on from entry ${from} on ${node}`
}

export const roleSeek = defineCommand({
  name: 'role seek',
  about: 'Move a consumer of a role to another place in the log.',
  details:
    '"next" skips the entry that holds the consumer up, or goes from a lost history to the beginning of the ' +
    'new one. "oldest" is the oldest kept event, "end" skips all events so far, and an index is the first entry to ' +
    'deliver. "stored" goes on at the position that the role\'s store has. After a restore or a recovery, any of ' +
    'them lets the consumer take over that store. A consumer with a store never gets an event twice, so reset the ' +
    'store before you move it back; otherwise the command exits with 6. It exits with 10 if a holder has not gone ' +
    'on. It needs the permission admin.',
  examples: [
    'hivemind role seek ledger orders --to next --reason "the order was a test"',
    'hivemind role seek ledger orders --to stored',
    'hivemind role seek cache purges --to 5120 --node b'
  ],
  operands: [
    { name: 'ROLE', about: 'Name of an enabled role.' },
    { name: 'CONSUMER', about: 'One of its consumers.' }
  ],
  options: {
    to: { kind: 'text', value: 'PLACE', about: 'Where it goes on: next, oldest, end, stored, or an index.' },
    node: { kind: 'text', value: 'NODE', about: 'One holder of a role that runs on every node; by default all.' },
    reason: reasonOption
  },
  async run({ operands: [name = '', consumer = ''], options: { to: place, node, reason } }, context) {
    const to = readPlace(place)
    const client = await context.client()
    const reply = await client.call('role-seek', {
      params: { name },
      body: { consumer, to, node, ...reasonOf(reason) }
    })
    const { from: wanted, nodes } = reply.item
    const isReplay = to === 'oldest' || typeof to === 'number'
    const ahead = nodes.filter(({ from }) => isReplay && from !== null && from !== wanted)
    const lines = nodes.map(holder => `${consumer} ${outcomeText(holder, ahead.includes(holder))}`)
    for (const { node: holder, followedUpThrough: through } of nodes) {
      if (through === undefined) continue
      context.progress.print(
        `warning: on ${holder}, events up to entry ${through} get no follow-ups, not even those that were skipped before`
      )
    }
    if (ahead.length === 0 && nodes.every(({ from }) => from !== null)) {
      showWritten(context, reply, lines.join('\n') || `${consumer} goes on when a node holds ${name}`)
      return EXIT.ok
    }
    // The index of the move is left out, because it would read as a success.
    context.output.show(resultOf(reply, () => lines.join('\n')))
    if (ahead.length === 0) return EXIT.partial
    context.progress.print('error: a store gets no event twice; to replay its events, reset it first, and seek again')
    return EXIT.conflict
  }
})
