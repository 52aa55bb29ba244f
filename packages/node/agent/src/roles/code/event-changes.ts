/**
 * What the next version or placement of a role changes about events. Each warning completes "this ...", and is given
 * only by the change that causes it. Pure.
 */

import { canonical, type EventAuthor, isAsStrict, isNodeEventType, type Loss, type Warning } from '@hivemind/base'
import {
  addedFields,
  type Control,
  declaredBy,
  type EventTypeSpec,
  isEntryType,
  NODE_EVENT_BY_ENTRY,
  narrowingOf,
  type Placement,
  type RoleSpec,
  runsOn,
  type Schema,
  typesTakenOver
} from '@hivemind/control'
import { consumersOf, producersOf } from '../../events/type-users.ts'
import { warningOf } from '../../warning-types.ts'
import { consumerWarnings, type NextRole } from './consumer-changes.ts'
import { isShippedEvent, shippedEventLosses, shippedEventWarnings } from './shipped-events.ts'

type Tables = Pick<Control, 'roles' | 'eventTypes' | 'consumers' | 'members' | 'voters'>
type Placed = RoleSpec & Placement

const NODES_SHOWN = 5

export function eventWarnings(control: Tables, next: NextRole): Warning[] {
  const present = control.roles.get(next.role)
  const known = entryTypeWarnings(present)
  return [
    ...entryTypeWarnings(next).filter(warning => !known.includes(warning)),
    ...warningOf('consumer-may-stop', undeclaredWarnings(control, present, next)),
    ...typesTakenOver(control, next.role, next).map(({ id, role }) =>
      warningOf('event-type-shared', `takes over the event type ${id} from the disabled role ${role}`)
    ),
    ...declaredBy(next).flatMap(spec => [
      ...warningOf('event-type-shared', affectedRoles(control, next, spec)),
      ...warningOf('consumer-may-stop', tightening(control, next, spec)),
      ...warningOf('root-acts-as-role', isGuarded(control, next, spec) ? [] : exposure(control, next, spec.type)),
      ...warningOf('consumer-may-stop', schemaRisks(control, next, spec))
    ]),
    ...warningOf('events-not-delivered', [...consumerWarnings(control, next), ...shippedEventWarnings(control, next)])
  ]
}

/** What the change opens of the restricted types, and the events that it takes from their consumers. */
export const eventLosses = (control: Tables, next: NextRole): Loss[] => [
  ...declaredBy(next).flatMap(spec =>
    [...loosening(control, spec), ...(isGuarded(control, next, spec) ? exposure(control, next, spec.type) : [])].map(
      (text): Loss => ({ kind: 'opens', name: `event-type/${spec.type}`, group: next.role, text })
    )
  ),
  ...shippedEventLosses(control, next)
]

/** Whether the role runs, and only people may append the type so far. Only then can more holders open the type. */
const isGuarded = (control: Tables, { role }: NextRole, { type }: EventTypeSpec): boolean =>
  control.roles.has(role) && excludesRoles(presentNeeds(control, type))

/** The types that a version uses and leaves to another role to declare. */
function foreignTypes(version: RoleSpec | undefined): string[] {
  const consumed = (version?.consumes ?? []).flatMap(({ events }) => events).filter(type => !isEntryType(type))
  const own = declaredBy(version).map(({ type }) => type)
  return [...new Set([...(version?.events?.imports ?? []), ...consumed])].filter(
    type => !own.includes(type) && !isNodeEventType(type) && !isShippedEvent(type)
  )
}

function undeclaredWarnings({ eventTypes }: Tables, present: RoleSpec | undefined, next: NextRole): string[] {
  const known = foreignTypes(present)
  return foreignTypes(next)
    .filter(type => !eventTypes.has(type) && !known.includes(type))
    .map(
      type =>
        `uses ${type}, which no role has declared yet, so an invalid payload would be accepted and stop its ` +
        'consumers; define the type with defineEvent and list it in the role\'s "events", or enable the role that ' +
        'declares it'
    )
}

/** Consumers get appended events, and never the cluster's own entries of the same name. */
export function entryTypeWarnings(version: RoleSpec | undefined): Warning[] {
  return (version?.consumes ?? []).flatMap(({ name, events }) =>
    events.filter(isEntryType).map(type => {
      const constant = NODE_EVENT_BY_ENTRY.get(type)?.replace(':', '_').toUpperCase()
      const advice =
        constant === undefined
          ? 'use "watches", or NODE_JOINED, NODE_FAILED, NODE_RETURNED and NODE_LEFT for nodes'
          : `use ${constant} from @hivemind/role`
      return warningOf(
        'events-not-delivered',
        `gives the consumer ${name} only appended events named ${type}, and none of the cluster's entries; ${advice}`
      )
    })
  )
}

