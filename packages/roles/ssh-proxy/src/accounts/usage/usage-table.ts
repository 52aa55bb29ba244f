/** The traffic of all users: it combines the reports of the proxies with the saved usage and the resets. Pure. */
import { USER } from '@hivemind/contracts'
import {
  type FeedRow,
  type MemberRow,
  type MissingFacts,
  missing,
  type RoleFact,
  type StateChanges,
  steadyNow
} from '@hivemind/role'
import { monthOf, previousMonth } from '@hivemind/system'
import * as z from 'zod'
import { bytesInMonth, IS_FINAL, USAGE, type UserBytes, usageFact, WHOLE_MONTHS } from '../../shared/accounting.ts'
import { ownPeriodsOf } from '../../shared/admission.ts'
import { type KeptCount, keptFacts, lostSince, withLaterMonths } from '../../shared/kept-counts.ts'
import { bytesIn, type DailyBytes, type OwnPeriods, type Period } from '../../shared/quota.ts'
import type { User } from '../../shared/user.ts'
import { assumedWholeMonths } from '../../stored.ts'
import type { ReportHealth } from '../problems.ts'
import { MonthLog, type RecentUsage } from './month-log.ts'
import { ReportLimit } from './report-limit.ts'
import { growthOf, largestMonth, namesIn, publishedBy } from './reports.ts'
import { Roster } from './roster.ts'
import { SavedIndex } from './saved-index.ts'
import {
  addUp,
  monthByNode,
  type NodeUsage,
  planReset,
  type Reset,
  readReset,
  readUsage,
  USAGE_KIND,
  usageByNode,
  usageSince
} from './usage-log.ts'

export interface Reporter {
  readonly node: string
  readonly bytes: number
}

const DAY_MS = 86_400_000
const wholeMonths = z.tuple([z.string(), z.string()])

export const isCounter = ({ publishes }: MemberRow): boolean => publishes?.includes(USAGE) ?? true

export class UsageTable implements RecentUsage {
  readonly history: MonthLog = new MonthLog(this)
  readonly saved = new SavedIndex()
  readonly roster = new Roster()
  readonly #users: ReadonlyMap<string, User>
  readonly #members = new Map<string, MemberRow>()
  /** The names of nodes that have usage, by id. */
  readonly #nodeNames = new Map<string, string>()
  /** The names of users who were removed or renamed, with the month of that. Their last traffic may be unsaved. */
  readonly #formerUsers = new Map<string, string>()
  readonly #published = new Map<string, FeedRow>()
  readonly #last = new Map<string, FeedRow>()
  /** The counts in `#last` that are higher than what their node reports now, by its id. */
  readonly #kept = new Map<string, readonly KeptCount[]>()
  #hasKeptChanged = false
  /** By the name of the user. */
  readonly #resets = new Map<string, Reset>()
  /** Names of facts that have changed. */
  readonly #reported = new Set<string>()
  /** How far the clock of each node was ahead of this one's at its last report. */
  readonly #aheadMs = new Map<string, number>()
  #userNames: ReadonlySet<string> = new Set()
  #periods: OwnPeriods = new Map()
  readonly #megabits: number
  readonly #limit: ReportLimit

  constructor(users: ReadonlyMap<string, User>, megabits: number) {
    this.#users = users
    this.#megabits = megabits
    this.#limit = new ReportLimit(megabits)
  }

  get members(): ReadonlyMap<string, MemberRow> {
    return this.#members
  }
  /** The last usage that each node has published. It stays when a node withdraws it, until the log has it. */
  get reports(): ReadonlyMap<string, FeedRow> {
    return this.#last
  }
  get resets(): Iterable<Reset> {
    return this.#resets.values()
  }
  get periods(): OwnPeriods {
    return this.#periods
  }
  /** It stays the same set until a user changes. */
  get userNames(): ReadonlySet<string> {
    return this.#userNames
  }

