/**
 * Rights to write: what a member that does not vote may put into the log by itself, so that a compromised node is one
 * lost node.
 *
 * Pure. The leader checks it with each proposal. An entry of the log was permitted when it was proposed, so applying it
 * checks nothing, and members of older releases agree.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import { isPrivileged, isProtected, kindIn, touchesAdminKind } from './access/protected-kinds.ts'
import { checkDeclaredEvent } from './cluster/event-checks.ts'
import type { Draft, EntryBodies, EntryType } from './entries/envelope.ts'
import { errorOf } from './errors.ts'
import { declaredBy } from './events/declarations.ts'
import { settingOf } from './settings.ts'
import type { Control, JoinRequest, Role } from './state.ts'

/** In which the SDK keeps when the schedules of roles ran. */
const LAST_RUN_KIND = 'role-schedule'

type Body<Type extends EntryType> = EntryBodies[Type]

/**
 * Whether the successor of a member gets a role that named it. One that manages machines or users needs an operator, a
 * token for that purpose, or a successor that votes.
 */
export function mayInherit(
  control: Pick<Control, 'tokens' | 'roles'>,
  role: Role,
  { claim, voter, token }: JoinRequest,
  by: 'token' | 'operator'
): boolean {
  const isForIt = token !== null && control.tokens.get(token.id)?.replaces === claim.name
  return by === 'operator' || voter || isForIt || !managesOthers(control, role)
}

/** Whether members that do not vote are limited to writes of their own. */
export const limitsMembers = (control: Pick<Control, 'settings' | 'epochs'>): boolean =>
  settingOf(control, 'members.write') === 'own'

/** Events with which a role lets nodes join, and removes them. */
const MEMBERSHIP_EVENTS: ReadonlySet<string> = new Set(['token-created', 'member-removed'])

/** Whether a role may write resources of some kinds, or let nodes join. */
const writesAny = ({ proposes: { resources, events } }: Role, isOne: (kind: string) => boolean): boolean =>
  resources.some(kind => kind === '*' || isOne(kind)) || events.some(event => MEMBERSHIP_EVENTS.has(event))

/** Root on a holder can append whatever the role declares. */
const ownsRestrictedEvents = (role: Role): boolean =>
  [role, role.update?.to].flatMap(declaredBy).some(({ needs }) => needs === 'operator' || needs === 'admin')

/** Whether a role manages others, as one that creates machines or admits users does. */
const managesOthers = (control: Pick<Control, 'roles'>, role: Role): boolean =>
  writesAny(role, kind => isPrivileged(control, kind)) || ownsRestrictedEvents(role)

/**
 * Whether a member may hold a role. One that lets nodes join only works on voters; one that manages machines or users
 * also on members that somebody chose for it.
 */
export function mayHold(
  control: Pick<Control, 'roles' | 'voters' | 'settings' | 'epochs'>,
  role: Role,
  member: NodeId
): boolean {
  const isLimited = limitsMembers(control) ? managesOthers(control, role) : ownsRestrictedEvents(role)
  if (!isLimited || control.voters.includes(member)) return true
  if (role.proposes.events.some(event => MEMBERSHIP_EVENTS.has(event))) return false
  return role.members.length > 0 || role.selector !== undefined
}

/**
 * @param entry - it is well-formed
 * @returns why a member may not write it; null when it may
 */
export function checkWriter(control: Control, writer: NodeId, entry: Draft): ErrorDetails | null {
  const isPermitted = control.voters.includes(writer) || !limitsMembers(control) || mayWrite(control, writer, entry)
  if (isPermitted) return checkDeclaredEvent(control, writer, entry)
  return denied(control, writer, `write an entry of type ${entry.type}`)
}

const denied = (control: Pick<Control, 'members'>, member: NodeId, wish: string): ErrorDetails =>
  errorOf('HIVE_WRITE_DENIED', `${control.members.get(member)?.name ?? member} does not vote, so it may not ${wish}`)

