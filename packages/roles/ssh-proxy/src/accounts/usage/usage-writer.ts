/** Plans the periodic writes of usage, and charges them to the budget: saves, the records of months, and sums. Pure. */
import type { FeedRow, RoleFact, StateChanges } from '@hivemind/role'
import { previousMonth } from '@hivemind/system'
import { IS_FINAL } from '../../shared/accounting.ts'
import { FinalClaims } from './final-claims.ts'
import { publishedBy } from './reports.ts'
import { BudgetMarks, WRITE_BYTES_MAX } from './save-budget.ts'
import { type Candidate, LEAVING_MS, type NodeState, SAVE_MS, scheduleSaves } from './save-schedule.ts'
import { type Compaction, expiredResets, planCompaction, type UnsavedPart, unsavedParts } from './usage-log.ts'
import { isCounter, type UsageTable } from './usage-table.ts'

const HOUR_MS = 3_600_000

/** The traffic that has waited for the budget for more than an hour, and the time of the oldest of it. */
export interface Backlog {
  readonly bytes: number
  readonly since: number
}

/** The result of comparing a report with the log, and all that it depends on. */
interface Comparison {
  readonly inputs: readonly unknown[]
  readonly parts: readonly UnsavedPart[]
}

export class UsageWriter {
  readonly #usage: UsageTable
  readonly #marks = new BudgetMarks()
  readonly #claims = new FinalClaims()
  readonly #comparisons = new WeakMap<FeedRow, Comparison>()

  constructor(usage: UsageTable) {
    this.#usage = usage
  }

  apply(changes: StateChanges): void {
    this.#marks.apply(changes.resources)
    this.#claims.apply(changes)
  }

  /** Prepare `saves` node by node, since comparing thousands of users takes time. */
  *compare(now: number): Generator<string> {
    for (const report of this.#reportsToSave(now)) {
      this.#unsavedParts(report, now)
      yield report.origin
    }
  }

  /** The writes that are due to save usage in the log. */
  saves(now: number): readonly RoleFact[] {
    const candidates = this.#reportsToSave(now).flatMap(report => this.#candidates(report, now))
    return scheduleSaves(candidates, this.#marks.budgetAt(now), now, this.#usage.periods).writes
  }

  backlog(now: number): Backlog | null {
    const candidates = this.#dueReports(now).flatMap(report => this.#candidates(report, now))
    const late = scheduleSaves(candidates, this.#marks.budgetAt(now), now, this.#usage.periods).waiting.filter(
      ({ since }) => now - since > HOUR_MS
    )
    if (late.length === 0) return null
    const bytes = late.reduce((sum, part) => sum + part.bytes, 0)
    return { bytes, since: Math.min(...late.map(({ since }) => since)) }
  }

  /** The writes of the history and of the roster. Make them one after the other, and stop at the first that fails. */
  records(now: number): readonly RoleFact[] {
    // The history comes first, because a loss must be in the log before its proxy leaves the roster.
    return [...this.#usage.history.plan(now), ...this.#rosterWrites(now)].map(this.#marks.budgetAt(now).spend)
  }

  compaction(now: number): Compaction {
    const usage = this.#usage
    const budget = this.#marks.budgetAt(now)
    if (usage.history.isClosing(now) || budget.bytesLeft < 0) return { sums: [], removals: [] }
    for (const report of usage.reports.values()) if (this.#isSettled(report, now)) usage.forgetReport(report.origin)
    usage.forgetOldNames(now)
    const isGone = (node: string): boolean => !usage.members.has(node) && !usage.reports.has(node)
    const { sums, removals } = planCompaction(usage.saved.all(), isGone, now, usage.periods)
    return { sums: sums.map(budget.spend), removals: [...removals, ...expiredResets(usage.resets, now)] }
  }

  /** Whether the log has all that it needs of a node that is gone. */
  #isSettled(report: FeedRow, now: number): boolean {
    const { members, roster, history } = this.#usage
    const { origin } = report
    return (
      !members.has(origin) &&
      roster.get(origin) === undefined &&
      history.awaiting(origin).length === 0 &&
      this.#unsavedParts(report, now).length === 0
    )
  }

  #rosterWrites(now: number): readonly RoleFact[] {
    const { members, reports, roster, nameOf } = this.#usage
    const proxies = new Set(this.#usage.counters())
    const isSaved = (report: FeedRow): boolean => this.#unsavedParts(report, now).length === 0
    const entered = [...proxies].flatMap(proxy => {
      const report = reports.get(proxy)
      const wasFinal = roster.get(proxy)?.isFinal ?? false
      if (report === undefined) return roster.enter({ proxy, name: nameOf(proxy), isFinal: wasFinal })
      // An entry stays final without a drain, because a pool may forget a machine before its node is removed.
      const isBelieved = this.#claims.accept(report, members.get(proxy), now) || wasFinal
      const isFinal = isBelieved && report.facts[IS_FINAL] === true && isSaved(report)
      return roster.enter({ proxy, name: nameOf(proxy), isFinal })
    })
    const done = roster
      .entries()
      .map(({ proxy }) => proxy)
      .filter(node => {
        const report = reports.get(node)
        return !proxies.has(node) && (report === undefined || isSaved(report))
      })
    return [...entered, ...done.flatMap(node => roster.strike(node))]
  }

  /** Without the budget for a write, only the nodes that are gone are worth comparing. */
  #reportsToSave(now: number): readonly FeedRow[] {
    const hasBudget = this.#marks.budgetAt(now).bytesLeft >= WRITE_BYTES_MAX
    return this.#dueReports(now).filter(report => hasBudget || this.#stateOf(report, now) === 'gone')
  }

  /** The reports that may have a part to save, as far as can be told without comparing them. */
  #dueReports(now: number): readonly FeedRow[] {
    const { history, reports, saved } = this.#usage
    if (history.isClosing(now)) return []
    return [...reports.values()].filter(report => {
      const state = this.#stateOf(report, now)
      const parts = saved.ofNode(report.origin)
      const intervalMs = state === 'staying' ? SAVE_MS : LEAVING_MS
      return (
        state === 'gone' ||
        parts.length === 0 ||
        parts.some(({ at }) => Math.abs(now - at) >= intervalMs) ||
        this.#hasLostRole(report) ||
        this.#endsMonth(report, now) ||
        this.#formerUsersIn(report, now).size > 0
      )
    })
  }

