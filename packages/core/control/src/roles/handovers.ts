/**
 * Handovers between the consumers of a role, as when an update renames one and a rollback brings it back.
 *
 * A consumer *retires* when its node changes to a version without it. One that begins to work for the same types of
 * events is its *successor*. The retired consumer reads nothing after its retirement, and a new successor nothing
 * before it, so no event reaches both. A consumer that returns after a successor waits for an admin.
 *
 * Pure. These are the rules of 0.1.8. They apply to its logs, and until the upgrade to 0.1.9 is finished, from which on
 * successions.ts decides. Release 0.1.7 recorded nothing.
 */
import type { Index } from '@hivemind/base'
import type { ConsumerSpec } from '../entries/consumers.ts'
import { inheritFollowUps } from '../events/high-water-marks.ts'
import type { Consumer, Control, Retirement, Role } from '../state.ts'
import { put } from '../state-hash.ts'
import { runsOn } from './placement.ts'
import { type Owner, runningAt } from './predecessors.ts'

export const HANDOVERS_SINCE = '0.1.8'

type Subscriber = Pick<ConsumerSpec, 'name' | 'events'>

/** The records of one role that one holder follows, by their name. */
interface Site {
  readonly control: Control
  readonly role: string
  readonly member: Owner
  readonly records: Map<string, Consumer>
}

export const recordsHandovers = ({ releases }: Pick<Control, 'releases'>): boolean => releases.has(HANDOVERS_SINCE)

export const shareEvents = (one: Pick<Subscriber, 'events'>, other: Pick<Subscriber, 'events'>): boolean =>
  one.events.some(type => other.events.includes(type))

/** @param after - undefined if the role was disabled */
export function handOver(control: Control, role: string, before: Role | undefined, after: Role | undefined): void {
  if (!recordsHandovers(control)) return
  const records = [...control.consumers.values()].filter(record => record.role === role)
  for (const [member, own] of Map.groupBy(records, record => record.member)) {
    const site = { control, role, member, records: new Map(own.map(record => [record.name, record])) }
    const [was, is] = [runningAt(before, member), runningAt(after, member)]
    const leaving = was.filter(({ name }) => !is.some(other => other.name === name))
    const working = leaving.filter(({ name }) => site.records.has(name) && !site.records.get(name)?.retirement)
    const kept = is.filter(({ name }) => was.some(other => other.name === name))
    for (const spec of leaving) retire(site, spec, kept)
    const isPlaced = after !== undefined && (member === '' || runsOn(control, after, member))
    const arriving = is.filter(spec => !kept.includes(spec))
    for (const spec of kept) noteSwitch(site, spec, [...leaving, ...arriving])
    for (const spec of arriving) {
      if (!isNew(site.records.get(spec.name), before)) comeBack(site, spec, working)
      else if (isPlaced) begin(site, spec)
    }
  }
}

/** The records of a new consumer are created when its update begins, which may be long before a node has its turn. */
const isNew = (record: Consumer | undefined, before: Role | undefined): boolean =>
  record === undefined ||
  (record.retirement === undefined && record.checkpoint.movedIndex > (before?.changedIndex ?? Infinity))

function store({ control, records }: Site, record: Consumer): void {
  records.set(record.name, record)
  put(control, 'consumers', record.id, record)
}

const retirementOf = ({ control }: Site, { events }: Subscriber): Retirement => ({
  index: control.appliedIndex,
  events: [...events],
  successors: []
})

/** A consumer that has only waited since its return keeps its earlier retirement. */
function retire(site: Site, spec: Subscriber, kept: readonly Subscriber[]): void {
  const record = site.records.get(spec.name)
  if (record === undefined) return
  const { isWaiting: _waits, isFinishing: _finishes, ...retirement } = record.retirement ?? retirementOf(site, spec)
  // One that stays may do its work from here on, so later events do not count as skipped.
  const isMerged = record.retirement === undefined && kept.some(other => shareEvents(other, spec))
  store(site, { ...record, retirement: { ...retirement, ...(isMerged && { takenOverAfter: retirement.index }) } })
}

/** Work may move between a consumer that stays and one that comes or goes, so both must change at the same entry. */
function noteSwitch(site: Site, spec: Subscriber, changing: readonly Subscriber[]): void {
  const record = site.records.get(spec.name)
  if (record !== undefined && changing.some(other => shareEvents(other, spec)))
    store(site, { ...record, switchedIndex: site.control.appliedIndex })
}

