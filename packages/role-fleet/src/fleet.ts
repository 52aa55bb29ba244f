/** The fleet: provisions machines at all providers, and has the pools grow and shrink. */

import { randomBytes } from 'node:crypto'
import { type Provider, ProviderError } from '@hivemind/clouds'
import type { MachineState } from '@hivemind/contracts'
import { BudgetWatch, usesOf } from './budgets/budget-watch.ts'
import type { Notifier } from './budgets/notifier.ts'
import { affordable, budgetsOf } from './budgets/spending.ts'
import type { Config } from './config.ts'
import { deletionStateOf, enterState } from './machines/machine-records.ts'
import { PriceList } from './machines/price-list.ts'
import { type FleetContext, Provisioner, REFUSED } from './machines/provisioner.ts'
import { billedOf, MACHINES, type MachineRow, type PoolRow, PROVIDERS, type ProviderName } from './pool.ts'
import { type Failure, type PoolSituation, poolProblems, type Situation } from './problems.ts'
import { announcedAt, startMsOf } from './scaling/announcements.ts'
import {
  DECISION_EVENT, DecisionFilter, decideOn, type Inputs, isChange, readDecision, recordOf
} from './scaling/decision-log.ts'
import { outsideRoom } from './scaling/outside-room.ts'
import { type Decision, isLost, type ScaledMachine, type Statistic } from './scaling/policy.ts'
import { ReportLog } from './scaling/report-log.ts'
import type { FleetView } from './view.ts'
import { WaitLog } from './waits/wait-log.ts'

export interface FleetNeeds {
  /** Milliseconds since 1970. */
  readonly now: () => number
  readonly openProvider: (name: ProviderName, context: FleetContext) => Promise<Provider>
  readonly notify: Notifier
}

/** A decision, and what it was made from. */
export interface ExplainedDecision { readonly inputs: Inputs, readonly decision: Decision }

/** State of a machine, since when, and why. */
export interface Condition extends Pick<MachineRow, 'since' | 'reason'> { readonly state: MachineState | 'unreachable' }

/** States of machines that the provider has, and that nobody deletes yet. */
const EXISTING: ReadonlySet<MachineState> = new Set(['booting', 'joined', 'ready'])

/** Decisions that a new holder learns from. */
const HISTORY_MAX = 1_000

interface Supply { readonly provisioner: Provisioner, readonly prices: PriceList }

export class Fleet {
  readonly #needs: FleetNeeds
  readonly #budget: number
  readonly #reports: ReportLog
  readonly #waits: WaitLog
  readonly #supplies: ReadonlyMap<ProviderName, Supply>
  readonly #filter = new DecisionFilter()
  readonly #budgetWatch: BudgetWatch
  /** Why the last turn at a provider has failed. */
  readonly #failures = new Map<ProviderName, Failure>()
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor (needs: FleetNeeds, { reportSeconds, budget }: Pick<Config, 'reportSeconds' | 'budget'>) {
    this.#needs = needs
    this.#budget = budget
    this.#reports = new ReportLog(reportSeconds * 1_000)
    this.#waits = new WaitLog(reportSeconds * 1_000)
    this.#supplies = new Map(PROVIDERS.map(name => {
      const prices = new PriceList(needs.now)
      return [name, { provisioner: new Provisioner(needs.now, this.#reports, prices), prices }]
    }))
    this.#budgetWatch = new BudgetWatch(needs)
  }

  /** Begin with what earlier holders of the role have learned, as far as it is in the log. */
  static async start (needs: FleetNeeds, { config, history }: FleetContext): Promise<Fleet> {
    const fleet = new Fleet(needs, config)
    for (const { payload } of await history(DECISION_EVENT, HISTORY_MAX)) {
      const record = readDecision(payload)
      if (record !== null) fleet.#waits.learn(record)
    }
    return fleet
  }

