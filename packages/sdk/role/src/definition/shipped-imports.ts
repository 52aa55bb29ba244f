/** The kinds and event types of shipped roles that the definition of a role names. */
import { HivemindError } from '@hivemind/base'
import type { EventType } from '../kinds/event-type.ts'
import type { Kind } from '../kinds/kind.ts'
import { shipperOf } from '../kinds/shipped.ts'
import { manifestError } from '../manifest/manifest.ts'
import type { KindParts } from './kinds.ts'

interface Parts extends KindParts {
  readonly name: string
  readonly events?: readonly EventType[] | undefined
}

/**
 * Call it with the parts of a valid manifest.
 *
 * @param types - all event types that the role names
 * @throws {HivemindError} HIVE_ROLE_MANIFEST if the role declares one as its own
 */
export function shippedImports(
  { name, kinds = [], events = [], watches, proposes }: Parts,
  types: ReadonlyMap<string, EventType>
): { readonly kinds: readonly string[]; readonly events: readonly string[] } {
  const isImported = (one: unknown): boolean => (shipperOf(one) ?? name) !== name
  const refuse = (what: string, one: unknown, where: string): never => {
    throw new HivemindError(manifestError(`${what} belongs to the ${shipperOf(one)} role; list it only in ${where}`))
  }
  for (const kind of Object.values(kinds).filter(isImported))
    refuse(`kinds: ${kind.name}`, kind, '"watches" or "proposes"')
  for (const event of events.filter(isImported)) refuse(`events: ${event.type}`, event, 'a consumer')
  const named = [...(watches?.resources ?? []), ...(proposes?.resources ?? [])].filter(isImported) as Kind[]
  return {
    kinds: [...new Set(named.map(kind => kind.name))],
    events: [...types.values()].filter(isImported).map(({ type }) => type)
  }
}
