/** The types of events that an access token with the permission `producer` names. Pure. */
import { NAMES } from '../input/name.ts'
import type { EventAuthor } from './events.ts'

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

/** The resource of an access token. */
export interface TokenResource {
  readonly name: string
  readonly definition: Readonly<Record<string, unknown>>
}

/** The names of the unexpired producer tokens that name a type. They cannot append it while it `needs` a role. */
export const producerTokensOf = (
  { type, needs }: { readonly type: string; readonly needs?: EventAuthor | null },
  tokens: readonly TokenResource[],
  now: number
): string[] =>
  tokens
    .filter(({ definition }) => needs !== 'role' && definition['permission'] === 'producer')
    .filter(
      ({ definition }) => readEventTypes(definition['events'])?.includes(type) && now < Number(definition['expiresAt'])
    )
    .map(({ name }) => name)
    .sort()

/** Complete a text that says who else may append a type. */
export const withProducerTokens = (authors: string, names: readonly string[]): string =>
  names.length === 0 ? authors : `${authors}; the producer token${names.length === 1 ? '' : 's'} ${names.join(', ')}`