  /** @throws the first error, when everything else has been done */
  async reconcile (context: FleetContext): Promise<void> {
    const { view, config: { providers, reportSeconds } } = context
    context.again(this.#needs.now() + reportSeconds * 1_000)
    const now = this.#needs.now()
    this.#waits.update(view, now)
    this.#reports.update({ ...view, reports: this.#waits.addRequests(view, now) }, now)
    const used = [...this.#supplies].filter(([name]) => providers[name] !== undefined)
    const results = await Promise.allSettled(
      used.map(async ([name, supply]) => await this.#supply(name, supply, context))
    )
    const exhausted = await this.#scale(context)
    const problem = await this.#budgetWatch.notify(exhausted, context)
    const failed = results.find(({ status }) => status === 'rejected')
    if (failed?.status === 'rejected') throw failed.reason
    const states = context.view.machines.map(machine => this.conditionOf(machine, context.view).state)
    context.report([summaryOf(states, context), ...problem === null ? [] : [problem]].join('; '))
  }

  async #supply (name: ProviderName, { provisioner, prices }: Supply, context: FleetContext): Promise<void> {
    const { view } = context
    const machines = view.machines.filter(({ provider }) => provider === name)
    const pools = view.pools.filter(({ provider }) => provider === name)
    if (machines.length + pools.length === 0) return
    const fail = (error: Error, isProviders = error instanceof ProviderError): never => {
      this.#failures.set(name, { message: error.message, isProviders })
      throw error
    }
    const provider = await this.#needs.openProvider(name, context).catch((error: Error) => fail(error, true))
    await prices.read(provider, pools)
      .catch((error: Error) => context.log('warn', `the prices of ${name} cannot be read: ${error.message}`))
    await provisioner.advance(machines, provider, context).catch(fail)
    if (provisioner.refusal === null) this.#failures.delete(name)
    else this.#failures.set(name, { message: provisioner.refusal, isProviders: true })
  }

  /** All that problems and metrics are made from. */
  situation ({ view, config }: Pick<FleetContext, 'view' | 'config'>): Situation {
    const now = this.#needs.now()
    const isServed = ({ provider }: PoolRow): boolean => config.providers[provider] !== undefined
    const pools = view.pools.filter(isServed)
    const exhausted = pools.filter(pool => this.decide(pool, view).decision.isOverBudget)
      .flatMap(pool => this.#exhausted(pool, view))
    const unserved = view.pools.filter(pool => !isServed(pool))
      .map(({ name, provider }) => ({ name, problem: `the settings of the role have no provider ${provider}` }))
    return {
      pools: pools.map(pool => this.#situationOf(pool, view)), invalid: [...view.invalid, ...unserved],
      budgets: usesOf({ view, config }, new Set(exhausted), now), now
    }
  }

  /** The first problem of a pool, for lists; empty for none. */
  problemOf (pool: PoolRow, view: FleetView): string {
    return poolProblems(this.#situationOf(pool, view), this.#needs.now())[0]?.cause ?? ''
  }

  #situationOf (pool: PoolRow, view: FleetView): PoolSituation {
    const { name, provider, minimum } = pool
    return {
      name, provider, minimum, reasons: this.decide(pool, view).decision.reasons,
      machines: view.machines.filter(one => one.pool === name)
        .map(one => ({ name: one.name, ...this.conditionOf(one, view) })),
      failure: this.#failures.get(provider) ?? null,
      startFailure: this.#supplies.get(provider)?.provisioner.startFailureOf(pool) ?? null
    }
  }

  /** Highest price of a machine of a pool a month, in cents; null while it is not known. */
  priceOf (pool: PoolRow): number | null { return this.#supplies.get(pool.provider)?.prices.highest(pool) ?? null }

  /** What the policy of a pool wants now, and why. */
  decide (pool: PoolRow, view: FleetView): ExplainedDecision {
    const { ledger, balancers } = view
    const machines = billedOf(view.machines)
    const at = this.#needs.now()
    const own = machines.filter(machine => machine.pool === pool.name)
    const price = this.priceOf(pool)
    const waits = this.#waits.waits(pool, balancers, at)
    const announced = announcedAt(pool.announcements, startMsOf(own), at)
    const inputs: Inputs = {
      pool: pool.name, at, ...waits === undefined ? {} : { waits },
      policy: {
        ...pool, price: price ?? 0, ...announced === null ? {} : { announced },
        outside: outsideRoom(view, node => this.statistic(node)),
        affordable: affordable(price, budgetsOf(pool, this.#budget), machines, ledger, at)
      },
      machines: own.map(machine => ({
        ...scaledMachine(machine, view), statistic: this.statistic(machine.name),
        ageMs: this.#reports.ageMs(machine.name, at), price: pool.price || machine.price
      }))
    }
    return { inputs, decision: decideOn(inputs) }
  }

  /** How a machine is, which the log does not say of one whose node does not answer. */
  conditionOf (machine: MachineRow, view: FleetView): Condition {
    const { name, state, since, reason } = machine
    const now = this.#needs.now()
    if (!isLost(scaledMachine(machine, view), this.statistic(name), now)) return { state, since, reason }
    return {
      state: 'unreachable', since: Math.max(since, now - this.#reports.silentMs(name, now)),
      reason: state === 'draining' ? `${reason}; its node does not answer`
        : 'its node does not answer; it is kept, as people may be connected, and another one may take its place'
    }
  }

  statistic (node: string): Statistic { return this.#reports.statistic(node, this.#needs.now()) }

  /** @returns the budgets that forbid a machine which is needed: names of pools, and null for that of all */
  async #scale (context: FleetContext): Promise<ReadonlySet<string | null>> {
    const exhausted = new Set<string | null>()
    for (const pool of context.view.pools.filter(({ provider }) => context.config.providers[provider] !== undefined)) {
      await this.#addPrice(pool, context)
      await this.inTurn(async () => {
        const explained = this.decide(pool, context.view)
        const { isOverBudget = false } = explained.decision
        for (const budget of isOverBudget ? this.#exhausted(pool, context.view) : []) exhausted.add(budget)
        await this.#change(pool, explained, context)
      })
    }
    const { poolNames, machines } = context.view
    const removed = machines.filter(({ pool, state }) => EXISTING.has(state) && !poolNames.includes(pool))
    for (const machine of removed) {
      const change = { state: deletionStateOf(machine), reason: 'its pool was removed' }
      await enterState(machine, change, this.#needs.now(), context)
    }
    return exhausted
  }

  /** Machines that were created before their price was known count for the budgets from now on. */
  async #addPrice (pool: PoolRow, { view: { machines }, resources }: FleetContext): Promise<void> {
    const price = this.priceOf(pool) ?? 0
    const unpriced = price === 0 ? [] : machines.filter(machine => machine.pool === pool.name && machine.price === 0)
    for (const { row } of unpriced)
      await resources.change(row, { definition: { ...row.definition, price } }, { cause: pool.changedIndex })
  }

  #exhausted (pool: PoolRow, { machines, ledger }: FleetView): ReadonlyArray<string | null> {
    const price = this.priceOf(pool)
    return price === null ? [] : budgetsOf(pool, this.#budget)
      .filter(budget => affordable(price, [budget], billedOf(machines), ledger, this.#needs.now()) === 0)
      .map(({ pool }) => pool)
  }

  async #change (pool: PoolRow, { inputs, decision }: ExplainedDecision, context: FleetContext): Promise<void> {
    const { change, reasons } = decision
    if (!this.#filter.isNew(pool.name, decision, inputs.at)) return
    const payload = recordOf(inputs, decision)
    const recorded = await context.propose(
      { type: 'event-appended', body: { event: DECISION_EVENT, payload } }, { cause: pool.changedIndex }
    )
    this.#waits.learn(payload)
    if (!isChange(change)) return
    const reason = reasons.join('; ').slice(0, 512)
    const since = this.#needs.now()
    for (const [state, names] of [['ready', change.keep], ['draining', change.drain]] as const) {
      for (const machine of context.view.machines.filter(({ name }) => names.includes(name)))
        await enterState(machine, { state, reason }, since, context, recorded)
    }
    for (let created = 0; created < change.create; created++) await this.createMachine(pool, reason, context, recorded)
  }

  /** Check limits and create machines, one after the other, so that each check sees the machines before. */
  async inTurn<Result> (work: () => Promise<Result>): Promise<Result> {
    const result = this.#lastTurn.then(work)
    this.#lastTurn = result.catch(() => {})
    return await result
  }

  /** Write that a machine is wanted. @returns its name */
  async createMachine (
    pool: PoolRow, reason: string, { resources, log }: Pick<FleetContext, 'resources' | 'log'>,
    cause: Parameters<typeof enterState>[4]
  ): Promise<string> {
    const name = `${pool.name}-${randomBytes(4).toString('hex')}`
    const definition = {
      pool: pool.name, provider: pool.provider, state: 'wanted', since: this.#needs.now(), reason, instance: '',
      price: this.priceOf(pool) ?? 0
    }
    await resources.create(MACHINES.name, name, { definition }, { cause })
    log('info', `machine ${name} is wanted: ${reason}`)
    return name
  }
}

function scaledMachine (machine: MachineRow, { nodes, pools }: FleetView): ScaledMachine {
  const { name, pool, state, since, retired, reason } = machine
  const refused = state === 'wanted' && reason.startsWith(REFUSED)
  const bootSeconds = pools.find(({ name }) => name === pool)?.bootSeconds
  const reachable = nodes.some(node => node.name === name && node.reachable)
  return { name, state, since, retired, reachable, refused, ...bootSeconds === undefined ? {} : { bootSeconds } }
}

function summaryOf (states: ReadonlyArray<Condition['state']>, { view, config: { providers } }: FleetContext): string {
  const { machines, pools, invalid } = view
  const groups = Map.groupBy(states, state => state)
  const counts = [...groups].map(([state, some]) => `${some.length} ${state}`).join(', ') || 'no machines'
  const missing = PROVIDERS.filter(name => providers[name] === undefined).flatMap(name => {
    const [left, idle] = [machines, pools].map(some => some.filter(({ provider }) => provider === name).length)
    return left === 0 && idle === 0 ? []
      : [`the settings have no provider ${name}, so ${left} machines and ${idle} pools there are left alone`]
  })
  return [counts, ...missing, ...invalid.map(({ name, problem }) => `pool ${name}: ${problem}`)].join('; ')
}
