/** The types from `defineEvent` in the definition of a role, and their form in the manifest. */
import { HivemindError, isNodeEventType } from '@hivemind/base'
import { type EventType, isEventType } from '../kinds/event-type.ts'
import { eventSchemaOf } from '../kinds/log-schema.ts'
import { type ManifestInput, manifestError } from '../manifest/manifest.ts'
import type { GivenConsumers } from './consumers.ts'

interface EventParts {
  readonly events?: readonly EventType[] | undefined
  readonly proposes?: { readonly events?: ReadonlyArray<EventType | string> | undefined } | undefined
  readonly consumes: GivenConsumers
}

/** All types that a role names, by their name. @throws {HivemindError} HIVE_ROLE_MANIFEST */
export function typedEvents({ events = [], proposes, consumes }: EventParts): ReadonlyMap<string, EventType> {
  if (!Array.isArray(events) || !events.every(isEventType))
    throw new HivemindError(manifestError('events: expected a list from defineEvent'))
  const written: readonly unknown[] = [proposes?.events, events].flat()
  const ofNodes = written.filter(isEventType).find(({ type }) => isNodeEventType(type))
  if (ofNodes !== undefined)
    throw new HivemindError(
      manifestError(`events: only the cluster appends ${ofNodes.type}; list it in a consumer instead`)
    )
  const read = Object.values(consumes).flatMap((consumer): unknown => consumer?.events)
  return new Map([...read, ...written].filter(isEventType).map(one => [one.type, one]))
}

/** A role may append the types that it declares. @throws {HivemindError} HIVE_ROLE_MANIFEST */
export function manifestEvents(
  named: ReadonlyMap<string, EventType>,
  declared: readonly EventType[],
  proposes: ManifestInput['proposes'] = {}
): Pick<ManifestInput, 'events' | 'proposes'> {
  const { events: listed = [] } = proposes
  if (named.size === 0 || !Array.isArray(listed)) return {}
  const declares = declared.map(one => ({
    type: one.type,
    schema: eventSchemaOf(one),
    ...(one.needs !== undefined && { needs: one.needs })
  }))
  const imports = [...named.keys()].filter(type => !isNodeEventType(type) && !declared.some(one => one.type === type))
  const appended = new Set([...listed, ...declared].map(one => (isEventType(one) ? one.type : one)))
  return { events: { declares, imports }, proposes: { ...proposes, events: [...appended] } }
}
