/** The types of events that an access token with the permission `producer` names. Pure. */
import { NAMES } from '../input/name.ts'

const TYPES_MAX = 32

function typeFlaw(type: unknown): string | null {
  if (typeof type === 'string' && NAMES.event.pattern.test(type)) return null
  const found = JSON.stringify(type)?.slice(0, 140).toWellFormed()
  if (typeof type === 'string' && type.startsWith('node:')) return `${found} is a type that only the cluster appends`
  return `${found} is no event type; expected ${NAMES.event.expected}`
}

/** @returns why a value is no list of types for a producer; null if it is one */
export function eventTypesFlaw(types: unknown): string | null {
  if (!Array.isArray(types) || types.length === 0 || types.length > TYPES_MAX)
    return `expected 1 to ${TYPES_MAX} event types`
  return types.map(typeFlaw).find(flaw => flaw !== null) ?? null
}

/** @returns null if it is no such list */
export const readEventTypes = (types: unknown): readonly string[] | null =>
  eventTypesFlaw(types) === null ? (types as readonly string[]) : null