  #candidates(report: FeedRow, now: number): readonly Candidate[] {
    const state = this.#stateOf(report, now)
    const endsMonth = this.#endsMonth(report, now)
    const former = this.#formerUsersIn(report, now)
    return this.#unsavedParts(report, now).map(part => ({
      ...part,
      state,
      endsMonth: endsMonth && part.hasPreviousMonth,
      isUrgent: this.#hasLostRole(report) || (former.size > 0 && part.names.some(name => former.has(name)))
    }))
  }

  #stateOf(report: FeedRow, now: number): NodeState {
    const member = this.#usage.members.get(report.origin)
    if (member === undefined) return 'gone'
    if (!member.reachable || this.#claims.accept(report, member, now)) return 'silent'
    return member.isDraining === true ? 'draining' : 'staying'
  }

  #hasLostRole({ origin }: FeedRow): boolean {
    const member = this.#usage.members.get(origin)
    return member !== undefined && !isCounter(member)
  }

  #endsMonth({ origin }: FeedRow, now: number): boolean {
    const month = previousMonth(now)
    return this.#usage.history.awaiting(origin).includes(month) && this.#usage.hasDelivered(origin, month)
  }

  #formerUsersIn(report: FeedRow, now: number): ReadonlySet<string> {
    const month = previousMonth(now)
    return new Set(
      this.#usage
        .unsavedFormerUsers()
        .filter(name => Object.keys(publishedBy(report, name)?.days ?? {}).some(day => day >= month))
    )
  }

  #unsavedParts(report: FeedRow, now: number): readonly UnsavedPart[] {
    const { origin: node } = report
    const saved = this.#usage.saved.ofNode(node)
    const nodeName = this.#usage.nameOf(node)
    const inputs = [saved, nodeName, this.#usage.userNames, previousMonth(now)]
    const known = this.#comparisons.get(report)
    if (known?.inputs.every((input, index) => input === inputs[index])) return known.parts
    const parts = unsavedParts({ node, nodeName }, this.#usage.usageIn(report), saved, now)
    this.#comparisons.set(report, { inputs, parts })
    return parts
  }
}
