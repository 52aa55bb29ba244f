/**
 * The reconciler of the role. Each round reads the reports of the nodes, advances the machines at every provider,
 * scales the pools, and watches the budgets.
 */

import { type Provider, ProviderError } from '@hivemind/clouds'
import { isLeaving } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { BudgetUse } from './budgets/budget-notices.ts'
import { BudgetWatch, budgetUsesOf, type Notifier } from './budgets/budget-watch.ts'
import { type Config, hasProvider } from './config.ts'
import { LoadLog } from './demand/load-log.ts'
import { recordLineage, updateMarks } from './machines/machine-records.ts'
import { OrphanWatch } from './machines/orphans.ts'
import { needsConfirmation } from './machines/ownership.ts'
import { PriceList } from './machines/price-list.ts'
import { ProviderTurns } from './machines/provider-turns.ts'
import { Provisioner } from './machines/provisioner.ts'
import { DECISION_EVENT, readDecision } from './policy/decision-log.ts'
import { isLost, type Statistic } from './policy/load-policy.ts'
import { followsConnections, type MachineRow, type PoolRow, type ProviderName } from './pool.ts'
import {
  type Condition,
  dataProblems,
  type Failure,
  type FleetStatus,
  hiddenProblems,
  leftoverRefusals,
  obstacleProblems,
  overloadProblems,
  type PoolStatus,
  poolProblems,
  stalledDrains,
  uncheckedProblems,
  untrackedProblems
} from './problems.ts'
import { Presence, ReportLog } from './reports/connection-reports.ts'
import { WaitLog } from './reports/wait-log.ts'
import { Scaler, scaledMachine } from './scaler.ts'
import { hasObstacle } from './stored.ts'
import type { FleetContext, FleetView } from './view.ts'

/** The clock and the outside services of the fleet, which tests replace. */
export interface FleetEnvironment {
  /** Milliseconds since 1970. */
  readonly now: () => number
  readonly openProvider: (name: ProviderName, context: FleetContext) => Promise<Provider>
  readonly notify: Notifier
}

/** A new holder reads this many recorded decisions, to learn at which load each pool has grown. */
const HISTORY_MAX = 1_000

interface ProviderState {
  readonly provisioner: Provisioner
  readonly prices: PriceList
  readonly orphans: OrphanWatch
}

export class Fleet {
  readonly #environment: FleetEnvironment
  readonly scaler: Scaler
  readonly loads: LoadLog
  readonly #reports: ReportLog
  readonly #waits: WaitLog
  readonly #presence = new Presence()
  readonly #providers: ReadonlyMap<ProviderName, ProviderState>
  readonly #turns = new ProviderTurns()
  readonly #budgetWatch: BudgetWatch
  /** Why the last turn at a provider has failed. */
  readonly #failures = new Map<ProviderName, Failure>()

  constructor(environment: FleetEnvironment, { reportSeconds, budget, providers, lineage }: Config) {
    this.#environment = environment
    this.#reports = new ReportLog(reportSeconds * 1_000)
    this.loads = new LoadLog(environment.now)
    this.#waits = new WaitLog(reportSeconds * 1_000, this.loads)
    this.#providers = new Map(
      Object.keys(providers).map(name => {
        const prices = new PriceList(environment.now)
        const provisioner = new Provisioner(environment.now, this.#reports, prices)
        return [name, { provisioner, prices, orphans: new OrphanWatch() }]
      })
    )
    this.#budgetWatch = new BudgetWatch(environment)
    this.scaler = new Scaler({
      now: environment.now,
      budget,
      reports: this.#reports,
      waits: this.#waits,
      pricesOf: pool => this.#providers.get(pool.provider)?.prices,
      holdOf: ({ provider }, view) => {
        if (needsConfirmation(view, { lineage })) return 'this cluster may be a copy'
        const hidden = this.#providers.get(provider)?.provisioner.hidden.size ?? 0
        return hidden === 0 ? '' : 'the token may belong to another project'
      }
    })
  }

  /** Begin with what earlier holders of the role have learned, as far as it is in the log. */
  static async start(environment: FleetEnvironment, { config, history, view }: FleetContext): Promise<Fleet> {
    const fleet = new Fleet(environment, config)
    for (const pool of view.pools)
      fleet.#providers.get(pool.provider)?.provisioner.startFailures.resume(pool, view.machines)
    for (const { payload } of await history(DECISION_EVENT, HISTORY_MAX)) {
      const record = readDecision(payload)
      if (record !== null) fleet.#waits.learn(record)
    }
    return fleet
  }