type Members = Pick<Control, 'members' | 'voters' | 'settings' | 'epochs'>

/** @returns why a member may not get something done that only voters decide; null when it may */
export const checkVoterOnly = (control: Members, member: NodeId, wish: string): ErrorDetails | null =>
  control.voters.includes(member) || !limitsMembers(control) ? null : denied(control, member, wish)

/** @returns why the role on another node does not change anything for a member; null when it may */
export function checkAsker(control: Members & Pick<Control, 'roles'>, asker: NodeId, id: string): ErrorDetails | null {
  const role = control.roles.get(id)
  return role === undefined || !(writesAny(role, kind => isProtected(control, kind)) || ownsRestrictedEvents(role))
    ? null
    : checkVoterOnly(control, asker, `have role ${id} change anything`)
}

/**
 * The same for a role on another node. One that observes machines runs them: it changes their disks and opens their
 * consoles without a write to the log that the leader could refuse.
 */
export function checkRemoteAsker(
  control: Members & Pick<Control, 'roles'>,
  asker: NodeId,
  id: string
): ErrorDetails | null {
  const runsMachines = control.roles.get(id)?.observes?.some(kind => isPrivileged(control, kind)) === true
  return runsMachines
    ? checkVoterOnly(control, asker, `have role ${id} of another node change anything`)
    : checkAsker(control, asker, id)
}

function mayWrite(control: Control, writer: NodeId, { type, body }: Draft): boolean {
  const fields = body as Readonly<Record<string, unknown>>
  switch (type) {
    case 'key-claimed':
    case 'key-released':
      return !isName(String(fields['key'])) && !touchesAdminKind(control, { type, body })
    case 'event-appended':
    case 'role-update-reported':
    case 'consumer-checkpointed':
    case 'consumer-succeeded':
    case 'task-begun':
    case 'task-reported':
      return true
    case 'resource-created':
    case 'resource-changed':
    case 'resource-removed':
      return mayKeep(control, { type, body })
    case 'role-wrote':
      return mayRoleWrite(control, writer, body as Body<'role-wrote'>)
    case 'member-left':
    case 'member-drained':
    case 'member-prepared':
    case 'member-leaving':
    case 'member-torn-down':
      return fields['member'] === writer
    default:
      return false
  }
}

/** Whether a key is the name of a resource. Whoever claims one as an explicit key takes the name from others. */
const isName = (key: string): boolean => key.startsWith('name-')

/** A member keeps resources of kinds that no role defines. */
function mayKeep(control: Control, entry: Pick<Draft, 'type' | 'body'>): boolean {
  const { keys = [] } = entry.body as { readonly keys?: readonly string[] }
  const kind = kindIn(control, entry)
  const isReserved = isProtected(control, kind) || kind === LAST_RUN_KIND || control.kinds.get(kind)?.role !== undefined
  return !isReserved && !keys.some(isName) && !touchesAdminKind(control, entry)
}

/** What a role declares, it may write; whether the member holds the role is checked with every entry. */
function mayRoleWrite(control: Control, writer: NodeId, { role: id, fact }: Body<'role-wrote'>): boolean {
  if (touchesAdminKind(control, fact) || touchesForeignSchedule(control, id, fact)) return false
  const role = control.roles.get(id)
  return role === undefined || !isPrivileged(control, kindIn(control, fact)) || mayHold(control, role, writer)
}

/** All roles with schedules declare the same kind. The name of each record begins with that of its role. */
function touchesForeignSchedule(control: Control, role: string, fact: Body<'role-wrote'>['fact']): boolean {
  if (kindIn(control, fact) !== LAST_RUN_KIND) return false
  const { id = '', name } = fact.body as Partial<Body<'resource-created'>>
  return [name, control.resources.get(id)?.name].some(one => one !== undefined && !one.startsWith(`${role}.`))
}