  apply({ members, resources, feeds }: StateChanges): void {
    for (const { topic, origin } of feeds.drop) if (topic === USAGE) this.#published.delete(origin)
    for (const row of feeds.put) if (row.topic === USAGE) this.#published.set(row.origin, row)
    this.#applyResources(resources)
    // A node that only loses the role, and can be reached, still has its counts on its disk. One that leaves may be
    // dead although the log does not say so yet.
    const disabled = members.put.filter(
      row => !isCounter(row) && (row.isLeaving === true || this.#members.get(row.id)?.reachable === false)
    )
    for (const id of [...members.drop, ...disabled.map(({ id }) => id)])
      if (this.mayOweCounts(id)) this.history.noteLoss(this.nameOf(id), steadyNow())
    for (const id of members.drop) {
      this.#nodeNames.set(id, this.nameOf(id))
      this.#members.delete(id)
      this.#limit.forget(id)
      this.#aheadMs.delete(id)
      this.#setKept(id, [])
    }
    for (const row of members.put) this.#members.set(row.id, row)
    for (const row of feeds.put) if (row.topic === USAGE) this.#admit(row)
  }

  /** Find the proxies that went away before this holder began. Call it only when the whole state has been applied. */
  checkRoster(now: number): void {
    for (const { proxy, name } of this.roster.entries()) {
      const member = this.#members.get(proxy)
      const isAway = member === undefined || (!isCounter(member) && (member.isLeaving === true || !member.reachable))
      if (isAway && this.mayOweCounts(proxy)) this.history.noteLoss(name, now)
    }
  }

  /**
   * Whether a proxy may have counted more than this holder knows: it is out of reach, or has sent it no report. A
   * holder that has just started does not know yet who is out of reach, and a proxy may never have been saved.
   */
  readonly mayOweCounts = (id: string): boolean => {
    const member = this.#members.get(id)
    const last = this.#last.get(id)
    const entry = this.roster.get(id)
    const isProxy = member !== undefined && isCounter(member)
    if (last === undefined) return entry === undefined ? isProxy : !entry.isFinal
    return isProxy && !member.reachable && !last.facts[IS_FINAL]
  }

  keepName(user: string, now: number): void {
    this.#formerUsers.set(user, monthOf(now))
  }

  #applyResources(resources: StateChanges['resources']): void {
    const { put, drop } = resources
    if (drop.length > 0 || put.some(({ kind }) => kind === USER.name)) {
      const users = [...this.#users.values()]
      this.#periods = ownPeriodsOf(users)
      this.#userNames = new Set(users.map(({ name }) => name))
    }
    for (const id of drop) this.saved.drop(id)
    if (drop.length > 0)
      for (const { user, row } of this.#resets.values()) if (drop.includes(row.id)) this.#resets.delete(user)
    for (const row of put.filter(({ kind }) => kind === USAGE_KIND)) {
      const saved = readUsage(row)
      const reset = readReset(row)
      if (reset !== null) this.#resets.set(reset.user, reset)
      if (saved === null) continue
      this.saved.put(saved)
      if (saved.nodeName !== undefined) this.#nodeNames.set(saved.node, saved.nodeName)
    }
    this.history.apply(resources)
    this.roster.apply(resources)
  }

  /** Count the report of a node, unless it has grown faster than `ReportLimit` allows. */
  #admit(row: FeedRow): void {
    const { origin } = row
    const last = this.#last.get(origin)
    const saved = last === undefined ? this.saved.ofNode(origin) : []
    const before =
      last?.facts ??
      Object.fromEntries(saved.flatMap(({ users }) => [...users].map(([name, usage]) => [usageFact(name), usage])))
    const savedAt = saved.length === 0 ? null : Math.min(...saved.map(({ at }) => at))
    const now = steadyNow()
    const changed = Object.entries(row.facts).filter(([name, fact]) => fact !== before[name])
    const isPossible = changed.every(([, fact]) => largestMonth(fact) <= this.#limit.monthBytesMax)
    const growth = isPossible ? growthOf(before, row.facts, now, this.#periods) : Infinity
    if (!this.#limit.admits(origin, growth, savedAt, now)) return
    // A proxy that stops leaves a row without facts, which must not replace counts that the log still lacks.
    if (Object.keys(row.facts).length === 0) return
    this.#last.set(origin, this.#withKeptCounts(row, before, now))
    // The first report that a holder gets may be an old one, and tells nothing about the clock.
    if (last !== undefined) this.#aheadMs.set(origin, row.at - now)
    for (const [name] of changed) this.#reported.add(name)
  }

  /** Where a report lacks traffic that its node has reported before, the earlier count stays. */
  #withKeptCounts(row: FeedRow, before: FeedRow['facts'], now: number): FeedRow {
    const known = new Map(this.#kept.get(row.origin)?.map(count => [count.user, count]))
    const kept: KeptCount[] = []
    const facts = new Map<string, UserBytes>()
    for (const user of namesIn({ facts: before }).filter(name => this.#isKnown(name))) {
      const earlier = known.get(user) ?? publishedBy({ facts: before }, user)
      const reported = publishedBy(row, user)
      if (earlier === undefined || lostSince(earlier, reported, now, this.#periods.get(user)) === null) continue
      kept.push({ node: row.origin, user, bytes: earlier.bytes, days: earlier.days })
      facts.set(usageFact(user), withLaterMonths(earlier, reported))
    }
    this.#setKept(row.origin, kept)
    if (kept.length === 0) return row
    return { ...row, facts: { ...row.facts, ...Object.fromEntries(facts) } }
  }

  #setKept(node: string, counts: readonly KeptCount[]): void {
    if (this.#kept.delete(node) || counts.length > 0) this.#hasKeptChanged = true
    if (counts.length > 0) this.#kept.set(node, counts)
  }

  /** Facts are withdrawn when the role stops, so they must be published again. */
  renewKept(): void {
    this.#hasKeptChanged ||= this.#kept.size > 0
  }

  /** @returns the facts that tell the proxies of their kept counts; null if nothing has changed since the last call */
  takeKept(): ReturnType<typeof keptFacts> | null {
    if (!this.#hasKeptChanged) return null
    this.#hasKeptChanged = false
    return keptFacts([...this.#kept.values()])
  }

  /**
   * The time, and the times of the proxies whose clocks are on the day before or after. They book traffic on that day.
   * A report cannot claim a time further away, or a forged one could suspend users for years.
   */
  clocks(now: number): readonly number[] {
    const byDay = new Map<number, number>()
    for (const ms of [...this.#aheadMs.values(), 0])
      if (Math.abs(ms) <= DAY_MS) byDay.set(Math.floor((now + ms) / DAY_MS), now + ms)
    return [...byDay.values()]
  }

  /** The users with a quota about whom a node has reported something since the last call. */
  takeReported(): readonly User[] {
    if (this.#reported.size === 0) return []
    const users = [...this.#users.values()].filter(
      ({ name, quota }) => quota !== '' && this.#reported.has(usageFact(name))
    )
    this.#reported.clear()
    return users
  }

  /** Count the reports that were held back, if their time has come. */
  admitHeld(): void {
    for (const row of this.#heldRows()) this.#admit(row)
  }

  #heldRows(): readonly FeedRow[] {
    return [...this.#limit.held].flatMap(node => this.#published.get(node) ?? [])
  }

  reportHealth(): ReportHealth {
    const hasQuotas = [...this.#users.values()].some(({ quota }) => quota !== '')
    return {
      missing: hasQuotas ? this.missing().map(({ name }) => name) : [],
      exaggerating: this.#heldRows().map(({ origin }) => this.nameOf(origin)),
      megabits: this.#megabits
    }
  }

  /** The name of a node, also after its removal. */
  readonly nameOf = (node: string): string =>
    this.#members.get(node)?.name ?? this.#nodeNames.get(node) ?? (node || 'removed nodes')

  /** The traffic of a user on all nodes since the last reset, by day. */
  usageOf({ name }: Pick<User, 'name'>): DailyBytes {
    const all = addUp(...this.#knownAbout(name))
    return usageSince(all, this.#resets.get(name)?.days, steadyNow(), this.#periods.get(name))
  }

  /** The writes that set the usage under a name to zero. */
  reset(name: string, now: number): readonly RoleFact[] {
    return planReset(name, usageByNode(...this.#knownAbout(name)), this.#resets.get(name), now, this.#periods.get(name))
  }

  /** The nodes that have reported traffic of a user in a period, the largest share first. */
  reportersOf({ name }: Pick<User, 'name'>, period: Period, now: number): readonly Reporter[] {
    return [...usageByNode(...this.#knownAbout(name))]
      .map(([node, { days }]) => [node, usageSince(days, this.#resets.get(name)?.nodes[node], now, period)] as const)
      .map(([node, days]) => ({ node: this.nameOf(node), bytes: bytesIn(period, days, now) }))
      .filter(({ bytes }) => bytes > 0)
      .sort((one, other) => other.bytes - one.bytes)
  }

  /** The same for this or the previous calendar month. A reset only restores a quota, so it is not subtracted. */
  reportersIn(month: string, name: string): readonly Reporter[] {
    return Array.from(this.bytesByNode(month, name), ([node, bytes]) => ({ node: this.nameOf(node), bytes }))
      .filter(({ bytes }) => bytes > 0)
      .sort((one, other) => other.bytes - one.bytes)
  }

  bytesByNode(month: string, name: string): ReadonlyMap<string, number> {
    return monthByNode(month, ...this.#knownAbout(name))
  }

  /** The names of all users, and of the removed ones whose usage is saved or may still arrive. */
  names(): readonly string[] {
    return [...new Set([...this.#userNames, ...this.#formerUsers.keys(), ...this.saved.users()])]
  }

  /** The removed users whom the log does not know any more, so that only this holder can save their traffic. */
  unsavedFormerUsers(): readonly string[] {
    return [...this.#formerUsers.keys()].filter(
      name => !this.#userNames.has(name) && this.saved.ofUser(name).length === 0
    )
  }

  isEmpty(): boolean {
    return this.#last.size === 0 && this.saved.all().length === 0
  }

  counters(): readonly string[] {
    return [...this.#members.values()].filter(isCounter).map(({ id }) => id)
  }

  /** Whether each proxy has sent this holder a report that counts. */
  hasAllReports(): boolean {
    return this.counters().every(node => this.#last.has(node))
  }

  /** @returns a test of whether the log has any traffic of a user in a month, so that every holder will know of it */
  hasSavedTraffic(month: string): (name: string) => boolean {
    const stored = this.history.storedNames(month)
    return name =>
      stored.has(name) ||
      this.saved.ofUser(name).some(({ users }) => bytesInMonth(month, users.get(name)?.days ?? {}) > 0)
  }

  hasDelivered(node: string, month: string): boolean {
    const row = this.#last.get(node)
    if (row === undefined) return false
    const isPresent = this.#members.get(node)?.reachable === true && this.#published.get(node) === row
    const [first, next] =
      wholeMonths.safeParse(row.facts[WHOLE_MONTHS]).data ?? assumedWholeMonths(isPresent ? steadyNow() : row.at)
    return first <= month && month < next
  }

  isSaved(node: string, month: string): boolean {
    const row = this.#last.get(node)
    if (row === undefined) return true
    return namesIn(row).every(name => {
      const reported = this.#isKnown(name) ? bytesInMonth(month, publishedBy(row, name)?.days ?? {}) : 0
      return (
        reported === 0 ||
        this.saved
          .ofUser(name)
          .some(one => one.node === node && reported <= bytesInMonth(month, one.users.get(name)?.days ?? {}))
      )
    })
  }

  /** What a report says about the users of `names`. A proxy cannot fill the log with others. */
  usageIn(row: FeedRow): NodeUsage {
    const usage = new Map<string, UserBytes>()
    for (const name of namesIn(row)) {
      const published = this.#isKnown(name) ? publishedBy(row, name) : undefined
      if (published !== undefined) usage.set(name, published)
    }
    return usage
  }

  #isKnown(name: string): boolean {
    return this.#userNames.has(name) || this.#formerUsers.has(name) || this.saved.ofUser(name).length > 0
  }

  #knownAbout(name: string): Parameters<typeof addUp> {
    const published = [...this.#last].flatMap(([node, row]): Array<[string, UserBytes]> => {
      const usage = publishedBy(row, name)
      return usage === undefined ? [] : [[node, usage]]
    })
    return [name, this.saved.ofUser(name), published]
  }

  /** Nodes whose usage is unknown or may be out of date. */
  missing(): readonly MissingFacts[] {
    return missing({ members: [...this.#members.values()], feeds: [...this.#published.values()] }, USAGE)
  }

  forgetReport(node: string): void {
    this.#last.delete(node)
  }

  forgetOldNames(now: number): void {
    for (const node of this.#nodeNames.keys())
      if (!this.#last.has(node) && this.saved.ofNode(node).length === 0) this.#nodeNames.delete(node)
    for (const [name, month] of this.#formerUsers) if (month < previousMonth(now)) this.#formerUsers.delete(name)
  }
}