const presentNeeds = ({ eventTypes }: Tables, type: string): EventAuthor | undefined =>
  eventTypes.get(type)?.restriction?.needs

const excludesRoles = (needs: EventAuthor | undefined): boolean => needs === 'operator' || needs === 'admin'

const authorsText = (needs: EventAuthor | undefined): string =>
  needs === undefined ? 'every node and operator' : `${needs}s`

function affectedRoles(control: Tables, { role }: NextRole, { type, schema, needs }: EventTypeSpec): string[] {
  const before = declaredBy(control.roles.get(role)).find(one => one.type === type) ?? control.eventTypes.get(type)
  if (canonical(before?.schema ?? null) === canonical(schema) && presentNeeds(control, type) === needs) return []
  const producers = producersOf(control, type).filter(name => name !== role)
  const users = [...new Set([...producers, ...consumersOf(control, type)])].filter(name => name !== role)
  if (users.length === 0) return []
  const refused = excludesRoles(needs) && producers.length > 0 ? `; ${producers.join(', ')} cannot append it` : ''
  return [
    `${before === undefined ? 'declares' : 'changes'} ${type}, which other roles use: ${users.join(', ')}${refused}`
  ]
}

function schemaRisks({ roles, eventTypes }: Tables, { role }: NextRole, spec: EventTypeSpec): string[] {
  const inForce = eventTypes.get(spec.type)?.schema
  const before = declaredBy(roles.get(role)).find(({ type }) => type === spec.type)?.schema ?? null
  if (inForce === undefined || canonical(before) === canonical(spec.schema)) return []
  const next = spec.schema as unknown as Schema
  const narrowing = narrowingOf(inForce, next, 'payload')
  if (narrowing !== null)
    return [`keeps the wider schema of ${spec.type}, so its consumers stop at events that use it: ${narrowing}`]
  const added = addedFields(inForce, next, 'payload')
  if (added.length === 0) return []
  return [
    `adds ${added.join(', ')} to ${spec.type}; if producers already send such a field with other values, choose ` +
      'another name, or those events will block consumers'
  ]
}

function loosening(control: Tables, { type, needs }: EventTypeSpec): string[] {
  const before = presentNeeds(control, type)
  if (isAsStrict(needs, before)) return []
  return [`lets ${authorsText(needs)} append ${type}, which was restricted to ${authorsText(before)}`]
}

function tightening(control: Tables, { role, consumes = [] }: NextRole, { type, needs }: EventTypeSpec): string[] {
  if (isAsStrict(presentNeeds(control, type), needs)) return []
  const hasPosition = (name: string): boolean =>
    [...control.consumers.values()].some(record => record.role === role && record.name === name)
  const readsEarlier = consumes.some(
    ({ name, events, from }) => events.includes(type) && (from === 'oldest' || hasPosition(name))
  )
  const readers = [...new Set([...consumersOf(control, type), ...(readsEarlier ? [role] : [])])]
  if (readers.length === 0) return []
  return [
    `restricts ${type} to ${authorsText(needs)}; if a consumer of ${readers.join(', ')} still has earlier events ` +
      'of that type to read, they will block it, because their authors were not checked'
  ]
}

/** The nodes without a vote on which root can act as the role, and so append a type that is meant for people. */
function exposedNodes(control: Tables, version: Placed | undefined, type: string): string[] {
  if (version === undefined || !excludesRoles(declaredBy(version).find(one => one.type === type)?.needs)) return []
  if (version.selector !== undefined) return [`every node with ${version.selector}`]
  if (version.members.length === 0) return version.holders === 0 ? ['every node'] : [] // Only voters are elected.
  return [...control.members.values()]
    .filter(({ id }) => runsOn(control, version, id) && !control.voters.includes(id))
    .map(({ name }) => name)
}

function exposure(control: Tables, next: NextRole, type: string): string[] {
  const before = exposedNodes(control, control.roles.get(next.role), type)
  const added = exposedNodes(control, next, type).filter(node => !before.includes(node))
  if (added.length === 0 || before.includes('every node')) return []
  const more = added.length > NODES_SHOWN ? ` and ${added.length - NODES_SHOWN} more` : ''
  return [
    `lets root on ${added.slice(0, NODES_SHOWN).join(', ')}${more} append the restricted type ${type} as role ` +
      `${next.role}; to prevent that, declare the type in a role that runs only on voters`
  ]
}
