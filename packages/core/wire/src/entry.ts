/**
 * Log entries from the network and from disk. An entry that changes the Raft configuration contains the new one, which
 * applies as soon as the entry is in the log. Source: Raft thesis 4.1.
 */
import {
  HivemindError,
  type Index,
  LIMITS,
  type NodeId,
  type Term,
  index as toIndex,
  term as toTerm
} from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import type { Configuration, Entry } from '@hivemind/raft'
import { readEnvelope } from './envelope.ts'
import { errorOf, outOfRange, tooLarge } from './errors.ts'
import { boundedBytes, count, enumField, learners, node, voters } from './fields.ts'
import type { hivemind } from './generated/messages.js'

/** In the order of their numbers in proto/raft.proto and in the hash chain. */
export const KINDS = ['noop', 'command', 'configuration'] as const
export type EntryKind = (typeof KINDS)[number]

/**
 * Create an entry from its fields.
 *
 * @param payload - kept, not copied
 * @throws {HivemindError} HIVE_WIRE_CONFIGURATION when `kind` is `configuration` and the payload names no voters;
 *   HIVE_WIRE_TOO_LARGE, HIVE_WIRE_RANGE
 */
export function entryOf(index: Index, term: Term, kind: EntryKind, payload: Uint8Array): Entry {
  boundedBytes(payload, 'entry payload', LIMITS.entryBytesMax)
  if (kind === 'noop' && payload.length > 0) throw outOfRange('bytes of a no-op', payload.length, '0')
  if (kind !== 'configuration') return { index, term, kind, payload }
  const found = readEnvelope(payload)
  if ('error' in found) throw unreadable(index, found.error.message)
  const configuration = configurationOf(found.envelope)
  if (configuration === null) throw unreadable(index, `its ${JSON.stringify(found.envelope.type)} names no voters`)
  return { index, term, kind, payload, configuration }
}

const unreadable = (index: Index, why: string): HivemindError =>
  new HivemindError(errorOf('HIVE_WIRE_CONFIGURATION', `entry ${index} changes the voters, but ${why}`))

/**
 * The Raft configuration in an envelope: the voters that it names, or the first node of a new cluster.
 *
 * @returns sorted ids; null when the envelope has another type or an invalid body
 */
export function configurationOf(envelope: Envelope): Configuration | null {
  const { type, body } = envelope
  if (!isRecord(body)) return null
  if (type === 'voters-changed') return orNull(() => configuration(body['voters'], body['learners'], body['outgoing']))
  if (type === 'cluster-created' && isRecord(body['founder'])) {
    const { id } = body['founder'] as { readonly id?: unknown }
    return orNull(() => configuration([id], [], undefined))
  }
  return null
}

/** `outgoing` is set in a joint configuration (thesis 4.3). An outgoing voter may also be a voter or learner. */
function configuration(votersFound: unknown, learnersFound: unknown, outgoingFound: unknown): Configuration {
  const found = {
    voters: voters(ids(votersFound), 'voters').sort(),
    learners: learners(ids(learnersFound), 'learners').sort()
  }
  const all = [...found.voters, ...found.learners]
  if (found.voters.length === 0) throw outOfRange('number of voters', 0, 'at least 1')
  if (new Set(all).size < all.length) throw outOfRange('a configuration', all, 'each id once')
  if (outgoingFound === undefined) return found
  const outgoing = voters(ids(outgoingFound), 'outgoing voters').sort()
  if (outgoing.length === 0) throw outOfRange('number of outgoing voters', 0, 'at least 1')
  if (new Set(outgoing).size < outgoing.length) throw outOfRange('outgoing voters', outgoing, 'each id once')
  return { ...found, outgoing }
}

function ids(value: unknown): readonly NodeId[] {
  if (!Array.isArray(value)) throw outOfRange('ids', value, 'a list')
  return value.map(one => node(typeof one === 'string' ? one : null, 'id'))
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function orNull<Result>(read: () => Result): Result | null {
  try {
    return read()
  } catch (error) {
    if (error instanceof HivemindError) return null
    throw error
  }
}

/** An entry without its decoded configuration. */
export type EntryFields = Omit<Entry, 'configuration'>

/** The index is not sent: it follows from the position. */
export const fromEntry = ({ term, kind, payload }: EntryFields): hivemind.LogEntry.$Properties => ({
  term,
  kind: KINDS.indexOf(kind),
  payload
})

/** Decode consecutive entries, and check their number, size and order of terms. @param first - the first index */
export function toEntryFields(
  raws: readonly hivemind.LogEntry.$Properties[] | null | undefined,
  first: number,
  termBefore: number
): EntryFields[] {
  const found = raws ?? []
  if (found.length > LIMITS.appendEntriesMax) throw tooLarge('entries', found.length, LIMITS.appendEntriesMax)
  let last = termBefore
  return found.map((raw, offset) => {
    const index = toIndex(count(first + offset, 'entry index', undefined, 1))
    // Terms never decrease in a log (Raft 5.3).
    last = count(raw.term, `term of entry ${index}`, undefined, last)
    const payload = boundedBytes(raw.payload, `payload of entry ${index}`, LIMITS.entryBytesMax)
    return { index, term: toTerm(last), kind: enumField(raw.kind, `kind of entry ${index}`, KINDS), payload }
  })
}
