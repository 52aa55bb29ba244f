/** What the role `accounts` tracks of the cluster: the users, and their traffic on all nodes. Pure. */
import { USER } from '@hivemind/contracts'
import {
  type Context,
  parseDuration,
  type ResourceRow,
  type StateChanges,
  type StateTracker,
  steadyNow
} from '@hivemind/role'
import PQueue from 'p-queue'
import { AllowanceQueue } from '../shared/allowances.ts'
import { type User, userOf } from '../shared/user.ts'
import { mayPublishKept, SUSPENSION_EVENTS, upgradeProblem } from '../stored.ts'
import type { Config } from './config.ts'
import { SuspensionEvents } from './events/suspension-events.ts'
import { SuspensionRecords } from './events/suspension-records.ts'
import { UsageEvents } from './events/usage-events.ts'
import { FormerLimits } from './former-limits.ts'
import { Proxies } from './proxies.ts'
import { RemovedKeys } from './removed-keys.ts'
import { MEGABITS_MAX } from './usage/report-limit.ts'
import { UsageTable } from './usage/usage-table.ts'
import { UsageWriter } from './usage/usage-writer.ts'

export interface AccountsView {
  readonly users: readonly User[]
  /** The present resources of the users by id, to change them. */
  readonly rows: ReadonlyMap<string, ResourceRow>
  /** The latest usage. It changes every few seconds, so it is queried on demand, and does not produce a new view. */
  readonly usage: UsageTable
  readonly writer: UsageWriter
  /** Two saves at once would change the same resources. */
  readonly saves: PQueue
  readonly events: UsageEvents
  readonly suspensionEvents: SuspensionEvents
  readonly proxies: Proxies
  readonly removedKeys: RemovedKeys
  readonly formerLimits: FormerLimits
  readonly allowances: AllowanceQueue
  readonly mayPublishKept: () => boolean
  /** @returns why a node of the previous release would misread one of these users, or null */
  readonly upgradeProblem: (users: Parameters<typeof upgradeProblem>[0]) => string | null
  /** @throws if a node of the previous release would misread one of these users */
  readonly expectSupported: (users: Parameters<typeof upgradeProblem>[0]) => void
}

export type AccountsContext = Context<unknown, AccountsView>
/** That of a command which can be tried with `--dry-run`. */
export type WriteContext = AccountsContext & { readonly dryRun: boolean }

export const trackAccounts = ({ megabitsMax = MEGABITS_MAX, usageEvents }: Config = {}): StateTracker<AccountsView> =>
  new AccountsTracker(megabitsMax, usageEvents === undefined ? null : parseDuration(usageEvents))

class AccountsTracker implements StateTracker<AccountsView> {
  readonly #users = new Map<string, User>()
  readonly #rows = new Map<string, ResourceRow>()
  readonly #usage: UsageTable
  readonly #writer: UsageWriter
  readonly #events: UsageEvents
  readonly #suspensions = new SuspensionRecords(this.#users)
  readonly #suspensionEvents: SuspensionEvents
  readonly #saves = new PQueue({ concurrency: 1 })
  readonly #proxies = new Proxies()
  readonly #removedKeys = new RemovedKeys()
  readonly #formerLimits = new FormerLimits()
  readonly #allowances = new AllowanceQueue()
  #capabilities: readonly string[] = []
  #view: AccountsView | null = null

  constructor(megabits: number, eventsIntervalMs: number | null) {
    this.#usage = new UsageTable(this.#users, megabits)
    this.#writer = new UsageWriter(this.#usage)
    this.#events = new UsageEvents(this.#usage, eventsIntervalMs)
    const isDeclared = (): boolean => this.#capabilities.includes(SUSPENSION_EVENTS)
    this.#suspensionEvents = new SuspensionEvents(this.#suspensions, eventsIntervalMs !== null, isDeclared)
  }

  apply(changes: StateChanges): void {
    this.#capabilities = changes.capabilities ?? this.#capabilities
    const { put, drop } = changes.resources
    for (const { id, name } of [...drop.map(id => ({ id, name: '' })), ...put]) {
      const former = this.#users.get(id)?.name
      if (former !== undefined && former !== name) this.#usage.keepName(former, steadyNow())
    }
    for (const id of drop) if (this.#rows.delete(id) && this.#users.delete(id)) this.#view = null
    for (const row of put) {
      if (row.kind !== USER.name) continue
      this.#users.set(row.id, userOf(row))
      this.#rows.set(row.id, row)
      this.#view = null
    }
    for (const table of [this.#usage, this.#writer, this.#events, this.#proxies, this.#removedKeys, this.#formerLimits])
      table.apply(changes)
    this.#suspensions.apply(changes)
  }

  readonly #expectSupported: AccountsView['expectSupported'] = users => {
    const problem = upgradeProblem(users, this.#capabilities)
    if (problem !== null) throw new Error(problem)
  }

  view(): AccountsView {
    this.#usage.checkRoster(steadyNow())
    this.#view ??= {
      users: [...this.#users.values()],
      rows: this.#rows,
      usage: this.#usage,
      writer: this.#writer,
      saves: this.#saves,
      events: this.#events,
      suspensionEvents: this.#suspensionEvents,
      proxies: this.#proxies,
      removedKeys: this.#removedKeys,
      formerLimits: this.#formerLimits,
      allowances: this.#allowances,
      mayPublishKept: () => mayPublishKept(this.#capabilities),
      upgradeProblem: users => upgradeProblem(users, this.#capabilities),
      expectSupported: this.#expectSupported
    }
    return this.#view
  }
}
