/**
 * Sends the applied state to a role process: first the watched rows that it lacks, then a `now` message, which says
 * that the state is complete.
 *
 * Records of the applied state are replaced and never changed, so a record that was sent is recognised by identity. The
 * journal of changed resources tells which ones to compare, so a write costs the same with any number of them.
 */

import { isDeepStrictEqual } from 'node:util'
import type { Index } from '@hivemind/base'
import {
  type Control,
  type Failure,
  fenceOf,
  hasChangesSince,
  hasData,
  isUnreachable,
  type JournalPosition,
  type Member,
  type Resource,
  type Role,
  resourcesSince
} from '@hivemind/control'
import type { StoredContents } from '@hivemind/feed'
import {
  bootMs,
  type FeedRow,
  type FromAgent,
  type MemberRow,
  type ResourceRow,
  ROWS_MAX,
  type ScheduleTerms
} from '@hivemind/role/protocol'
import type { ResolvedAddresses } from '../../addresses/host-names.ts'
import { type NatTable, NO_NAT } from '../../addresses/nat-table.ts'
import { parseFacts } from '../../facts/observations.ts'
import type { RoleProcess } from './role-process.ts'
import { scheduleTermsOf } from './schedule-terms.ts'

export type Rows = FromAgent & { readonly type: 'rows' }
export type WatchedState = Pick<
  Control,
  'members' | 'failures' | 'resources' | 'changedResources' | 'children' | 'roles' | 'grants' | 'lineage'
>
/** Facts on a topic that are known here, by the member that published them. */
export type Topics = (topic: string) => ReadonlyMap<string, StoredContents>

/** Facts in one message, beside those of the last node. */
const FACT_BYTES_MAX = 4 * 1024 * 1024

interface Changes<Row, Id = string> {
  readonly put: Row[]
  readonly drop: Id[]
}
type MemberPut = Rows['members']['put'][number] & MemberRow
type ResourcePut = Rows['resources']['put'][number] & ResourceRow
type FeedPut = Rows['feeds']['put'][number] & FeedRow

const isFull = ({ put, drop }: Changes<unknown, unknown>): boolean => put.length >= ROWS_MAX || drop.length >= ROWS_MAX
const isEmpty = ({ put, drop }: Changes<unknown, unknown>): boolean => put.length === 0 && drop.length === 0

interface SentMember {
  readonly member: Member
  /** Undefined while it is reachable. */
  readonly failure: Failure | undefined
  readonly publishes: readonly string[]
  readonly isOccupied: boolean
  readonly ofName: readonly string[] | undefined
  readonly observedAddress: string | undefined
}

/** What one role process was sent, and what it still lacks. */
export class StateUpdates {
  readonly #members = new Map<string, SentMember>()
  readonly #resources = new Map<string, Resource>()
  readonly #feeds = new Map<string, Map<string, StoredContents['contents']>>()
  /** Resources before this position were compared, except for those in `#unchecked`. */
  #position: JournalPosition | null = null
  readonly #unchecked = new Set<string>()
  #lineage = ''
  #capabilities = ''

