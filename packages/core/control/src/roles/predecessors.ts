/**
 * Decides whose work each consumer continues when a role changes. The state machine records the result
 * (successions.ts), and the agent uses it beforehand to refuse a change that would leave events without a reader.
 *
 * Pure. A consumer takes its predecessors from the first of these that applies: its own history, `formerly`, its
 * namesake in a role that it replaces, and the consumers that give up a type which is new to it.
 */
import type { Index, NodeId } from '@hivemind/base'
import type { ConsumerSpec } from '../entries/consumers.ts'
import type { Consumer, Control, Predecessor, Role } from '../state.ts'

export const SUCCESSIONS_SINCE = '0.1.9'

export const recordsSuccessions = ({ releases }: Pick<Control, 'releases'>): boolean => releases.has(SUCCESSIONS_SINCE)

export type Owner = NodeId | ''
type Tables = Pick<Control, 'roles' | 'consumers'>

export const consumerId = (role: string, name: string, member: Owner = ''): string => `${role}/${name}/${member}`

/** The consumers that follow the records of a node, or the shared records of a role with one holder. */
export function runningAt(role: Role | undefined, member: Owner): readonly ConsumerSpec[] {
  if (role === undefined || (role.holders === 0) === (member === '')) return []
  return (hasUpdate(role, member) ? role.update?.to : role)?.consumes ?? []
}

/** Whether the rolling update of a role has reached a node, or the only holder. */
export const hasUpdate = ({ update }: Role, member: Owner): boolean =>
  update !== undefined && (member === '' ? update.turn !== '' : update.turn === member || update.done.includes(member))

/** The records that have positions, by their node. The shared record of a role for every node has none. */
export function sitesOf({ consumers }: Pick<Control, 'consumers'>): Map<Owner, Consumer[]> {
  const all = [...consumers.values()]
  const shared = new Set(all.filter(({ member }) => member !== '').map(({ role, name }) => consumerId(role, name)))
  return Map.groupBy(
    all.filter(({ id }) => !shared.has(id)),
    ({ member }) => member
  )
}

/** How a retirement names a successor. */
export const successorName = (of: Consumer, { role, name }: Consumer): string =>
  role === of.role ? name : `${role}/${name}`

/** Whether a consumer is enabled, and has yet to take over from that record. */
export const awaits = ({ succession, retirement }: Consumer, id: string): boolean =>
  retirement === undefined && succession?.from.some(one => one.id === id) === true

/** A successor has no position until it has taken over, unless it also keeps work of its own. */
export const hasOwnPlace = ({ id, succession }: Consumer): boolean =>
  succession?.from.some(one => one.id === id) ?? true

/** A change of a role, for one node or for its only holder. */
export interface SiteChange {
  /** The entry that makes it. */
  readonly index: Index
  readonly role: string
  readonly member: Owner
  /** The records of all roles there, from `sitesOf`. */
  readonly records: readonly Consumer[]
  readonly was: readonly ConsumerSpec[]
  readonly is: readonly ConsumerSpec[]
  /** The consumers that an admin lets give up the types that nobody takes over. */
  readonly drops: readonly string[]
  /** The disabled roles that it replaces, which includes itself if it was disabled. */
  readonly replaces: readonly string[]
  /** The last change of the role before this one. Later records belong to consumers that have not run yet. */
  readonly changedIndex: number
}

/** A consumer after the change. */
export interface Heir {
  readonly id: string
  readonly spec: ConsumerSpec
  readonly kind: 'kept' | 'returning' | 'new'
  /** It lists the consumer itself if that goes on from its own position. */
  from: readonly Predecessor[]
  owed: readonly string[]
}

export interface SuccessionPlan {
  readonly heirs: readonly Heir[]
  /** The consumers of other roles that wait for one of this role, with their predecessors from now on. */
  readonly foreign: ReadonlyArray<Pick<Heir, 'id' | 'spec' | 'from'>>
  /** The present consumers, with those of their types that nobody would take over. */
  readonly abandoned: ReadonlyArray<Pick<ConsumerSpec, 'name' | 'events'>>
}

