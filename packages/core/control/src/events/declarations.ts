/**
 * Declared types of events. A role declares them with the entry that enables it or starts its update.
 *
 * Pure. Consumers may read an event long after it was appended, so a schema only ever gets wider: a new version must
 * accept what the earlier ones did, and a rollback leaves the wider schema in force. A declaration outlasts its role,
 * or anybody could append restricted events while the role is disabled. Another role can then take it over, as after
 * a rename, and the restriction stays in force without a gap.
 *
 * The `format` of a string is the exception. Like `needs`, it follows the latest declaration in both directions.
 */
import { type ErrorDetails, fingerprint, fingerprintText, type Index, isOlder, LIMITS } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, RoleSpec } from '../entries/envelope.ts'
import type { EventTypeSpec } from '../entries/events.ts'
import { errorOf } from '../errors.ts'
import { schemaProblem } from '../registry/schema.ts'
import { keepFields, narrowingOf, withFormatsOf } from '../registry/schema-versions.ts'
import { definition } from '../registry/shape.ts'
import type { Control, EventType, Schema } from '../state.ts'
import { drop, put } from '../state-hash.ts'

export type EventTypeTables = Pick<Control, 'eventTypes' | 'roles' | 'members'>
type Declaring = Pick<RoleSpec, 'events'>
type Removed = EntryBodies['event-type-removed']

const VERSIONS_MAX = 16
/** The first takeover is recorded as an addition (stored.ts), so that no older member can come back after it. */
export const TAKEOVER_SINCE = '0.1.8'

export const declaredBy = (spec: Declaring | undefined): readonly EventTypeSpec[] => spec?.events?.declares ?? []

const versionOf = ({ schema }: EventTypeSpec): string => fingerprintText(fingerprint(schema))

/** Whether a type has, or recently had, exactly this declared schema. */
export const wasDeclared = (type: EventType | undefined, spec: EventTypeSpec): boolean =>
  type?.versions.includes(versionOf(spec)) === true

/** The present declarations that a version of a role would take from other roles. */
export const typesTakenOver = (
  { eventTypes }: Pick<Control, 'eventTypes'>,
  role: string,
  spec: Declaring
): EventType[] =>
  declaredBy(spec)
    .flatMap(({ type }) => eventTypes.get(type) ?? [])
    .filter(before => before.role !== role)

export function checkRoleEvents(control: EventTypeTables, role: string, spec: Declaring): ErrorDetails | null {
  const declared = declaredBy(spec)
  const types = new Set(declared.map(({ type }) => type))
  if (types.size < declared.length) return errorOf('HIVE_FACT_MALFORMED', `role ${role} declares an event type twice`)
  const count = new Set([...control.eventTypes.keys(), ...types]).size
  if (count > LIMITS.eventTypesMax)
    return errorOf(
      'HIVE_EVENT_TYPE_LIMIT',
      `the cluster would have ${count} event types, at most ${LIMITS.eventTypesMax}`
    )
  return declared.map(one => checkDeclaration(control, role, one)).find(error => error !== null) ?? null
}

function checkDeclaration(control: EventTypeTables, role: string, spec: EventTypeSpec): ErrorDetails | null {
  const { type } = spec
  const problem = schemaProblem(spec.schema)
  if (problem !== null) return errorOf('HIVE_FACT_MALFORMED', `event type ${type} of role ${role}: ${problem}`)
  const before = control.eventTypes.get(type)
  if (before === undefined) return null
  if (before.role !== role) return checkTakeover(control, role, before, spec)
  const flaw = schemaFlaw(before, spec)
  if (flaw === null) return null
  return errorOf('HIVE_EVENT_TYPE_NARROWED', `the new schema of ${type} does not accept all earlier events: ${flaw}`)
}

/** Sessions store the code of a refusal, so every refusal has the code that release 0.1.7 gave it. */
function checkTakeover(
  control: EventTypeTables,
  role: string,
  before: EventType,
  spec: EventTypeSpec
): ErrorDetails | null {
  const found = `role ${role} declares ${spec.type}, which role ${before.role} has declared`
  const hasOlderMember = [...control.members.values()].some(({ version }) => isOlder(version, TAKEOVER_SINCE))
  if (control.roles.has(before.role) || hasOlderMember) return errorOf('HIVE_EVENT_TYPE_TAKEN', found)
  const needs = before.restriction?.needs
  if (needs !== spec.needs) {
    const restriction = needs === undefined ? 'without needs' : `with needs: '${needs}'`
    const hint = `To take the type over, declare it ${restriction}. A later update can change that.`
    return errorOf('HIVE_EVENT_TYPE_TAKEN', `${found} ${restriction}`, { hint })
  }
  const flaw = schemaFlaw(before, spec)
  if (flaw === null) return null
  const hint = 'To take the type over, accept all its earlier events. Otherwise declare a type with a new name.'
  return errorOf('HIVE_EVENT_TYPE_TAKEN', `${found} with another schema: ${flaw}`, { hint })
}

function schemaFlaw(before: EventType, spec: EventTypeSpec): string | null {
  const schema = schemaAfter(before, spec)
  return (
    narrowingOf(before.schema, schema, 'payload') ??
    schemaProblem(schema) ??
    (definition.holds(schema) ? null : 'it is too large together with the fields that it has dropped')
  )
}

function schemaAfter(before: EventType | undefined, spec: EventTypeSpec): Schema {
  const declared = spec.schema as unknown as Schema
  return before !== undefined && wasDeclared(before, spec)
    ? withFormatsOf(before.schema, declared)
    : keepFields(before?.schema, declared)
}

/** Store the declarations of a role. An entry that enables several roles may have some that conflict by then. */
export function declareRoleEvents(control: Control, role: string, declaring: Declaring, index: Index): void {
  if (checkRoleEvents(control, role, declaring) !== null) return
  for (const spec of declaredBy(declaring)) {
    const before = control.eventTypes.get(spec.type)
    const version = versionOf(spec)
    put(control, 'eventTypes', spec.type, {
      id: spec.type,
      role,
      schema: schemaAfter(before, spec),
      declaredIndex: before?.declaredIndex ?? index,
      versions: [...(before?.versions.filter(one => one !== version) ?? []), version].slice(-VERSIONS_MAX),
      ...restrictionAfter(before?.restriction, spec, index)
    })
  }
}

function restrictionAfter(
  before: EventType['restriction'],
  { needs }: EventTypeSpec,
  index: Index
): Pick<EventType, 'restriction'> {
  if (needs === undefined) return {}
  if (before?.needs === needs) return { restriction: before }
  if (before?.needs === 'admin' && needs === 'operator')
    return { restriction: { needs, sinceIndex: before.operatorsIndex ?? before.sinceIndex } }
  const isTightened = before?.needs === 'operator' && needs === 'admin'
  return { restriction: { needs, sinceIndex: index, ...(isTightened && { operatorsIndex: before.sinceIndex }) } }
}

export function checkEventTypeRemoved({ eventTypes, roles }: Control, { type }: Removed): ErrorDetails | null {
  const declared = eventTypes.get(type)
  if (declared === undefined) return errorOf('HIVE_EVENT_TYPE_UNKNOWN', `no role has declared the event type ${type}`)
  const role = roles.get(declared.role)
  const isInUse = [...declaredBy(role), ...declaredBy(role?.update?.to)].some(one => one.type === type)
  return isInUse ? errorOf('HIVE_EVENT_TYPE_IN_USE', `the enabled role ${declared.role} declares ${type}`) : null
}

export function applyEventTypeRemoved(control: Control, { type }: Removed): readonly Change[] {
  drop(control, 'eventTypes', type)
  return []
}