  /** The next message with rows that the role lacks, which count as sent; null when it has all. */
  next(
    control: WatchedState,
    topics: Topics,
    watches: Role['watches'],
    behindNat = NO_NAT,
    resolved?: ResolvedAddresses
  ): Rows | null {
    const members = watches.members
      ? this.#memberChanges(control, watches.feeds ?? [], behindNat, resolved)
      : { put: [], drop: [] }
    const resources = this.#resourceChanges(control, watches.resources)
    const feeds = this.#feedChanges(topics, watches.feeds ?? [])
    const lineage = watches.resources.length === 0 ? '' : String(control.lineage)
    const capabilities = [...new Set([...control.roles.values()].flatMap(({ performs }) => performs))].sort()
    const changed = {
      ...(lineage !== this.#lineage && { lineage }),
      ...(capabilities.join() !== this.#capabilities && { capabilities })
    }
    this.#lineage = lineage
    this.#capabilities = capabilities.join()
    const hasAll = Object.keys(changed).length === 0 && [members, resources, feeds].every(isEmpty)
    return hasAll ? null : { type: 'rows', ...changed, members, resources, feeds }
  }

  #memberChanges(
    control: WatchedState,
    topics: readonly string[],
    behindNat: NatTable,
    resolved: ResolvedAddresses | undefined
  ): Changes<MemberPut> {
    const changes: Changes<MemberPut> = { put: [], drop: [] }
    const publishers = topics.map(topic => publishingRoles(control, topic))
    const sent = this.#members
    for (const member of control.members.values()) {
      if (isFull(changes)) return changes
      const reachable = !isUnreachable(control, member.id)
      const failure = reachable ? undefined : control.failures.get(member.id)
      const before = sent.get(member.id)
      const publishes = topics.filter(
        (_, at) => publishers[at]?.some(role => fenceOf(control, role, member.id) !== null) === true
      )
      const isOccupied = hasData(control, member.id)
      const observedAddress = behindNat.get(member.id)
      const ofName = resolved?.get(member.id)
      const isSame = before?.member === member && before.failure === failure && before.isOccupied === isOccupied
      const hasSameAddresses = before?.observedAddress === observedAddress && before?.ofName === ofName
      if (isSame && hasSameAddresses && before.publishes.join() === publishes.join()) continue
      sent.set(member.id, { member, failure, publishes, isOccupied, observedAddress, ofName })
      const { id, name, addresses, wanted, joinedIndex, drainedIndex, tags, setup, departure } = member
      changes.put.push({
        id,
        name,
        addresses: [...addresses, ...(ofName ?? [])],
        reachable,
        publishes,
        joinedIndex,
        isVoter: wanted === 'voter',
        ...(drainedIndex && { drainedIndex }),
        ...(failure && { failedIndex: failure.index, failedAt: failure.at }),
        isDraining: drainedIndex !== undefined,
        ...(tags === undefined ? {} : { tags: { ...tags } }),
        ...(setup && { isPreparing: true }),
        ...(departure && { isLeaving: true }),
        ...(isOccupied ? { hasData: true } : {}),
        ...(failure?.stopped && { isStopped: true }),
        ...(member.shutOutEpoch && { isShutOut: true }),
        ...(observedAddress && { isBehindNat: true, observedAddress })
      })
    }
    if (sent.size > control.members.size) takeRemoved(sent, control.members, changes.drop)
    return changes
  }

  #resourceChanges(control: WatchedState, kinds: readonly string[]): Changes<ResourcePut> {
    const changes: Changes<ResourcePut> = { put: [], drop: [] }
    if (kinds.length === 0) return changes
    const { changedResources: journal } = control
    const isWatched = ({ kind }: Resource): boolean => kinds.includes(kind) || kinds.includes('*')
    if (!hasChangesSince(journal, this.#position)) {
      for (const id of this.#resources.keys()) this.#unchecked.add(id)
      for (const resource of control.resources.values()) if (isWatched(resource)) this.#unchecked.add(resource.id)
    } else if (this.#position.count !== journal.count)
      for (const id of resourcesSince(control, this.#position)) this.#unchecked.add(id)
    this.#position = { journal, count: journal.count }
    for (const id of this.#unchecked) {
      if (isFull(changes)) return changes
      this.#unchecked.delete(id)
      const resource = control.resources.get(id)
      if (resource === undefined || !isWatched(resource)) {
        if (this.#resources.delete(id)) changes.drop.push(id)
      } else if (this.#resources.get(id) !== resource) {
        this.#resources.set(id, resource)
        changes.put.push(resourceRow(resource))
      }
    }
    return changes
  }

  #feedChanges(
    topics: Topics,
    watched: readonly string[]
  ): Changes<FeedPut, { readonly topic: string; readonly origin: string }> {
    const changes: Changes<FeedPut, { readonly topic: string; readonly origin: string }> = { put: [], drop: [] }
    let bytesSent = 0
    for (const topic of watched) {
      const present = topics(topic)
      const sent = this.#feeds.getOrInsertComputed(topic, () => new Map<string, StoredContents['contents']>())
      for (const [origin, { contents, bytes }] of present) {
        if (isFull(changes) || bytesSent > FACT_BYTES_MAX) return changes
        if (sent.get(origin) === contents) continue
        sent.set(origin, contents)
        bytesSent += bytes
        const { boot, seq, at, facts } = contents
        changes.put.push({ topic, origin, boot, seq, at, facts: parseFacts(facts) })
      }
      const removed: string[] = []
      if (sent.size > present.size) takeRemoved(sent, present, removed)
      changes.drop.push(...removed.map(origin => ({ topic, origin })))
    }
    return changes
  }
}

const publishingRoles = ({ roles }: Pick<Control, 'roles'>, topic: string): readonly string[] =>
  [...roles.values()].filter(({ publishes }) => publishes?.includes(topic) === true).map(({ id }) => id)

/**
 * Move the keys that no longer exist to a list. All present rows were sent before, so there are some exactly when more
 * were sent than exist.
 */
function takeRemoved(sent: Map<string, unknown>, present: ReadonlyMap<string, unknown>, removed: string[]): void {
  for (const id of sent.keys()) {
    if (present.has(id)) continue
    sent.delete(id)
    removed.push(id)
  }
}

export const resourceRow = ({
  id,
  kind,
  name,
  definition,
  tags,
  parent,
  keys,
  version,
  createdIndex,
  changedIndex
}: Resource): ResourcePut => ({
  id,
  kind,
  name,
  definition: { ...definition },
  tags: { ...tags },
  parent,
  keys: [...keys],
  version,
  createdIndex,
  changedIndex
})

type Told = Pick<DesiredState, 'fence' | 'degraded'> & { readonly schedules: ScheduleTerms }

const toTell = ({ fence, degraded, control, role }: DesiredState): Told => ({
  fence,
  degraded,
  schedules: scheduleTermsOf(control, role)
})

/** Sends rows to a supervised process, and remembers what its last `now` message said. */
export class StateSender {
  readonly #updates = new StateUpdates()
  readonly #notice: (rows: Rows) => void
  /** Whether it was sent rows since the last `now`. */
  #sentRows = false
  /** What the last `now` message told it; null while it does not work. */
  #told: Told | null = null

  /** @param notice - sees all rows that have changed */
  constructor(notice: (rows: Rows) => void) {
    this.#notice = notice
  }

  /** The fence under which it works. */
  get fence(): Told['fence'] {
    return this.#told?.fence ?? null
  }

  /** @returns whether it has all rows. While it lags nothing is sent */
  sendRows(
    process: Pick<RoleProcess, 'keepsUp' | 'send'>,
    topics: Topics,
    { control, role, behindNat, resolved }: DesiredState
  ): boolean {
    while (process.keepsUp) {
      const rows = this.#updates.next(control, topics, role.watches, behindNat, resolved)
      if (rows === null) return true
      this.#notice(rows)
      process.send(rows)
      this.#sentRows = true
    }
    return false
  }

  /** Whether the process needs another `now` message. */
  isNew(desired: DesiredState): boolean {
    return this.#sentRows || !this.wasTold(desired)
  }

  /** Whether it knows its fence, whether there is a quorum, and how to run its schedules. */
  wasTold(desired: DesiredState): boolean {
    return isDeepStrictEqual(this.#told, toTell(desired))
  }

  /** Tell it that the state is complete. */
  sendNow(process: Pick<RoleProcess, 'send'>, desired: DesiredState): void {
    const { fence, control } = desired
    if (fence === null) return
    this.#sentRows = false
    this.#told = toTell(desired)
    process.send({ type: 'now', index: control.appliedIndex, ...this.#told, fence })
  }

  /** The role was revoked, so it needs a `now` message before it works again. */
  forget(): void {
    this.#told = null
  }
}

/** What the applied state and the lease demand of one role on this node. */
export interface DesiredState {
  readonly role: Role
  /** Fencing token; null when this node does not hold the role. */
  readonly fence: Index | null
  /** End of this node's lease by `bootMs`; `Infinity` for a role without one, 0 while the role must not work. */
  readonly leaseMs: number
  readonly degraded: boolean
  readonly behindNat: NatTable
  readonly resolved: ResolvedAddresses
  readonly control: WatchedState & Pick<Control, 'appliedIndex' | 'cluster' | 'idsByKind'>
}

/** Whether the role should run: this node holds the role, and there is a quorum or the role works without one. */
export const mayRun = ({ fence, degraded, role }: DesiredState): boolean =>
  fence !== null && !(degraded && role.degraded === 'stop')

/** Whether it may work now. While the lease of another node lasts, the process only loads its code. */
export function mayWork(desired: DesiredState): boolean {
  const { leaseMs } = desired
  return mayRun(desired) && (leaseMs === Infinity || leaseMs > bootMs()) // Reading that clock takes system calls.
}