const union = <Item>(...lists: ReadonlyArray<readonly Item[]>): Item[] => [...new Set(lists.flat())]
const without = (types: readonly string[], others: readonly string[]): string[] =>
  types.filter(type => !others.includes(type))
const among = (types: readonly string[], others: readonly string[]): string[] =>
  types.filter(type => others.includes(type))
const lists = ({ from }: Pick<Heir, 'from'>, id: string): boolean => from.some(one => one.id === id)

/** Each predecessor once, with all of its types. */
const merged = (all: readonly Predecessor[]): Predecessor[] =>
  [...Map.groupBy(all, ({ id }) => id).values()].map(same =>
    Object.assign({}, ...same, { events: union(...same.map(({ events }) => events)) })
  )

const pathOf = ({ role, name }: Pick<Consumer, 'role' | 'name'>): string => `${role}/${name}`

const retiredAt = ({ retirement, movedIndex }: Consumer): Index => retirement?.index ?? movedIndex

/** The consumers of a disabled role whose work is still to be done. */
export function leftBy(records: readonly Consumer[], role: string): Consumer[] {
  const own = records.filter(record => record.role === role)
  // Earlier releases do not record whether a removal was meant, so only the last consumers of the role count.
  const disabledAt = Math.max(0, ...own.map(({ retirement }) => retirement?.index ?? 0))
  return own.filter(({ retirement }) => {
    if (retirement === undefined) return disabledAt === 0
    const { successors, openTo, index } = retirement
    return successors.length === 0 && (openTo === undefined ? index === disabledAt : openTo !== '')
  })
}

/** A change, with what has been decided about it so far. */
interface Site {
  readonly control: Tables
  readonly change: SiteChange
  readonly heirs: Heir[]
  readonly foreign: Array<SuccessionPlan['foreign'][number]>
  readonly leaving: Consumer[]
  /** The consumers that stopped before this change, and that it may succeed without naming them. */
  readonly open: readonly Consumer[]
}

function siteOf(control: Tables, change: SiteChange): Site {
  const { role, records, was, is, replaces } = change
  const open = union(
    records.filter(({ retirement }) => retirement?.openTo === role && retirement.successors.length === 0),
    replaces.flatMap(former => leftBy(records, former))
  )
  const site: Site = { control, change, heirs: [], foreign: [], leaving: [], open }
  const removed = was.filter(({ name }) => !is.some(spec => spec.name === name))
  site.leaving.push(...removed.flatMap(({ name }) => ownRecord(site, name) ?? []))
  site.heirs.push(...is.map(spec => heirOf(site, spec)))
  for (const record of records) {
    const spec = record.role === role ? undefined : specOf(site, record)
    if (spec !== undefined && record.succession?.from.some(({ id }) => id.startsWith(`${role}/`)))
      site.foreign.push({ id: record.id, spec, from: endsBehind(site, record, []) })
  }
  return site
}

export function planSuccessions(control: Tables, change: SiteChange): SuccessionPlan {
  const site = siteOf(control, change)
  for (const heir of site.heirs) releaseParts(site, heir)
  for (const heir of site.heirs) follow(site, heir)
  for (const heir of site.heirs) queueUp(site, heir)
  for (const heir of site.heirs) claim(site, heir)
  // Work that is given up now goes first, then what has stopped last.
  const earlier = Map.groupBy(
    site.open.toSorted((one, other) => retiredAt(other) - retiredAt(one)),
    retiredAt
  )
  distribute(site, [...site.leaving.flatMap(record => endsOf(site, record)), ...site.heirs.flatMap(one => one.from)])
  for (const heir of site.heirs) takeBack(site, heir)
  for (const records of earlier.values())
    distribute(
      site,
      records.flatMap(record => openEndsOf(site, record))
    )
  const abandoned = site.change.was.flatMap(spec => abandonedBy(site, spec))
  assignDebts(site)
  for (const heir of site.heirs) {
    const taken = union(heir.spec.events, heir.owed)
    heir.from = heir.from.map(one => ({ ...one, events: among(one.events, taken), ...doubtOf(site, heir, one) }))
  }
  return { heirs: site.heirs, foreign: site.foreign, abandoned }
}