  /** @throws the first error that is not a provider's, when everything else has been done */
  async reconcile(context: FleetContext): Promise<void> {
    const {
      view,
      config: { reportSeconds }
    } = context
    context.again(Date.now() + reportSeconds * 1_000)
    const now = this.#environment.now()
    this.#waits.update(view, now)
    const reports = this.#presence.addTo({ ...view, reports: this.#waits.addRequests(view, now) }, now)
    this.#reports.update({ ...view, reports }, now)
    if (needsConfirmation(view, context.config)) return context.report('waiting for an admin: hivemind problems')
    await recordLineage(context)
    await updateMarks(context)
    for (const pool of view.pools.filter(followsConnections)) this.#recordConnections(pool, view, now)
    const provision = async (name: ProviderName, state: ProviderState) => await this.#provision(name, state, context)
    const { busy, errors } = await this.#turns.take(this.#providers, provision, context)
    const exhausted = await this.scaler.scale(context, busy)
    const problem = await this.#budgetWatch.notify(this.budgetUses(context, exhausted), context)
    await this.loads.save(context)
    if (errors.length > 0) throw errors[0]
    const states = context.view.machines.map(machine => this.conditionOf(machine, context.view).state)
    context.report([summaryOf(states, context), ...(problem === null ? [] : [problem])].join('; '))
  }

