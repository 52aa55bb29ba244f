/**
 * The leader's checks for tokens with the permission `producer`, which may only append events of the types they name.
 *
 * Pure. There are no patterns, because a pattern would also grant restricted types that are declared later.
 */
import { type ErrorDetails, eventTypesFlaw } from '@hivemind/base'
import type { KnownEnvelope } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { SHIPPED_EVENT_OWNERS } from '../generated/shipped-protections.ts'
import type { Control } from '../state.ts'
import { kindIn } from './protected-kinds.ts'
import { eventsOfToken, readAccessToken, TOKEN_KIND } from './tokens.ts'

const isForRoles = ({ eventTypes }: Control, type: string): boolean =>
  SHIPPED_EVENT_OWNERS.has(type) || eventTypes.get(type)?.restriction?.needs === 'role'

/**
 * Check an entry that creates or changes a producer's token. Types that the token has already are not judged again:
 * its day of use must still be recorded after one of them was reserved for roles.
 */
export function checkProducerToken(control: Control, entry: KnownEnvelope): ErrorDetails | null {
  if (entry.type !== 'resource-created' && entry.type !== 'resource-changed') return null
  const { id, definition } = entry.body
  if (definition['permission'] !== 'producer' || kindIn(control, entry) !== TOKEN_KIND) return null
  const events = readAccessToken({ definition })?.events
  if (events === undefined) {
    const flaw = eventTypesFlaw(definition['events']) ?? 'expected a hash, expiresAt and an empty owner'
    return errorOf('HIVE_FACT_MALFORMED', `the token of a producer is not valid: ${flaw}`)
  }
  const before = control.resources.get(id)
  const kept = (before && readAccessToken(before)?.events) ?? []
  // Only a creation keeps older releases out of the cluster (stored.ts).
  if (before !== undefined && kept.length === 0)
    return errorOf('HIVE_FACT_MALFORMED', `the token ${before.name} cannot become a producer; create a new one`)
  const reserved = events.find(type => !kept.includes(type) && isForRoles(control, type))
  if (reserved === undefined) return null
  return errorOf('HIVE_EVENT_FORBIDDEN', `${reserved} may be appended only by a role, so no token can be given it`)
}

/** The node that has served the call may not know yet that the token was revoked or changed. */
export function checkProducer(control: Control, token: string, type: string): ErrorDetails | null {
  if (eventsOfToken(control, token).includes(type)) return null
  return errorOf('HIVE_EVENT_FORBIDDEN', `the token ${token.slice(0, 127)} was revoked, or may not append ${type}`)
}