function ownRecord(site: Site, name: string): Consumer | undefined {
  return site.control.consumers.get(consumerId(site.change.role, name, site.change.member))
}

/** @param path - `role/name` */
function recordAt(site: Site, path: string | undefined): Consumer | undefined {
  return site.change.records.find(record => pathOf(record) === path)
}

/** Its declaration before the change; undefined if it did not run. */
function specOf(site: Site, { role, name, member }: Consumer): ConsumerSpec | undefined {
  const running = role === site.change.role ? site.change.was : runningAt(site.control.roles.get(role), member)
  return running.find(spec => spec.name === name)
}

function runsElsewhere(site: Site, id: string): boolean {
  const record = site.control.consumers.get(id)
  return record !== undefined && record.role !== site.change.role && specOf(site, record) !== undefined
}

/** Of a consumer that stopped before retirements were recorded, we assume the types of its namesake. */
function typesOf(site: Site, record: Consumer): string[] {
  const known = specOf(site, record) ?? record.retirement ?? site.change.is.find(({ name }) => name === record.name)
  return union(known?.events ?? [], record.owed ?? [])
}

function heirOf(site: Site, spec: ConsumerSpec): Heir {
  const { role, member, was, changedIndex } = site.change
  const id = consumerId(role, spec.name, member)
  const record = ownRecord(site, spec.name)
  const isKept = was.some(({ name }) => name === spec.name)
  const hasRun =
    record !== undefined && (record.retirement !== undefined || record.checkpoint.movedIndex <= changedIndex)
  const kind = isKept ? 'kept' : hasRun ? 'returning' : 'new'
  return { id, spec, kind, from: record === undefined || kind === 'new' ? [] : endsOf(site, record), owed: [] }
}

/** The consumers that have the position for the work of one: itself, or the ends of its chains. */
function endsOf(site: Site, record: Consumer, seen: readonly string[] = []): Predecessor[] {
  const itself = [{ id: record.id, events: typesOf(site, record) }]
  if (runsElsewhere(site, record.id)) return itself
  if (record.succession !== undefined) return endsBehind(site, record, seen)
  return endsAfter(site, record, seen) ?? itself
}

/** The ends of the chains that begin with its successors; null if it has none. */
function endsAfter(site: Site, record: Consumer, seen: readonly string[]): Predecessor[] | null {
  const ends = (record.retirement?.successors ?? []).flatMap(name => {
    const next = recordAt(site, name.includes('/') ? name : `${record.role}/${name}`)
    return next === undefined || seen.includes(next.id) ? [] : endsOf(site, next, [...seen, record.id])
  })
  return ends.length === 0 ? null : merged(ends)
}

/** The ends for a consumer that has not taken over yet. Its predecessors may have been succeeded in the meantime. */
function endsBehind(site: Site, heir: Consumer, seen: readonly string[]): Predecessor[] {
  const from = heir.succession?.from ?? []
  // The types that it has gained while waiting count with its own position, or else with the first one.
  const gained = without(
    typesOf(site, heir),
    from.flatMap(({ events }) => events)
  )
  const bearer = from.find(({ id }) => id === heir.id) ?? from[0]
  const ends = from.flatMap(one => {
    const predecessor = one === bearer ? { ...one, events: union(one.events, gained) } : one
    const record = site.control.consumers.get(one.id)
    if (record === undefined) return []
    if (record === heir) return endsAfter(site, heir, seen) ?? predecessor
    const successors = record.retirement?.successors ?? []
    const hasMovedOn =
      successors.length > 0
        ? !successors.includes(successorName(record, heir))
        : !hasOwnPlace(record) && !stays(site, record)
    return hasMovedOn && !seen.includes(record.id) ? endsOf(site, record, [...seen, heir.id]) : predecessor
  })
  return merged(ends)
}