  /**
   * Record the connections of a pool for `scale load`. A late report leaves a gap, because the sum would be too low.
   */
  #recordConnections(pool: PoolRow, view: FleetView, now: number): void {
    const own = view.machines.filter(
      one => one.pool === pool.name && (one.state === 'ready' || one.state === 'draining')
    )
    if (own.some(({ name }) => this.#reports.statistic(name, now) === 'unknown')) return
    const point = { load: 0, capacity: 0, forecast: null, machines: 0 }
    for (const { name, state, spare } of own) {
      const { active = 0, capacity = 0 } = this.#reports.current(name, now) ?? {}
      point.load += active
      if (state !== 'ready' || spare === true) continue
      point.capacity += capacity
      point.machines++
    }
    this.loads.of(pool, view).history.add(point, now)
  }

  /** An unused provider may well lack a token, so its errors are no problem. */
  async #searchUnused(name: ProviderName, orphans: OrphanWatch, context: FleetContext): Promise<void> {
    const list = async () => await (await this.#environment.openProvider(name, context)).list(context.cluster.id)
    await orphans
      .searchUnused(list, context.view.machines, this.#environment.now())
      .catch((error: Error) => context.log('debug', `cannot list orphaned machines at ${name}: ${error.message}`))
  }

  async #provision(name: ProviderName, state: ProviderState, context: FleetContext): Promise<void> {
    const { provisioner, prices, orphans } = state
    const { view } = context
    const machines = view.machines.filter(({ provider }) => provider === name)
    const pools = view.pools.filter(({ provider }) => provider === name)
    if (machines.length + pools.length === 0) return await this.#searchUnused(name, orphans, context)
    // The problem `provider-refuses` reports the errors of a provider, and the next round tries again.
    const fail = (error: Error, isProviders = error instanceof ProviderError): null => {
      const isNew = this.#failures.get(name)?.message !== error.message
      this.#failures.set(name, { message: error.message, isProviders })
      if (!isProviders) throw error
      if (isNew) context.log('warn', `a request to ${name} has failed: ${error.message}`)
      return null
    }
    const provider = await this.#environment.openProvider(name, context).catch((error: Error) => fail(error, true))
    if (provider === null) return
    await prices
      .read(provider, pools)
      .catch((error: Error) => context.log('warn', `the prices of ${name} cannot be read: ${error.message}`))
    context.progress() // A slow provider may take half a minute for each request.
    try {
      await provisioner.advance(machines, provider, context)
      if (provisioner.refusal === null) this.#failures.delete(name)
      else this.#failures.set(name, { message: provisioner.refusal, isProviders: true })
    } catch (error) {
      fail(error as Error)
    } finally {
      if (provisioner.listing !== null) orphans.observe(provisioner.listing.instances, view.machines)
    }
  }

  budgetUses(
    context: Pick<FleetContext, 'view' | 'config'>,
    exhausted: ReadonlySet<string | null>
  ): readonly BudgetUse[] {
    return budgetUsesOf(context, exhausted, pool => this.scaler.priceOf(pool), this.#environment.now())
  }

  /** The status from which problems and metrics are derived. */
  status({ view, config }: Pick<FleetContext, 'view' | 'config'>): FleetStatus {
    const now = this.#environment.now()
    const isServed = ({ provider }: PoolRow): boolean => hasProvider(config, provider)
    const pools = view.pools.filter(isServed)
    const exhausted = pools
      .filter(pool => this.scaler.decide(pool, view).decision.isOverBudget)
      .flatMap(pool => this.scaler.exhausted(pool, view))
    const unserved = view.pools
      .filter(pool => !isServed(pool))
      .map(({ name, provider }) => ({ name, problem: `the settings of the role have no provider ${provider}` }))
    return {
      pools: pools.map(pool => this.#statusOf(pool, view)),
      invalid: [...view.invalid, ...unserved],
      budgets: this.budgetUses({ view, config }, new Set(exhausted)),
      now
    }
  }

  /** The problems of missing spares, stopped refreshes, unchecked ports, and hidden, orphaned or staying machines. */
  obstacles(view: FleetView): readonly Problem[] {
    const leaving = view.machines.filter(isLeaving).map(({ name, reason: why }) => ({ name, why }))
    const hidden = view.machines.filter(one => this.isHidden(one))
    return [
      ...hiddenProblems(hidden),
      ...untrackedProblems(view.machines),
      ...view.pools.flatMap(pool => this.#obstaclesOf(pool, view)),
      ...dataProblems(leaving, view),
      ...stalledDrains(view, this.#environment.now()),
      ...[...this.#providers].flatMap(([provider, { orphans }]) => orphans.problems(provider)),
      ...[...this.#failures].flatMap(([provider, failure]) => leftoverRefusals(view, provider, failure))
    ]
  }

  #obstaclesOf(pool: PoolRow, view: FleetView): readonly Problem[] {
    const explained = this.scaler.decide(pool, view)
    const { obstacles = {} } = explained.decision
    const { surplus = [], outdated = [] } = obstacles
    const wanted = [...new Set([...surplus, ...outdated])].map(name => ({
      name,
      why: surplus.includes(name) ? 'its pool does not need it' : 'a refresh is to replace it'
    }))
    return [
      ...overloadProblems(explained),
      ...obstacleProblems(pool, obstacles),
      ...dataProblems(wanted, view),
      ...uncheckedProblems(pool, view.machines)
    ]
  }

  /** The first problem of a pool, for lists; empty for none. */
  problemOf(pool: PoolRow, view: FleetView): string {
    const problems = poolProblems(this.#statusOf(pool, view), this.#environment.now())
    return (problems[0] ?? this.#obstaclesOf(pool, view)[0])?.cause ?? ''
  }

  #statusOf(pool: PoolRow, view: FleetView): PoolStatus {
    const { name, provider, minimum } = pool
    return {
      name,
      provider,
      minimum,
      reasons: this.scaler.decide(pool, view).decision.reasons,
      machines: view.machines
        .filter(one => one.pool === name)
        .map(one => ({ name: one.name, isRefused: hasObstacle(one, 'refused'), ...this.conditionOf(one, view) })),
      failure: this.#failures.get(provider) ?? null,
      startFailure: this.#providers.get(provider)?.provisioner.startFailures.causeOf(pool) ?? null
    }
  }

  /** The state of a machine as users see it. Beyond the states in the log, it can be `spare` or `unreachable`. */
  conditionOf(machine: MachineRow, view: FleetView): Condition {
    const { name, state, since, reason } = machine
    const now = this.#environment.now()
    if (!isLost(scaledMachine(machine, view), this.statistic(name), now))
      return { state: state === 'ready' && machine.spare ? 'spare' : state, since, reason }
    return {
      state: 'unreachable',
      since: Math.max(since, now - this.#reports.silentMs(name, now)),
      reason:
        state === 'draining'
          ? `${reason}; its node does not answer`
          : 'its node does not answer; it is kept, as people may be connected, and another one may take its place'
    }
  }

  /** Whether the present token of its provider does not show a machine. */
  isHidden({ name, provider }: MachineRow): boolean {
    return this.#providers.get(provider)?.provisioner.hidden.has(name) === true
  }

  statistic(node: string): Statistic {
    return this.#reports.statistic(node, this.#environment.now())
  }
}

function summaryOf(states: ReadonlyArray<Condition['state']>, { view, config }: FleetContext): string {
  const { machines, pools, invalid } = view
  const groups = Map.groupBy(states, state => state)
  const counts = [...groups].map(([state, some]) => `${some.length} ${state}`).join(', ') || 'no machines'
  const named = new Set([...machines, ...pools].map(({ provider }) => provider))
  const missing = [...named]
    .filter(name => !hasProvider(config, name))
    .map(name => {
      const [left, idle] = [machines, pools].map(some => some.filter(({ provider }) => provider === name).length)
      return `provider ${name} is not configured, so ${left} machines and ${idle} pools there are left alone`
    })
  return [counts, ...missing, ...invalid.map(({ name, problem }) => `pool ${name}: ${problem}`)].join('; ')
}
