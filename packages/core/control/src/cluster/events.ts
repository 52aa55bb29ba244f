/**
 * Events of clients: they are only stored in the log; the applied state just counts them.
 *
 * Pure.
 */
import { NAMES } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, Envelope } from '../entries/envelope.ts'
import type { Control } from '../state.ts'
import { countEvent } from '../state-hash.ts'

export const EVENT_NAME = NAMES.event.pattern

/** The event in an entry, written by a client or a role; null for other entries. */
export function eventIn({ type, body }: Pick<Envelope, 'type' | 'body'>): EntryBodies['event-appended'] | null {
  if (type === 'event-appended') return body as EntryBodies['event-appended']
  const written = type === 'role-wrote' ? (body as EntryBodies['role-wrote']).fact : null
  return written?.type === 'event-appended' ? written.body : null
}

export function applyEventAppended(control: Control): readonly Change[] {
  countEvent(control)
  return []
}