function stays(site: Site, record: Consumer): boolean {
  const { role, is } = site.change
  return record.role === role && specOf(site, record) !== undefined && is.some(({ name }) => name === record.name)
}

/** A merge that has not happened yet is undone for each part that comes back, or whose types are no longer read. */
function releaseParts(site: Site, heir: Heir): void {
  if (heir.kind !== 'kept' || !lists(heir, heir.id)) return
  const isBack = (id: string): boolean => site.heirs.some(one => one.id === id && one.kind === 'returning')
  const isRead = (events: readonly string[]): boolean => among(events, heir.spec.events).length > 0
  heir.from = heir.from.filter(({ id, events }) => id === heir.id || (!isBack(id) && isRead(events)))
}

/** A new consumer follows the one that it names, or else its namesake. */
function follow(site: Site, heir: Heir): void {
  if (heir.kind !== 'new') return
  const { name, events, formerly } = heir.spec
  const named = recordAt(site, formerly)
  const namesakes = site.open.filter(one => one.name === name && among(typesOf(site, one), events).length > 0)
  heir.from = named === undefined ? merged(namesakes.flatMap(one => openEndsOf(site, one))) : endsOf(site, named)
  heir.from = heir.from.filter(({ id }) => id !== heir.id)
}

/** A consumer of another role that already waits for the same work goes first, and is succeeded in its turn. */
function queueUp(site: Site, heir: Heir): void {
  if (heir.kind === 'kept') return
  const others = site.change.records.filter(
    record => runsElsewhere(site, record.id) && among(typesOf(site, record), heir.spec.events).length > 0
  )
  const lastInLine = (predecessor: Predecessor, seen: readonly string[]): Predecessor => {
    const next = others.find(other => awaits(other, predecessor.id) && !seen.includes(other.id))
    return next === undefined
      ? predecessor
      : lastInLine({ id: next.id, events: typesOf(site, next) }, [...seen, next.id])
  }
  heir.from = merged(heir.from.map(one => (one.id === heir.id ? one : lastInLine(one, []))))
}

/** Any other consumer takes the work of the one that it names, if that has ended and has no successor. */
function claim(site: Site, heir: Heir): void {
  if (heir.kind === 'new') return
  const { name, formerly, events } = heir.spec
  // A part that was split off still names its sibling, which says nothing about a later rename of that sibling.
  const isNews = formerly !== site.change.was.find(spec => spec.name === name)?.formerly
  const isNamed = (record: Consumer): boolean => isNews && formerly === pathOf(record)
  // One whose work was given up, or was passed on before that was recorded, has no position worth keeping.
  const isObsolete = heir.kind === 'returning' && lists(heir, heir.id) && !site.open.some(({ id }) => id === heir.id)
  const replaces = (record: Consumer): boolean => isObsolete && among(typesOf(site, record), events).length > 0
  const parts = unclaimed(site, [
    ...site.leaving.filter(record => isNamed(record) || replaces(record)),
    ...(heir.kind === 'returning' ? site.open.filter(isNamed) : [])
  ])
  if (parts.length > 0) heir.from = merged([...(isObsolete ? [] : heir.from), ...parts])
}

/** If a part of a split ends and has no other successor, the part that stays takes its work back. */
function takeBack(site: Site, heir: Heir): void {
  if (heir.kind !== 'kept') return
  const { name, formerly } = heir.spec
  const path = pathOf({ role: site.change.role, name })
  const parts = site.leaving.filter(record => specOf(site, record)?.formerly === path || formerly === pathOf(record))
  heir.from = merged([...heir.from, ...unclaimed(site, parts)])
}

function unclaimed(site: Site, records: readonly Consumer[]): Predecessor[] {
  return records.flatMap(record => openEndsOf(site, record)).filter(({ id }) => readersOf(site, id).length === 0)
}

