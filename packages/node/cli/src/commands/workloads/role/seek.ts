/** `hivemind role seek`: moves a durable consumer of a role on, or back. */

import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { announce, canAsk, confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, resultOf, showWritten, yesOption } from '@hivemind/command/output'
import { effectsOfSeeking, generalEffect } from '../../../roles/seek-effects.ts'
import { warningOf } from '../../../warning-types.ts'

const PLACES = ['next', 'oldest', 'end', 'stored'] as const
type Place = (typeof PLACES)[number] | number

function readPlace(text: string | undefined): Place {
  const named = PLACES.find(place => place === text)
  if (named !== undefined) return named
  if (/^[1-9]\d{0,14}$/.test(text ?? '')) return Number(text)
  throw usageError(`--to needs ${PLACES.join(', ')} or the index of an entry`)
}

interface Replay {
  readonly storedThrough: number
  readonly position: string
  readonly dialect?: 'postgres' | 'sqlite' | undefined
  readonly sql?: string | undefined
}

interface Outcome {
  readonly node: string
  readonly from: number | null
  readonly problem: string
  readonly remedy: string
  readonly replay?: Replay | undefined
}

function outcomeText({ node, from, problem, remedy, replay }: Outcome, isAhead: boolean): string {
  if (from === null) return `has not resumed on ${node}: ${problem}\n${remedy}`.trimEnd()
  if (!isAhead) return `continues from entry ${from} on ${node}`
  return `was not moved back on ${node}: its store already has the events up to entry ${replay?.storedThrough ?? from - 1}`
}

/** Without a terminal, a seek that a remedy names works only with `--yes`. */
const forScripts = (text: string): string =>
  text.replaceAll(/hivemind role seek \S+ \S+ --to \w+( --node \S*[^\s.])?/g, '$& --yes')

/** It leaves out the COMMIT, so that pasting it alone repeats nothing. */
function replayAdvice(first: number, holders: readonly Outcome[]): string {
  const moves = holders.flatMap(({ node, replay }) => {
    const place = holders.length > 1 ? ` for ${node}` : ''
    if (replay?.sql === undefined)
      return `1. Begin a transaction in its store${place}, and set its position to ${replay?.position ?? `that of entry ${first - 1}`}.`
    const [begin, shell] =
      replay.dialect === 'sqlite'
        ? ['BEGIN IMMEDIATE;', ', with sqlite3 -bail']
        : ['BEGIN;', ", with the role's own account"]
    return [`1. Run this in its database${place}${shell}:`, '', begin, replay.sql, '']
  })
  return [
    `error: a store never receives an event twice. To replay the events from entry ${first}:`,
    ...moves,
    `2. In the same transaction, undo all work for the events from entry ${first} until now, and not only the wrong`,
    '   part. Whatever remains will be written a second time.',
    '3. Commit. The consumer then replays those events by itself, so do not seek again.',
    'A replay appends no follow-ups, not even for events that were skipped. To correct one, append a new event.'
  ].join('\n')
}

export const roleSeek = defineCommand({
  name: 'role seek',
  about: 'Move a consumer of a role to another position in the log.',
  details:
    '"next" skips the entry that blocks the consumer, or moves from a lost history to the beginning of the new one. ' +
    '"oldest" is the oldest kept event, "end" skips all events so far, and an index is the first entry to deliver. ' +
    `"stored" continues from the position in the role's store. After a restore or a recovery, any of them lets the ` +
    'consumer take over that store. A consumer with a store never gets an event twice. If you move it back, the ' +
    'command prints the SQL for a replay instead, and exits with 6. It exits with 10 if a holder has not resumed. ' +
    'This requires admin permission. For any place except "stored", the command says which events it repeats or ' +
    'skips, and needs confirmation.',
  examples: [
    'hivemind role seek ledger orders --to next --reason "the order was a test"',
    'hivemind role seek ledger orders --to stored',
    'hivemind role seek cache purges --to 5120 --node b --yes'
  ],
  operands: [
    { name: 'ROLE', about: 'Name of an enabled role.' },
    { name: 'CONSUMER', about: 'One of its consumers.' }
  ],
  options: {
    to: { kind: 'text', value: 'PLACE', about: 'Where to continue: next, oldest, end, stored, or an index.' },
    node: {
      kind: 'text',
      value: 'NODE',
      about: 'For a role that runs on every node: move only this holder. The default is all holders.'
    },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = '', consumer = ''], options: { to: place, node, reason, yes } }, context) {
    const to = readPlace(place)
    const client = await context.client()
    if (to !== 'stored') {
      const effects = await effectsOfSeeking(client, name, { consumer, to, node })
      await announce(context, warningOf('confirmed-effect', effects), { yes: true })
      await confirm(context, yes, consumer, `make ${consumer} of ${name} ${generalEffect(to)}`)
    }
    const reply = await client.call('role-seek', {
      params: { name },
      body: { consumer, to, node, ...reasonOf(reason) }
    })
    const { from: wanted, nodes } = reply.item
    const isReplay = to === 'oldest' || typeof to === 'number'
    const ahead = nodes.filter(({ from }) => isReplay && from !== null && from > (wanted ?? Infinity))
    const lines = nodes
      .map(holder => `${consumer} ${outcomeText(holder, ahead.includes(holder))}`)
      .map(line => (canAsk(context) ? line : forScripts(line)))
    for (const { node: holder, followedUpThrough: through } of nodes) {
      if (through === undefined) continue
      context.progress.warn(
        warningOf(
          'confirmed-effect',
          `on ${holder}, events up to entry ${through} get no follow-up events, even if they were skipped before`
        )
      )
    }
    if (ahead.length === 0 && nodes.every(({ from }) => from !== null)) {
      showWritten(context, reply, lines.join('\n') || `${consumer} will continue when a node holds ${name}`)
      return EXIT.ok
    }
    // The index of the move is left out, because it would read as a success.
    context.output.show(resultOf(reply, () => lines.join('\n')))
    if (ahead.length === 0) return EXIT.partial
    context.progress.print(replayAdvice(wanted ?? 1, ahead))
    return EXIT.conflict
  }
})
