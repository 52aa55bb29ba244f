/**
 * The leader's check of an event against the declaration of its type: first the author, then the payload.
 *
 * Pure. Only the node that serves a call knows the caller, so it states the permission in the draft, and the leader
 * believes voters. The decision is the leader's, because that node may not have the latest declaration yet.
 */
import type { ErrorDetails, EventAuthor, NodeId } from '@hivemind/base'
import { checkProducer } from '../access/producers.ts'
import type { Draft, EntryBodies } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { SHIPPED_EVENT_OWNERS } from '../generated/shipped-protections.ts'
import { mismatchIn, shown } from '../registry/schema.ts'
import { writingVersion } from '../roles/roles.ts'
import type { Control, EventType } from '../state.ts'
import { eventIn } from './events.ts'

type Content = Pick<Draft, 'type' | 'body'>

/** @param entry - it is well-formed. @returns null if the entry is no event, or may be appended */
export function checkDeclaredEvent(control: Control, writer: NodeId, entry: Content): ErrorDetails | null {
  const event = eventIn(entry)
  if (event === null) return null
  const error =
    checkShippedOwner(event.event, entry) ??
    (typeof event.producer === 'string' ? checkProducer(control, event.producer, event.event) : null)
  const declared = control.eventTypes.get(event.event)
  if (error !== null || declared === undefined) return error
  return checkAuthor(control, declared, writer, entry) ?? checkPayload(declared, event.payload)
}

/** The type of a shipped role is reserved also before it is declared, and even against roles that list it by name. */
function checkShippedOwner(event: string, { type, body }: Content): ErrorDetails | null {
  const owner = SHIPPED_EVENT_OWNERS.get(event)
  const role = type === 'role-wrote' ? (body as EntryBodies['role-wrote']).role : undefined
  if (owner === undefined || owner === role) return null
  const author = role === undefined ? 'a client' : `role ${role}`
  const message = `${event} may be appended only by the ${owner} role, and this event comes from ${author}`
  return errorOf('HIVE_EVENT_FORBIDDEN', message, { hint: 'Use another type for your own events.' })
}

function checkPayload({ id, schema }: EventType, payload: unknown): ErrorDetails | null {
  const wrong = mismatchIn(schema, payload, 'payload')
  if (wrong === null) return null
  if (wrong.isUnknown) {
    const hint = 'Leave the field out, or first add it to the type. A z.looseObject in a type accepts any field.'
    return errorOf('HIVE_EVENT_INVALID', `${wrong.field} is not a field of ${id}`, { hint })
  }
  return errorOf('HIVE_EVENT_INVALID', `${wrong.field} of ${id} is ${shown(wrong.found)}, expected ${wrong.expected}`)
}

function checkAuthor(
  control: Control,
  declared: EventType,
  writer: NodeId,
  { type, body }: Content
): ErrorDetails | null {
  const needs = declared.restriction?.needs
  if (needs === undefined) return null
  const found =
    type === 'role-wrote'
      ? unfitRole(control, declared, body as EntryBodies['role-wrote'])
      : unfitCaller(control, needs, writer, body as EntryBodies['event-appended'])
  if (found === null) return null
  const rule = needs === 'role' ? 'may be appended only by a role' : `needs the permission ${needs}`
  return errorOf('HIVE_EVENT_FORBIDDEN', `${declared.id} ${rule}, and ${found}`)
}

function unfitRole(control: Control, declared: EventType, wrote: EntryBodies['role-wrote']): string | null {
  const { roles, voters } = control
  const role = roles.get(wrote.role)
  if (role === undefined) return `role ${wrote.role} is not enabled`
  if (declared.restriction?.needs === 'role') {
    const isListed =
      role.id === declared.role || writingVersion(control, role, wrote).proposes.events.includes(declared.id)
    return isListed ? null : `role ${role.id} does not list it by name in proposes.events`
  }
  if (role.id !== declared.role) return `role ${role.id} is not its owner, ${declared.role}`
  // The holder may have been elected before the type was restricted, or while it still voted.
  const isChosen = role.holders === 0 || role.members.length > 0 || role.selector !== undefined
  return isChosen || voters.includes(wrote.member) ? null : `role ${role.id} is held by a node that does not vote`
}

function unfitCaller(
  { voters, members }: Control,
  needs: EventAuthor,
  writer: NodeId,
  { permission, producer }: EntryBodies['event-appended']
): string | null {
  const node = members.get(writer)?.name ?? writer
  if (needs === 'role') return 'this event comes from a client'
  if (!voters.includes(writer)) return `${node} does not vote, so its callers need a token`
  if (typeof producer === 'string') return null // An admin has given this type to its token.
  if (permission === undefined) return `${node} did not know that yet; try again`
  return permission === 'admin' || permission === needs ? null : `the caller has the permission ${shown(permission)}`
}