function openEndsOf(site: Site, record: Consumer): Predecessor[] {
  return endsOf(site, record).filter(({ id }) => !runsElsewhere(site, id))
}

function readersOf(site: Site, id: string): Array<Pick<Heir, 'spec'>> {
  return [...site.heirs, ...site.foreign].filter(heir => lists(heir, id))
}

/** The types of a predecessor that none of its successors reads. */
function unreadOf(site: Site, { id, events }: Predecessor): string[] {
  return without(
    events,
    readersOf(site, id).flatMap(({ spec }) => spec.events)
  )
}

/** Each type that would have no reader goes to all consumers to which it is new. */
function distribute(site: Site, predecessors: readonly Predecessor[]): void {
  const offers = merged(predecessors).map(one => ({ one, unread: unreadOf(site, one) }))
  for (const heir of site.heirs) {
    const gained = without(
      heir.spec.events,
      heir.from.flatMap(({ events }) => events)
    )
    const taken = offers.filter(({ unread }) => among(unread, gained).length > 0)
    // A consumer that stays passes on only what it gives up.
    const parts = taken.map(({ one, unread }) =>
      site.heirs.some(({ id }) => id === one.id) ? { ...one, events: unread } : one
    )
    heir.from = merged([...heir.from, ...parts])
  }
}

function abandonedBy(site: Site, { name, events }: ConsumerSpec): SuccessionPlan['abandoned'] {
  const record = ownRecord(site, name)
  const ends = record === undefined ? [] : openEndsOf(site, record)
  const unread = among(
    events,
    ends.flatMap(end => unreadOf(site, end))
  )
  return unread.length === 0 ? [] : [{ name, events: unread }]
}

/**
 * A consumer owes the types that it has given to another until that one has taken over, and those that nobody reads
 * until an admin drops them. It also keeps the debts that it can now pay, because its old code may still be running.
 */
function assignDebts(site: Site): void {
  const { drops } = site.change
  const dropped = drops.flatMap(name => ownRecord(site, name) ?? []).flatMap(record => endsOf(site, record))
  for (const heir of site.heirs) heir.owed = among(ownRecord(site, heir.spec.name)?.owed ?? [], heir.spec.events)
  for (const predecessor of merged(site.heirs.flatMap(({ from }) => from))) {
    const { id, events } = predecessor
    const itself = site.heirs.find(heir => heir.id === id && lists(heir, id))
    const debtor = itself ?? site.heirs.find(heir => lists(heir, id))
    if (debtor === undefined) continue
    const unread = unreadOf(site, predecessor)
    const debts = itself === undefined ? unread : without(events, itself.spec.events)
    const isDropped = drops.includes(debtor.spec.name) || dropped.some(one => one.id === id)
    debtor.owed = union(debtor.owed, isDropped ? without(debts, unread) : debts)
  }
}

/** Without `formerly`, a split of work looks like an independent consumer of the same events. */
function doubtOf(site: Site, heir: Heir, { id, events }: Predecessor): Pick<Predecessor, 'doubt'> {
  const { role, records, was } = site.change
  const record = site.control.consumers.get(id)
  if (heir.kind === 'kept' || record?.role !== role || specOf(site, record) !== undefined) return {}
  const isSpokenFor =
    heir.spec.formerly === `${role}/${record.name}` ||
    records.some(({ succession }) => succession?.from.some(one => one.id === id && one.doubt === undefined))
  const sibling = site.heirs.find(({ spec: { name }, kind }) => {
    const other = ownRecord(site, name)
    if (other === undefined || other === record || kind === 'new') return false
    const reads = was.find(spec => spec.name === name)?.events ?? other.retirement?.events ?? []
    return (kind === 'kept' || retiredAt(other) > retiredAt(record)) && among(reads, events).length > 0
  })
  if (sibling === undefined || isSpokenFor) return {}
  return { doubt: { sibling: sibling.spec.name, through: site.change.index } }
}
