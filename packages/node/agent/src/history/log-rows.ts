/** Log entries as rows of the API. */

import type { LogRow as ApiRow } from '@hivemind/api'
import type { Epoch, Index, Term } from '@hivemind/base'
import { type Envelope, eventIn } from '@hivemind/control'
import { timeText } from '../os/time.ts'
import type { EntryOutcome } from './outcome-record.ts'

/** An applied entry as it is read from the log. */
export interface LogRow {
  readonly index: Index
  readonly term: Term
  readonly kind: 'noop' | 'command' | 'configuration'
  /** Epoch in force after the entry. */
  readonly epoch: Epoch
  /** Running SHA-256 chain over the log through this entry, 64 hexadecimal digits. */
  readonly hash: string
  /** Null for no-ops and undecodable payloads. */
  readonly envelope: Envelope | null
  /** Set if the payload of its event was left as text, so that it is null in the envelope. */
  readonly payloadJson?: string | undefined
  /** The stored size of the entry. */
  readonly bytes: number
}

/** An event of a client is shown under its own name with its own payload, every other entry as it is in the log. */
export function rowOf({ index, term, epoch, kind, hash, envelope }: Omit<LogRow, 'bytes'>): ApiRow {
  const place = { index, term, epoch }
  if (envelope === null) {
    const shown = kind === 'command' ? 'decision' : kind
    const type = typeOf({ kind, envelope })
    return { ...place, kind: shown, type, payload: null, hash, at: null, txid: null, actor: null, reason: '' }
  }
  const { at, txid, actor, cause, reason } = envelope
  const why = { ...(cause === '' ? {} : { cause }), reason }
  return { ...place, ...payloadOf(kind, envelope), hash, at: timeText(at), txid, actor, ...why }
}

/** The `type` of an entry's row. */
export function typeOf({ kind, envelope }: Pick<LogRow, 'kind' | 'envelope'>): string {
  if (kind === 'noop') return 'leader-elected'
  if (envelope === null) return 'undecodable'
  return (kind === 'command' ? eventIn(envelope)?.event : undefined) ?? envelope.type
}

/** A row that says so if its entry had no effect, or may have had none. */
export function rowWithOutcome(stored: LogRow, record: { outcomeOf(index: number): EntryOutcome | null }): ApiRow {
  const row = rowOf(stored)
  const outcome = record.outcomeOf(stored.index)
  return outcome === null ? row : { ...row, outcome }
}

function payloadOf(kind: LogRow['kind'], envelope: Envelope): Pick<ApiRow, 'kind' | 'type' | 'payload'> {
  const { body } = envelope
  const type = typeOf({ kind, envelope })
  if (kind === 'noop') return { kind, type, payload: null }
  if (kind === 'configuration') return { kind: 'configuration', type, payload: body }
  const found = eventIn(envelope)
  if (found !== null) return { kind: 'event', type, payload: found.payload }
  return {
    kind: 'decision',
    type,
    payload: type === 'token-created' || type === 'join-requested' ? withoutSecrets(body) : body
  }
}

/** The hash of a token's secret is enough to use the token, so readers of the log must not see it. */
function withoutSecrets(body: unknown): unknown {
  return JSON.parse(
    JSON.stringify(body, (key, value: unknown) => (key === 'secretHash' ? '(hidden)' : value))
  ) as unknown
}
