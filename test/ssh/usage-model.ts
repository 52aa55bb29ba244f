/**
 * A model of many proxies around the periodic work of the role `accounts`, on a clock of its own. The log encodes each
 * write as an agent does, and counts its bytes.
 */
import assert from 'node:assert/strict'
import { type Numbering, wallMs } from '@hivemind/base'
import type { FeedRow, MemberRow, ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import { encodeEnvelope } from '@hivemind/wire'
import type { Test } from 'tap'
import { HEADER_BYTES } from '../../packages/core/wal/src/format/format.ts'
import { compactUsage, recordMonths, saveUsage } from '../../packages/roles/ssh-proxy/src/accounts/enforcement.ts'
import {
  type AccountsContext,
  type AccountsView,
  trackAccounts
} from '../../packages/roles/ssh-proxy/src/accounts/view.ts'
import { dayOf, periodStarts, USAGE, WHOLE_MONTHS } from '../../packages/roles/ssh-proxy/src/shared/accounting.ts'

export const MINUTE_MS = 60_000
export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000
/** Every user has been busy on every proxy since then, so the counts have all their digits and all their sums. */
const FIRST_MS = Date.parse('2029-12-01')
const NONE = { put: [], drop: [] }
const VOTER = { id: '12D3KooW'.padEnd(52, 'v'), name: 'voter-frankfurt-1' }

export interface Shape {
  readonly proxies: number
  readonly users: number
  readonly start: string
  /** Bytes a millisecond that a user moves through each proxy; by default 20, which is about 50 GB a month. */
  readonly rateOf?: (user: number) => number
  /** The setting of the role; by default it appends no events. */
  readonly usageEvents?: string
}

export interface Entry {
  readonly at: number
  readonly bytes: number
}

export class UsageModel {
  now: number
  readonly members: MemberRow[]
  readonly resources = new Map<string, ResourceRow>()
  readonly entries: Entry[] = []
  /** The entries that the usage events add, including those of their provisional totals. */
  readonly eventEntries: Entry[] = []
  readonly #usageEvents: string | undefined
  readonly #rates: ReadonlyMap<string, number>
  readonly #reports = new Map<string, FeedRow>()
  #tracker = trackAccounts()

  constructor(t: Test, { proxies, users, start, rateOf = () => 20, usageEvents }: Shape) {
    this.#usageEvents = usageEvents
    this.now = Date.parse(start)
    const { now } = Date
    Date.now = () => this.now
    t.teardown(() => {
      Date.now = now
    })
    this.#rates = new Map(Array.from({ length: users }, (_, index) => [`customer-${1_000 + index}`, rateOf(index)]))
    for (const name of this.#rates.keys()) {
      const id = `R${name}`
      this.resources.set(id, { id, kind: 'user', name, definition: {}, tags: {}, parent: '', keys: [], version: 1 })
    }
    this.members = Array.from({ length: proxies }, (_, index) => ({
      id: `12D3KooW${index}`.padEnd(52, 'x'),
      name: `proxy-${index}`,
      addresses: [],
      reachable: true,
      publishes: [USAGE]
    }))
    this.restart()
  }

  get view(): AccountsView {
    return this.#tracker.view({ self: VOTER, degraded: false })
  }

  /** A new holder, which has only the log and the last reports of the proxies that it can reach. */
  restart(): void {
    // No rate is too high here, because the first report has the traffic of weeks.
    this.#tracker = trackAccounts({ megabitsMax: Number.MAX_SAFE_INTEGER, usageEvents: this.#usageEvents })
    const reports = this.members.flatMap(({ id, reachable }) => (reachable ? (this.#reports.get(id) ?? []) : []))
    this.#apply({
      members: { ...NONE, put: this.members },
      resources: { ...NONE, put: [...this.resources.values()] },
      feeds: { ...NONE, put: reports }
    })
  }

  change(index: number, fields: Partial<MemberRow>): void {
    const member = { ...(this.members[index] as MemberRow), ...fields }
    this.members[index] = member
    this.#apply({ members: { ...NONE, put: [member] } })
  }

  remove(index: number): void {
    this.#apply({ members: { ...NONE, drop: this.members.splice(index, 1).map(({ id }) => id) } })
  }

  /** These proxies publish their counts up to now, as sums like those of a proxy with thousands of users. */
  report(origins: readonly string[] = this.members.map(({ id }) => id)): void {
    if (origins.length === 0) return
    const { now } = this
    const months = [-1, 0].map(ago => Date.UTC(new Date(now).getUTCFullYear(), new Date(now).getUTCMonth() + ago))
    const starts = [...new Set([...months.map(dayOf), ...periodStarts(now)])].sort()
    const spans = starts.map((day, at) => [day, (Date.parse(starts[at + 1] ?? '') || now) - Date.parse(day)] as const)
    const byRate = new Map(
      Array.from(new Set(this.#rates.values()), rate => [
        rate,
        {
          days: Object.fromEntries(spans.map(([day, ms]) => [day, ms * rate])),
          sessions: 1,
          bytes: (now - FIRST_MS) * rate
        }
      ])
    )
    const facts = Object.fromEntries<unknown>([
      [WHOLE_MONTHS, months.map(ms => dayOf(ms).slice(0, 7))],
      ...Array.from(this.#rates, ([name, rate]) => [name, byRate.get(rate)] as const)
    ])
    this.publish(origins, facts)
  }

  publish(origins: readonly string[], facts: FeedRow['facts']): void {
    const { now } = this
    const put = origins.map(origin => ({ topic: USAGE, origin, boot: 1, seq: now, at: now, facts }))
    for (const row of put) this.#reports.set(row.origin, row)
    this.#apply({ feeds: { ...NONE, put } })
  }

  /** Proxies report every few seconds. To save time, the model delivers only the reports that the role looks at. */
  reportIfDue(): void {
    const reachable = new Set(this.members.filter(({ reachable }) => reachable).map(({ id }) => id))
    this.report([...this.view.writer.compare(this.now)].filter(id => reachable.has(id)))
  }

  /** Run each piece of the role's periodic work once. */
  async work(): Promise<void> {
    const context = {
      view: this.view,
      propose: async (fact, { reason = '' } = {}) => this.#write(fact, reason),
      proposeAll: async (facts, { reason = '' } = {}) => facts.map(fact => ({ position: this.#write(fact, reason) }))
    } satisfies Pick<AccountsContext, 'view' | 'propose' | 'proposeAll'> as unknown as AccountsContext
    for (const work of [saveUsage, recordMonths, compactUsage]) await work(context)
  }

  /** Let the role append its usage events, if they are due. */
  async announce(): Promise<void> {
    const { events } = this.view
    const before = this.entries.length
    const writer: Parameters<typeof events.announce>[0] = {
      fence: 1,
      refresh: async () => {},
      lastSequence: async () => 10_000,
      propose: async (fact, { reason = '' } = {}) => this.#write(fact, reason),
      append: async ({ type: event }, payload, { reason = '', sequence = 0 } = {}) => ({
        repeated: false,
        position: this.#log({ type: 'event-appended', body: { event, payload } }, reason, { sequence })
      })
    }
    await events.announce(writer, () => this.now)
    assert.equal(events.failure, null)
    this.eventEntries.push(...this.entries.slice(before))
  }

  /** How much time of a user's traffic would be lost with a proxy and the holder, at most. */
  unsavedMs(users: Iterable<string> = this.#rates.keys()): number {
    const { saved } = this.view.usage
    let oldest = this.now
    for (const name of users) {
      const parts = saved.ofUser(name)
      if (parts.length < this.members.length) return Infinity
      for (const { users } of parts)
        oldest = Math.min(oldest, FIRST_MS + (users.get(name)?.bytes ?? 0) / (this.#rates.get(name) ?? 1))
    }
    return this.now - oldest
  }

  /** The most bytes that the log has got within 24 hours. */
  busiestDayBytes(): number {
    const times = new Set(this.entries.map(({ at }) => at))
    return Math.max(
      ...Array.from(times, from =>
        this.entries.reduce((sum, { at, bytes }) => (at >= from && at <= from + DAY_MS ? sum + bytes : sum), 0)
      )
    )
  }

  #log(fact: RoleFact, reason: string, once?: Numbering) {
    const index = 10_000_000 + this.entries.length
    const { length } = encodeEnvelope({
      type: 'role-wrote',
      version: 1,
      txid: 'f'.repeat(32),
      actor: `role:accounts@${VOTER.name}`,
      cause: '',
      reason,
      trace: '',
      at: wallMs(this.now),
      session: '',
      sequence: 0,
      body: { role: 'accounts', member: VOTER.id, fence: index, fact, ...(once && { once }) }
    })
    this.entries.push({ at: this.now, bytes: HEADER_BYTES + length })
    return { index, term: 1, epoch: 1 }
  }

  #write(fact: RoleFact, reason: string) {
    const body = fact.body as unknown as ResourceRow & { readonly from?: number }
    const before = this.resources.get(body.id)
    assert.equal(body.from, before?.version, `${fact.type} of ${body.name} would be refused`)
    const row = { ...before, ...body, version: (before?.version ?? 0) + 1 }
    if (fact.type === 'resource-removed') this.resources.delete(row.id)
    else this.resources.set(row.id, row)
    this.#apply({ resources: this.resources.has(row.id) ? { ...NONE, put: [row] } : { ...NONE, drop: [row.id] } })
    return this.#log(fact, reason)
  }

  #apply(changes: Partial<StateChanges>): void {
    this.#tracker.apply({ members: NONE, resources: NONE, feeds: NONE, ...changes })
  }
}
