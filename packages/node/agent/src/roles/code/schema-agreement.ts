/**
 * Decides about a role whose zod would refuse events that the cluster accepts. A new or changed declaration is refused.
 * What the cluster already has only gets a warning, so that its team can still update it and roll it back. Pure.
 */
import { HivemindError } from '@hivemind/base'
import {
  type Control,
  declaredBy,
  type Role,
  type RoleSpec,
  type Schema,
  textFields,
  wasDeclared,
  withFormatsOf
} from '@hivemind/control'
import { type Disagreement, roleErrorOf } from '@hivemind/role/protocol'

type Tables = Pick<Control, 'roles' | 'eventTypes' | 'consumers'>
type Version = Pick<RoleSpec, 'version' | 'events'> & { readonly name: string; readonly source: Role['source'] }

/**
 * @returns warnings, each of which completes "this ..."
 * @throws {HivemindError} HIVE_ROLE_MANIFEST
 */
export function reviewSchemas(control: Tables, next: Version, disagreements: readonly Disagreement[]): string[] {
  const refused = isRollback(control, next) ? undefined : disagreements.find(({ type }) => isNew(control, next, type))
  if (refused !== undefined) throw new HivemindError(roleErrorOf('HIVE_ROLE_MANIFEST', `events: ${refused.problem}`))
  return [
    ...disagreements.map(({ problem }) => `can stop a consumer at an event that the cluster accepts: ${problem}`),
    ...liftedText(control, next)
  ]
}

function isRollback({ roles }: Tables, { name, version, source }: Version): boolean {
  const previous = roles.get(name)?.previous
  return previous?.source.at === source.at && previous.version === version
}

/** Declarations and positions outlast a disabled role, so enabling it again brings nothing new. */
function isNew({ roles, eventTypes, consumers }: Tables, next: Version, type: string): boolean {
  const spec = declaredBy(next).find(one => one.type === type)
  if (spec !== undefined) return !wasDeclared(eventTypes.get(type), spec)
  const present = roles.get(next.name)
  if (present === undefined) return ![...consumers.values()].some(({ role }) => role === next.name)
  return !present.consumes?.some(({ events }) => events.includes(type))
}

/** `text()` holds only while the owner of a type declares it, so a rollback can end it unnoticed. */
function liftedText({ eventTypes }: Tables, next: Version): string[] {
  return declaredBy(next).flatMap(({ type, schema }) => {
    const inForce = eventTypes.get(type)?.schema
    if (inForce === undefined) return []
    const kept = textFields(withFormatsOf(inForce, schema as unknown as Schema), type)
    const lifted = textFields(inForce, type).filter(path => !kept.includes(path))
    if (lifted.length === 0) return []
    return (
      `allows new events to contain NUL characters and lone surrogates in ${lifted.join(', ')} again; to exclude ` +
      'them, use text()'
    )
  })
}