function begin(site: Site, spec: ConsumerSpec): void {
  const { control } = site
  const record = site.records.get(spec.name)
  if (record === undefined) return succeed(site, spec, spec.from === 'now' ? control.appliedIndex : null)
  const isSplit = [...site.records.values()].some(({ switchedIndex }) => switchedIndex === control.appliedIndex)
  if ((predecessorsOf(site, spec).length === 0 && !isSplit) || record.start === null)
    return succeed(site, spec, record.start)
  // Its predecessor may have gone on reading until this node's turn.
  const start = control.appliedIndex
  store(site, { ...record, start, checkpoint: { ...record.checkpoint, scanned: start } })
  succeed(site, spec, start)
}

/** @param leaving - the consumers that have worked until now. They count even if they began before it retired. */
function comeBack(site: Site, spec: Subscriber, leaving: readonly Subscriber[]): void {
  const found = site.records.get(spec.name)
  if (found === undefined) return
  // Of one that retired before handovers were recorded, we know only that it still worked at its last move.
  const { retirement = { ...retirementOf(site, spec), index: found.movedIndex }, ...record } = found
  const replacing = leaving.filter(other => shareEvents(other, spec)).map(({ name }) => name)
  const successors = [...new Set([...retirement.successors, ...replacing])]
  if (successors.length > 0)
    return store(site, { ...record, retirement: { ...retirement, successors, isWaiting: true } })
  store(site, record)
  succeed(site, spec, null)
}

/** One that waits is back beside the consumer, as the other half of a merge is after a rollback. */
const predecessorsOf = ({ records }: Site, spec: Subscriber): Array<readonly [Consumer, Retirement]> =>
  [...records.values()].flatMap(record => {
    const { name, retirement } = record
    if (name === spec.name || retirement === undefined || retirement.isWaiting) return []
    return shareEvents(retirement, spec) ? [[record, retirement]] : []
  })

/** @param after - the entry after which the successor begins; null if that is its own position or the oldest event */
function succeed(site: Site, spec: Subscriber, after: Index | null): void {
  for (const [record, retirement] of predecessorsOf(site, spec)) {
    const successors = [...new Set([...retirement.successors, spec.name])]
    store(site, { ...record, retirement: { ...withTakeover(retirement, after), successors } })
    if (after !== null) inheritFollowUps(site.control, { ...site, from: record.name, to: spec.name, through: after })
  }
}

/** The earliest start of a successor counts. One that goes on from its own position leaves no known gap. */
function withTakeover({ takenOverAfter: earlier, ...retirement }: Retirement, after: Index | null): Retirement {
  if (after === null || (earlier === undefined && retirement.successors.length > 0)) return retirement
  return { ...retirement, takenOverAfter: earlier !== undefined && earlier < after ? earlier : after }
}

/** The last entry that no successor has read. */
export const lastOwnEntry = ({ index, takenOverAfter }: Retirement): Index => takenOverAfter ?? index

/** A consumer replays from before its handover, and so applies events that its predecessors had left. */
export function noteReplay(control: Control, { role, member, name }: Consumer, after: Index): void {
  for (const record of [...control.consumers.values()]) {
    const { retirement } = record
    if (record.role !== role || record.member !== member || !retirement?.successors.includes(name)) continue
    if (after < (retirement.takenOverAfter ?? 0))
      put(control, 'consumers', record.id, { ...record, retirement: { ...retirement, takenOverAfter: after } })
  }
}

/** An admin has told a waiting consumer to apply the events that nobody has read. */
export function letFinish(control: Control, record: Consumer): void {
  if (record.retirement?.isWaiting !== true) return
  const retirement: Retirement = { ...record.retirement, index: lastOwnEntry(record.retirement), isFinishing: true }
  put(control, 'consumers', record.id, { ...record, retirement })
}

/** An admin has told a waiting consumer where to go on. */
export function endWait(control: Control, waiting: Consumer, after: Index | null): void {
  const { retirement, ...record } = waiting
  if (retirement?.isWaiting !== true) return
  const { role, member, name } = record
  const own = [...control.consumers.values()].filter(other => other.role === role && other.member === member)
  const site = { control, role, member, records: new Map(own.map(other => [other.name, other])) }
  store(site, record)
  succeed(site, { name, events: retirement.events }, after)
}
