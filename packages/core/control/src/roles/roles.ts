/**
 * Roles: which ones are enabled, on which members, and which members hold them (leader election for roles).
 *
 * Pure. The entry that enables a role has the part of its manifest that others need, so nobody needs the role's code to
 * understand the log. A holder's fence, its fencing token, is the index of the entry that assigned the role to it.
 * Every write of a role names the fence, and one with an old fence is refused.
 *
 * Invariants: (1) a role has at most `holders` grants, and none when all members hold it; (2) a grant is only for a
 * member that the role may run on; (3) later grants have higher fences.
 */
import { type ErrorDetails, type Index, LIMITS, type NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { ConsumerSpec } from '../entries/consumers.ts'
import type { EntryBodies, EnvelopeOf, KnownEnvelope, RoleSpec, RoleWritableType } from '../entries/envelope.ts'
import type { RoleEvents } from '../entries/events.ts'
import type { ProcessTemplate } from '../entries/processes.ts'
import { OPTIONAL_LEVELS } from '../entries/protections.ts'
import { errorOf } from '../errors.ts'
import { checkRoleEvents, type EventTypeTables } from '../events/declarations.ts'
import { checkNumbering, retirementOfFollowUp } from '../events/high-water-marks.ts'
import { type Control, type Grant, isUnreachable, type Role, type RoleUpdate } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { putRole } from './consumers.ts'
import { endGrant } from './grants.ts'
import { checkRoleKinds, defineRoleKinds, type KindTables } from './kinds.ts'
import { fenceOf, grantKey, runsOn, worksOn, writingFenceOf } from './placement.ts'
import { copySource, previousVersion } from './source.ts'
import { declareAndTakeOver, rolesReplacedBy } from './takeover.ts'

type HolderTables = Pick<Control, 'roles' | 'grants' | 'members' | 'failures'>

/** The grants of a role, the oldest first. */
export const grantsOf = ({ grants }: Pick<Control, 'grants'>, role: string): readonly Grant[] =>
  [...grants.values()].filter(grant => grant.role === role)

/** The version of a role that a member should run now; differs between members during a rolling update. */
export function roleAt(role: Role, member: NodeId): Role {
  const { update } = role
  if (update === undefined || (update.turn !== member && !update.done.includes(member))) return role
  return updatedRole(role, update)
}

/** A role in the version to which it is being updated. */
export function updatedRole(role: Role, { to, revision }: RoleUpdate): Role {
  const { update: _update, consumes: _consumes, events: _events, sdk: _sdk, prepares: _prepares, ...rest } = role
  return { ...rest, ...to, revision }
}

/** The holders of a role that are reachable. */
export function holdersOf(control: HolderTables, role: Role): readonly NodeId[] {
  const all =
    role.holders > 0
      ? grantsOf(control, role.id).map(({ member }) => member)
      : [...control.members.keys()].filter(member => worksOn(control, role, member))
  return all.filter(member => !isUnreachable(control, member))
}

/** Whether two holders at once would be a fault: not if all nodes hold the role, or it works without a quorum. */
export const needsLease = ({ holders, degraded }: Role): boolean => holders > 0 && degraded === 'stop'

/**
 * The reachable holders that can run a role.
 *
 * @param cutOff - members that do not reach the leader, and so cannot renew a lease
 */
export const workingHolders = (control: HolderTables, role: Role, cutOff: readonly NodeId[]): readonly NodeId[] =>
  holdersOf(control, role).filter(id => !needsLease(role) || !cutOff.includes(id))

/** Capabilities that a role requires and no reachable holder provides. */
export function missingCapabilities(control: HolderTables, { requires }: Role): readonly string[] {
  const performed = new Set(
    [...control.roles.values()]
      .filter(other => holdersOf(control, other).length > 0)
      .flatMap(({ performs }) => performs)
  )
  return requires.filter(capability => !performed.has(capability))
}

/** A capability that a role needs to start, and no other member provides. */
export interface MissingCapability {
  readonly role: string
  readonly capability: string
}

/**
 * Missing capabilities that the roles of a member need to start there (`bootstrapRequires`), for the roles that it
 * holds and those that it could be given.
 *
 * @param isReached - whether the caller can reach a member; it must be reachable by the log as well
 */
export function missingForBootstrap(
  control: HolderTables,
  member: NodeId,
  isReached: (id: NodeId) => boolean
): readonly MissingCapability[] {
  const needy = [...control.roles.values()].filter(
    role => role.bootstrapRequires.length > 0 && mayHold(control, role, member)
  )
  if (needy.length === 0) return []
  const others = (role: Role): boolean => holdersOf(control, role).some(id => id !== member && isReached(id))
  const performed = new Set([...control.roles.values()].filter(others).flatMap(({ performs }) => performs))
  return needy.flatMap(({ id: role, bootstrapRequires }) =>
    bootstrapRequires.filter(capability => !performed.has(capability)).map(capability => ({ role, capability }))
  )
}

const mayHold = (control: HolderTables, role: Role, member: NodeId): boolean =>
  fenceOf(control, role.id, member) !== null ||
  (runsOn(control, role, member) && (role.holders === 0 || grantsOf(control, role.id).length < role.holders))

/** Consumers have no partitions, so only one node at a time may follow a position. */
function checkConsumerHolders(role: string, { consumes, holders, degraded }: RoleSpec): ErrorDetails | null {
  if (consumes === undefined || holders === 0 || (holders === 1 && degraded === 'stop')) return null
  const expected = 'one holder that stops without a quorum, or every node'
  return errorOf('HIVE_FACT_MALFORMED', `role ${role} has consumers, so it needs ${expected}`)
}

const checkPreparingHolders = (role: string, { prepares, holders }: RoleSpec): ErrorDetails | null =>
  prepares && holders > 0 ? errorOf('HIVE_FACT_MALFORMED', `role ${role} prepares nodes, so it needs every node`) : null

/** Whether a version of a role fits what the cluster has. */
export const checkManifest = (
  control: KindTables & EventTypeTables,
  role: string,
  spec: RoleSpec
): ErrorDetails | null =>
  checkConsumerHolders(role, spec) ??
  checkPreparingHolders(role, spec) ??
  checkRoleKinds(control, role, spec.kinds) ??
  checkRoleEvents(control, role, spec)

export function checkRoleEnabled(
  control: KindTables & EventTypeTables,
  body: EntryBodies['role-enabled']
): ErrorDetails | null {
  const { role, from, members } = body
  const revision = control.roles.get(role)?.revision ?? 0
  if (revision !== from) {
    return errorOf('HIVE_ROLE_CHANGED', `role ${role} is at revision ${revision}, and the command is based on ${from}`)
  }
  const stranger = members.find(id => !control.members.has(id))
  if (stranger !== undefined) return errorOf('HIVE_MEMBER_UNKNOWN', `${stranger} is no member`)
  if (from > 0 || control.roles.size < LIMITS.rolesMax) return checkManifest(control, role, body)
  return errorOf('HIVE_ROLE_LIMIT', `the cluster has ${control.roles.size} roles, the maximum`)
}

export function applyRoleEnabled(
  control: Control,
  { body, at }: EnvelopeOf<'role-enabled'>,
  index: Index
): readonly Change[] {
  const { role: id, from, source, members, selector, user, drops = [], ...rest } = body
  const role: Role = {
    ...copySpec(rest),
    id,
    source: copySource(source),
    members: [...members],
    ...(selector === undefined ? {} : { selector }),
    ...(user === undefined ? {} : { user }),
    ...previousVersion(control.roles.get(id), source),
    revision: from + 1,
    changedIndex: index,
    changedAt: at,
    grantedIndex: control.roles.get(id)?.grantedIndex ?? index
  }
  drop(control, 'disabledRoles', id)
  putRole(control, id, role, { drops, replaces: rolesReplacedBy(control, id, role) })
  defineRoleKinds(control, id, role.kinds, index, at)
  declareAndTakeOver(control, id, role, index)
  const kept = role.holders
  for (const [place, grant] of grantsOf(control, id)
    .filter(({ member }) => runsOn(control, role, member))
    .entries()) {
    if (place >= kept) endGrant(control, grant)
  }
  for (const grant of grantsOf(control, id)) if (!runsOn(control, role, grant.member)) endGrant(control, grant)
  return [{ type: 'roles-changed' }]
}

/** Copy a spec without unknown fields: only what was checked is stored. */
export const copySpec = ({
  version,
  holders,
  performs,
  requires,
  bootstrapRequires,
  degraded,
  watches,
  publishes,
  feedKiB,
  observes,
  proposes,
  config,
  actions,
  processes,
  kinds,
  protects,
  consumes,
  events,
  sdk,
  prepares
}: RoleSpec): RoleSpec => ({
  version,
  holders,
  degraded,
  config,
  performs: [...performs],
  requires: [...requires],
  bootstrapRequires: [...bootstrapRequires],
  watches: {
    members: watches.members,
    resources: [...watches.resources],
    ...(watches.feeds === undefined ? {} : { feeds: [...watches.feeds] })
  },
  ...(publishes === undefined ? {} : { publishes: [...publishes] }),
  ...(feedKiB === undefined ? {} : { feedKiB: { ...feedKiB } }),
  ...(observes === undefined ? {} : { observes: [...observes] }),
  proposes: { events: [...proposes.events], resources: [...proposes.resources], keys: [...proposes.keys] },
  ...(actions === undefined
    ? {}
    : {
        actions: actions.map(({ name, about, repeatable, needs }) => ({
          name,
          about,
          repeatable,
          ...(needs && { needs })
        }))
      }),
  ...(processes === undefined ? {} : { processes: processes.map(copyTemplate) }),
  ...(kinds === undefined ? {} : { kinds: kinds.map(({ kind, schema }) => ({ kind, schema })) }),
  ...(consumes === undefined ? {} : { consumes: consumes.map(copyConsumer) }),
  ...(events === undefined ? {} : { events: copyEvents(events) }),
  ...(sdk === undefined ? {} : { sdk }),
  ...(prepares && { prepares }),
  ...(protects === undefined
    ? {}
    : {
        protects: {
          reserved: [...protects.reserved],
          privileged: [...protects.privileged],
          admin: [...protects.admin],
          ...Object.fromEntries(
            OPTIONAL_LEVELS.flatMap(level => (protects[level] ? [[level, [...protects[level]]]] : []))
          )
        }
      })
})

const copyConsumer = ({
  name,
  events,
  from,
  resumes,
  rechecks,
  startsEmpty,
  each,
  formerly
}: ConsumerSpec): ConsumerSpec => ({
  name,
  events: [...events],
  from,
  resumes,
  ...(rechecks && { rechecks }),
  ...(startsEmpty !== undefined && { startsEmpty }),
  ...(each && { each }),
  ...(formerly !== undefined && { formerly })
})

const copyEvents = ({ declares, imports }: RoleEvents): RoleEvents => ({
  declares: declares.map(({ type, schema, needs }) => ({ type, schema, ...(needs && { needs }) })),
  imports: [...imports]
})

const copyTemplate = ({
  name,
  about,
  multiplicity,
  opens,
  settings,
  managed,
  command,
  environment,
  endpoints,
  check,
  restarts,
  stop,
  user
}: ProcessTemplate): ProcessTemplate => ({
  name,
  about,
  multiplicity,
  opens: [...opens],
  settings: { ...settings },
  managed,
  command: [...command],
  environment: { ...environment },
  endpoints: endpoints.map(({ name: endpoint, port, most }) => ({ name: endpoint, port, most })),
  check:
    check.type === 'tcp'
      ? { type: check.type, endpoint: check.endpoint }
      : check.type === 'none'
        ? { type: check.type }
        : { type: check.type, path: check.path },
  restarts,
  stop: { signal: stop.signal, ms: stop.ms, kills: stop.kills },
  ...(user === undefined ? {} : { user })
})

export function checkRoleDisabled(control: Control, { role, from }: EntryBodies['role-disabled']): ErrorDetails | null {
  const revision = control.roles.get(role)?.revision
  if (revision === undefined) return errorOf('HIVE_ROLE_UNKNOWN', `no role "${role}" is enabled`)
  return revision === from
    ? null
    : errorOf('HIVE_ROLE_CHANGED', `role ${role} is at revision ${revision}, and the command is based on ${from}`)
}

export function applyRoleDisabled(control: Control, { body }: EnvelopeOf<'role-disabled'>): readonly Change[] {
  for (const grant of grantsOf(control, body.role)) endGrant(control, grant)
  const role = control.roles.get(body.role)
  putRole(control, body.role, undefined)
  if (role !== undefined && body.keeps === true) keepDisabledRole(control, role)
  return [{ type: 'roles-changed' }]
}

/** When the table is full, the role that was disabled first is forgotten. */
function keepDisabledRole(control: Control, { id, source, config, members, selector, user }: Role): void {
  const [oldest] = control.disabledRoles.keys()
  if (oldest !== undefined && control.disabledRoles.size >= LIMITS.rolesMax) drop(control, 'disabledRoles', oldest)
  const optional = { ...(selector !== undefined && { selector }), ...(user !== undefined && { user }) }
  put(control, 'disabledRoles', id, { id, source, config, members, ...optional })
}

/** A grant names the one before it, so of repeated grants, or of grants by two leaders, only one applies. */
export function checkRoleGranted(control: Control, body: EntryBodies['role-granted']): ErrorDetails | null {
  const { role: name, member, replaces, after } = body
  const role = control.roles.get(name)
  if (role === undefined) return errorOf('HIVE_ROLE_UNKNOWN', `no role "${name}" is enabled`)
  if (role.grantedIndex !== after) {
    return errorOf(
      'HIVE_ROLE_CHANGED',
      `the last grant of role ${name} is ${role.grantedIndex}, and this one follows ${after}`
    )
  }
  if (!control.members.has(member) || !runsOn(control, role, member) || fenceOf(control, name, member) !== null) {
    return errorOf('HIVE_ROLE_HOLDER', `${member} already holds role ${name}, or the role may not run there`)
  }
  const others = grantsOf(control, name).filter(grant => grant.member !== replaces).length
  if (others < role.holders) return null
  return errorOf('HIVE_ROLE_HOLDER', `role ${name} already has ${others} of ${role.holders} holders`)
}

export function applyRoleGranted(
  control: Control,
  { body, at }: EnvelopeOf<'role-granted'>,
  index: Index
): readonly Change[] {
  const { role: name, member, replaces } = body
  const role = control.roles.get(name)
  if (role === undefined) return []
  const replaced = control.grants.get(grantKey(name, replaces as NodeId))
  if (replaced !== undefined) endGrant(control, replaced)
  const id = grantKey(name, member)
  put(control, 'grants', id, { id, role: name, member, fence: index, at })
  put(control, 'roles', name, { ...role, grantedIndex: index })
  return [{ type: 'roles-changed' }]
}

/**
 * A member was removed: drop its grants, consumers and marks, and remove it from the members of roles. A role that was
 * limited to it alone keeps it, since an empty list would mean all members; so that role runs nowhere.
 */
export function releaseRoles(control: Control, member: NodeId): void {
  for (const one of [...control.consumers.values()]) if (one.member === member) drop(control, 'consumers', one.id)
  for (const mark of [...control.marks.values()]) if (mark.member === member) drop(control, 'marks', mark.id)
  for (const grant of [...control.grants.values()]) if (grant.member === member) drop(control, 'grants', grant.id)
  for (const role of [...control.roles.values()]) {
    if (!role.members.includes(member) || (role.members.length < 2 && role.selector === undefined)) continue
    put(control, 'roles', role.id, { ...role, members: role.members.filter(id => id !== member) })
  }
}

/** The version whose manifest counts for a write. A consumer that an update removes finishes under the old one. */
export const writingVersion = (control: Control, role: Role, wrote: EntryBodies['role-wrote']): Role =>
  role.update !== undefined && retirementOfFollowUp(control, wrote) !== undefined ? role : roleAt(role, wrote.member)

/** A role may write when the fence is valid and its manifest declares the write. */
export function checkRoleWrote(control: Control, body: EntryBodies['role-wrote']): ErrorDetails | null {
  const { role: name, member, fence, fact: entry } = body
  const role = control.roles.get(name)
  const valid = writingFenceOf(control, name, member)
  if (role === undefined || valid !== fence) {
    return errorOf(
      'HIVE_ROLE_FENCED',
      `${member} writes for role ${name} with fence ${fence}, expected ${valid ?? 'none'}`
    )
  }
  const running = writingVersion(control, role, body)
  const [what, wanted, allowed] = neededPermission(control, entry, running.proposes)
  if (allowed.includes('*') || allowed.includes(wanted)) return checkNumbering(control, body, running)
  return errorOf(
    'HIVE_ROLE_UNDECLARED',
    `role ${name} writes ${what} ${wanted}, and declares ${allowed.join(', ') || 'none'}`
  )
}

/** The inner entry that a role wrote. */
export const writtenEntry = (envelope: EnvelopeOf<'role-wrote'>): Extract<KnownEnvelope, { type: RoleWritableType }> =>
  ({ ...envelope, ...envelope.body.fact }) as Extract<KnownEnvelope, { type: RoleWritableType }>

/** @returns for the message what is written, its name in the manifest, and the names that the manifest allows */
function neededPermission(
  { resources }: Control,
  { type, body }: EntryBodies['role-wrote']['fact'],
  { events, resources: kinds, keys }: Role['proposes']
): readonly [string, string, readonly string[]] {
  switch (type) {
    case 'event-appended':
      return ['event', body.event, events]
    case 'key-claimed':
    case 'key-released':
      return ['a key of family', body.key.split('-')[0] ?? '', keys]
    case 'resource-created':
      return ['a resource of kind', body.kind, kinds]
    case 'resource-changed':
    case 'resource-removed':
      return ['a resource of kind', resources.get(body.id)?.kind ?? '', kinds]
  }
}
