/**
 * Events about nodes. A consumer may read an entry when the state has long forgotten its node, so the leader writes the
 * ID, name, addresses and tags into the entry. It begins with that once all members run 0.1.7, so that every leader
 * does.
 *
 * Pure.
 */
import { isOlder, type NodeEventType, type NodeId } from '@hivemind/base'
import type { Draft, EntryBodies } from '../entries/envelope.ts'
import type { NodeEvent, WithNodeEvents } from '../entries/events.ts'
import { nodeEvents } from '../events/shape.ts'
import type { Control, Member } from '../state.ts'
import { replacedMember, tagsOfNewcomer } from './replacement.ts'

type Content = Pick<Draft, 'type' | 'body'>

const SINCE = '0.1.7'
const DETAILS_SINCE = '0.1.9'
/** A recovery may drop thousands of nodes in one entry. Beyond this size, its events have only IDs and names. */
const EVENTS_CHARACTERS_MAX = 256 * 1024
const NONE: readonly NodeEvent[] = []

/** The event that a consumer should list in place of a type of entry. */
export const NODE_EVENT_BY_ENTRY: ReadonlyMap<string, NodeEventType> = new Map([
  ['join-approved', 'node:joined'],
  ['member-failed', 'node:failed'],
  ['member-returned', 'node:returned'],
  ['member-left', 'node:left'],
  ['member-removed', 'node:left']
])

const concernsNodes = (type: string): boolean => NODE_EVENT_BY_ENTRY.has(type) || type === 'cluster-recovered'

/**
 * Leader: a well-formed entry with its events, in place of any that its proposer has put there.
 *
 * @param previous - the entry before it in the same append, which may be the request that it approves
 */
export function withNodeEvents<Entry extends Content>(control: Control, entry: Entry, previous?: Content): Entry {
  if (!concernsNodes(entry.type)) return entry
  const { nodes: _claimed, ...body } = entry.body as WithNodeEvents
  // Once a role depends on these events, a member must not end them by claiming an earlier release.
  const isMixed =
    !control.releases.has(SINCE) && [...control.members.values()].some(({ version }) => isOlder(version, SINCE))
  return { ...entry, body: isMixed ? body : { ...body, nodes: withinLimit(eventsOf(control, entry, previous)) } }
}

const withinLimit = (events: readonly NodeEvent[]): readonly NodeEvent[] =>
  JSON.stringify(events).length <= EVENTS_CHARACTERS_MAX ? events : events.map(withoutDetails)

const withoutDetails = ({ type, id, name }: NodeEvent): NodeEvent => ({ type, id, name })

function eventsOf(control: Control, { type, body }: Content, previous?: Content): readonly NodeEvent[] {
  if (type === 'cluster-recovered') {
    const { lost, survivor } = body as EntryBodies['cluster-recovered']
    const left = lost.flatMap(id => aboutMember(control, 'node:left', id))
    return control.members.has(survivor.id) ? left : [...left, joined(survivor)]
  }
  if (type !== 'join-approved')
    return aboutMember(control, NODE_EVENT_BY_ENTRY.get(type), (body as EntryBodies['member-left']).member)
  const { request: id, by } = body as EntryBodies['join-approved']
  const request =
    control.requests.get(id) ??
    (previous?.type === 'join-requested' ? (previous.body as EntryBodies['join-requested']) : undefined)
  if (request === undefined) return NONE
  const replaced = replacedMember(control, request)
  const ofToken = by === 'token' ? control.tokens.get(request.token?.id ?? '')?.tags : undefined
  const tags = tagsOfNewcomer(control, ofToken, replaced) ?? {}
  return [...aboutMember(control, 'node:left', replaced), joined({ ...request.claim, tags })]
}

type Node = Pick<Member, 'id' | 'name' | 'addresses' | 'tags'>

const eventAbout = (type: NodeEventType, { id, name, addresses, tags = {} }: Node): NodeEvent => ({
  type,
  id,
  name,
  addresses,
  tags
})

const joined = (node: Node): NodeEvent => eventAbout('node:joined', node)

function aboutMember({ members }: Control, type?: NodeEventType, id?: NodeId): readonly NodeEvent[] {
  const member = id === undefined ? undefined : members.get(id)
  return member === undefined || type === undefined ? NONE : [eventAbout(type, member)]
}

/** The events in an entry that has taken effect. */
export function nodeEventsIn({ type, body }: Content): readonly NodeEvent[] {
  if (type === 'cluster-created') {
    const { founder } = body as EntryBodies['cluster-created']
    if (isOlder(founder.version, SINCE)) return NONE
    return [isOlder(founder.version, DETAILS_SINCE) ? withoutDetails(joined(founder)) : joined(founder)]
  }
  if (!concernsNodes(type)) return NONE
  const { nodes = NONE, member } = Object(body) as WithNodeEvents & { readonly member?: NodeId }
  if (!nodeEvents.holds(nodes)) return NONE
  // An earlier leader has stored whatever a leaving node proposed.
  return type === 'member-left' ? nodes.filter(one => one.id === member && one.type === 'node:left').slice(0, 1) : nodes
}
