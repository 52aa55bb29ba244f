/**
 * Appends the events `hivemind.ssh-usage`. `announcer.ts` and `provisional.ts` make the decisions.
 *
 * The last total in the log counts, so an old one must never follow a newer one. The fence stops an earlier holder.
 * Events are also numbered, because an append that has timed out may still arrive, also one from an earlier process on
 * this node. Once a later event has taken its number, the log ignores it.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SSH_USAGE } from '@hivemind/contracts'
import { type RoleFact, type StateChanges, steadyNow } from '@hivemind/role'
import { monthOf } from '@hivemind/system'
import { keptMonths, totalsIn } from '../usage/month-totals.ts'
import type { UsageTable } from '../usage/usage-table.ts'
import type { AccountsContext } from '../view.ts'
import { Announcer, batchesOf, type Total } from './announcer.ts'
import { ProvisionalTotals } from './provisional.ts'

/** The loop yields after this many users, so that the agent's messages do not wait for thousands of sums. */
const ADDED_AT_ONCE = 200

type Writer = Pick<AccountsContext, 'fence' | 'append' | 'lastSequence' | 'propose' | 'refresh'>

interface Round {
  /** The changes to the list of provisional totals, which must be in the log before the events. */
  readonly writes: readonly RoleFact[]
  readonly totals: readonly Total[]
}

export class UsageEvents {
  readonly #usage: UsageTable
  readonly #intervalMs: number | null
  readonly #provisional = new ProvisionalTotals()
  #announcer: Announcer | null = null
  /** The number of the last event; null until the log has been asked, and after a failure. */
  #sequence: number | null = null

  /** @param intervalMs - null if the events are off */
  constructor(usage: UsageTable, intervalMs: number | null) {
    this.#usage = usage
    this.#intervalMs = intervalMs
  }

  /** Why the last round has failed; null if it has not. */
  get failure(): string | null {
    return this.#announcer?.failure ?? null
  }

  apply(changes: StateChanges): void {
    // These users may have been removed while no holder ran. Their proxies still report their counts.
    for (const user of this.#provisional.apply(changes)) this.#usage.keepName(user, steadyNow())
  }

  /** Run a round if one is due. Calls must not overlap. @param clock - monotonic, in milliseconds */
  async announce(writer: Writer, clock = (): number => performance.now()): Promise<void> {
    if (this.#intervalMs === null) return
    const beganMs = clock()
    if (this.#announcer?.fence !== writer.fence) {
      this.#announcer = new Announcer(writer.fence, beganMs)
      this.#sequence = null
    }
    const announcer = this.#announcer
    if (!announcer.isDue(beganMs, this.#usage.hasAllReports())) return
    try {
      await this.#runRound(announcer, writer)
      announcer.succeeded(beganMs, this.#intervalMs)
    } catch (error) {
      this.#sequence = null
      announcer.failed(clock(), (error as Error).message)
    }
  }

  async #runRound(announcer: Announcer, writer: Writer): Promise<void> {
    if (this.#sequence === null) {
      this.#sequence = await writer.lastSequence(SSH_USAGE)
      // The view must list the provisional totals of all events up to that number.
      await writer.refresh()
    }
    const { writes, totals } = await this.#plan(announcer, steadyNow())
    for (const fact of writes) await writer.propose(fact, { reason: 'usage events are ahead of the saved counts' })
    for (const batch of batchesOf(totals)) {
      announcer.sending(batch)
      const options = { sequence: ++this.#sequence, reason: 'the totals have changed' }
      const { repeated } = await writer.append(SSH_USAGE, { totals: batch }, options)
      if (repeated) throw new Error('an earlier attempt has reached the log first')
      announcer.appended(batch)
    }
  }

  async #plan(announcer: Announcer, now: number): Promise<Round> {
    const months = keptMonths(this.#usage, now)
    announcer.keepOnly(months)
    const rounds: Round[] = []
    for (const month of months) rounds.push(await this.#planMonth(announcer, month, now))
    return { writes: rounds.flatMap(({ writes }) => writes), totals: rounds.flatMap(({ totals }) => totals) }
  }

  async #planMonth(announcer: Announcer, month: string, now: number): Promise<Round> {
    const { history } = this.#usage
    // This is read first, because the last counts may arrive while the totals are added up.
    const isFinal = month < monthOf(now) && history.isFinal(month)
    const completion = isFinal ? { complete: true, lostProxies: [...history.lost(month)] } : {}
    const { names, totalOf } = totalsIn(month, this.#usage, now)
    const isSaved = this.#usage.hasSavedTraffic(month)
    const totals = new Map<string, number>()
    const unsaved = new Set<string>()
    for (const [index, name] of names.entries()) {
      if (index % ADDED_AT_ONCE === 0) await nextTurn()
      const bytes = wholeBytes(totalOf(name).bytes)
      if (bytes > 0) totals.set(name, bytes)
      if (bytes > 0 && !isSaved(name)) unsaved.add(name)
    }
    const listed = this.#provisional.usersIn(month)
    const uncorrected = listed.filter(user => !totals.has(user) && !announcer.isZero(month, user))
    return {
      writes: this.#provisional.plan(month, new Set([...unsaved, ...uncorrected])),
      totals: announcer.changesIn(month, totals, listed, completion)
    }
  }
}

/** A forged report can have any number, and the log would refuse the totals of all users in its batch. */
const wholeBytes = (bytes: number): number => Math.min(Math.round(bytes), Number.MAX_SAFE_INTEGER)
