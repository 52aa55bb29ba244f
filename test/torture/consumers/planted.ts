/** Bugs in the product that the run must find, each with the fault that exposes it. */
import type { Trial } from '../mixed/planted.ts'
import type { ConsumerFault } from './faults.ts'

const runWith = (fault: ConsumerFault) => (): readonly string[] => [
  '--consumers',
  '--short',
  '--seed',
  '1',
  '--faults',
  fault
]

export const CONSUMER_BUGS: readonly Trial[] = [
  {
    id: 'agent-checkpoint-before-apply',
    bug: 'a checkpoint includes a batch that is still being applied',
    file: 'roles/consumers/delivery.ts',
    text: 'const outcome = await this.#store.applies(',
    becomes: 'this.#advance(batch)\n    const outcome = await this.#store.applies(',
    prepare: runWith('apply-killed'),
    finding: /^VIOLATION .* missed event /
  },
  {
    id: 'control-event-fence-ignored',
    bug: 'the log ignores the fence of an event',
    file: 'roles/roles.ts',
    text: 'valid !== fence) {',
    becomes: "(valid !== fence && entry.type !== 'event-appended')) {",
    prepare: runWith('entries-refused'),
    finding: /^VIOLATION .* of a deposed holder/
  },
  {
    id: 'role-consumer-fence-ignored',
    bug: 'all holders show a hand-written store the same fence',
    file: 'runner/consumers.ts',
    text: 'await context.confirm()',
    becomes:
      "if (!consumer.recheck) Object.defineProperty(context, 'fence', { value: 1 })\n    await context.confirm()",
    prepare: runWith('booking-late'),
    finding: /^VIOLATION .* ledger got event \d+ twice/
  },
  {
    id: 'control-high-water-mark-missing',
    bug: 'the log keeps no high-water mark for follow-ups',
    file: 'events/high-water-marks.ts',
    text: 'const turn = turnOf(once, mark)',
    becomes: "if ('consumer' in once) return null\n  const turn = turnOf(once, mark)",
    prepare: runWith('link-lost'),
    finding: /^VIOLATION .* repeated invoice /
  },
  {
    id: 'role-previous-position-unchecked',
    bug: 'a store commits without checking its previous position',
    file: 'consumers/store.ts',
    text: 'if (row.position !== previous)',
    becomes: "if (row.position === '')",
    prepare: runWith('database-rewound'),
    finding: /^VIOLATION .* missing charge /
  },
  {
    id: 'agent-replay-resets-position',
    bug: 'the advice for a replay resets the position, instead of moving it',
    file: 'roles/consumers/replay-sql.ts',
    text: 'literal(place.position)',
    becomes: "'NULL'",
    prepare: runWith('replayed'),
    finding: /^VIOLATION .* repeated charge /
  },
  {
    id: 'agent-unread-type-passed',
    bug: 'after a rollback, a consumer passes the events of a type that it no longer reads',
    file: 'roles/consumers/decisions.ts',
    text: 'if (unread === undefined) return batch',
    becomes:
      'if (types.length > 0 || !unread) return { ...batch, events: batch.events.filter(one => types.includes(one.type)) }',
    prepare: runWith('type-rolled-back'),
    finding: /^VIOLATION .* missing (charge|invoice) /
  },
  {
    id: 'role-missing-row-replays',
    bug: 'a store that has lost its row starts again',
    file: 'consumers/store.ts',
    text: 'if (hasApplied && (position === null ||',
    becomes: 'if (consumer.length < 0 && (position === null ||',
    prepare: runWith('positions-dropped'),
    finding: /^VIOLATION .* repeated charge /
  },
  {
    id: 'control-renamed-role-starts-anew',
    bug: 'the consumers of a renamed role succeed nobody',
    file: 'roles/successions.ts',
    text: 'const isPending = from.some(one => one.id !== id',
    becomes: 'const isPending = from.some(one => (one.id !== id && one.id.startsWith(record.role))',
    prepare: runWith('role-renamed'),
    finding: /^VIOLATION .* missing (charge|invoice) /
  },
  {
    id: 'control-renamed-consumer-starts-anew',
    bug: 'a renamed consumer does not continue where its predecessor was stuck',
    file: 'roles/successions.ts',
    text: 'succession: isPending ? { index, from } : undefined',
    becomes: 'succession: isPending && from.length < 0 ? { index, from } : undefined',
    prepare: runWith('stuck-renamed'),
    finding: /^VIOLATION .* missing (charge|invoice) /
  },
  {
    id: 'role-hidden-position-overlooked',
    bug: 'a store that no longer sees its table starts without a position',
    file: 'consumers/postgres-tables.ts',
    text: 'others.length === 0 ||',
    becomes: 'others.length >= 0 ||',
    prepare: runWith('access-revoked'),
    finding: /^VIOLATION .* repeated charge /
  }
]
