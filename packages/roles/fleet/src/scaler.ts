/**
 * Grows and shrinks the pools: collects the inputs of the policy, records its decision in the log, and writes the
 * resources of the machines. The provisioner then creates and deletes them at the provider.
 */

import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { MachineState } from '@hivemind/contracts'
import { SerialQueue } from '@hivemind/system'
import { type Cause, deletionStateOf, enterState } from './machines/machine-records.ts'
import type { PriceList } from './machines/price-list.ts'
import { poolMarks, withMarks } from './marks.ts'
import { announcedAt, slowestStartMs } from './policy/announcements.ts'
import { type Change, type Decision, isChange } from './policy/change.ts'
import {
  causeOfDecision,
  DECISION_EVENT,
  DecisionFilter,
  decideOn,
  type Inputs,
  recordOf
} from './policy/decision-log.ts'
import type { ScaledMachine } from './policy/load-policy.ts'
import { isOutdated } from './policy/refresh.ts'
import { billedOf, MACHINES, type MachineRow, POOLS, type PoolRow, type ProviderName, weightsOf } from './pool.ts'
import { outsideRoom, type ReportLog } from './reports/connection-reports.ts'
import type { WaitLog } from './reports/wait-log.ts'
import { affordable, budgetsOf } from './spending.ts'
import { hasObstacle } from './stored.ts'
import type { FleetContext, FleetView } from './view.ts'

export interface ScalerOptions {
  readonly now: () => number
  /** The monthly budget of all pools together, in cents; 0 for none. */
  readonly budget: number
  readonly reports: ReportLog
  readonly waits: WaitLog
  /** Undefined for a provider that is not in the settings. */
  readonly pricesOf: (pool: PoolRow) => PriceList | undefined
  /** Why a pool must neither grow nor shrink although nobody has paused it; empty if it may. */
  readonly holdOf: (pool: PoolRow, view: FleetView) => string
}

/** A decision, and what it was made from. */
export interface ExplainedDecision {
  readonly inputs: Inputs
  readonly decision: Decision
}

/** States of machines that the provider has, and that nobody deletes yet. */
const EXISTING: ReadonlySet<MachineState> = new Set(['booting', 'joined', 'ready'])

export class Scaler {
  readonly #options: ScalerOptions
  readonly #filter = new DecisionFilter()
  readonly #turns = new SerialQueue()

  constructor(options: ScalerOptions) {
    this.#options = options
  }

  /** Highest price of a machine of a pool a month, in cents; null while it is not known. */
  priceOf(pool: PoolRow, size?: string): number | null {
    return this.#options.pricesOf(pool)?.highest(pool, size) ?? null
  }

  /** What the policy of a pool wants now, and why. */
  decide(pool: PoolRow, view: FleetView): ExplainedDecision {
    const { ledger } = view
    const machines = billedOf(view.machines)
    const at = this.#options.now()
    const own = machines.filter(machine => machine.pool === pool.name)
    const price = this.priceOf(pool)
    const waits = this.#options.waits.waits(pool, view, at)
    const choices = this.#options.pricesOf(pool)?.choices(pool)
    const announced = announcedAt(pool.announcements, slowestStartMs(own), at)
    const inputs: Inputs = {
      pool: pool.name,
      at,
      ...(waits === undefined ? {} : { waits }),
      policy: {
        ...pool,
        price: price ?? 0,
        ...(announced === null ? {} : { announced }),
        ...(choices && { choices }),
        paused: pool.paused || this.#options.holdOf(pool, view),
        outside: outsideRoom(view, node => this.#options.reports.statistic(node, at)),
        affordable: affordable(price, budgetsOf(pool, this.#options.budget), machines, ledger, at)
      },
      machines: own.map(machine => ({
        ...scaledMachine(machine, view),
        statistic: this.#options.reports.statistic(machine.name, at),
        ageMs: this.#options.reports.ageMs(machine.name, at),
        price: pool.price || machine.price
      }))
    }
    return { inputs, decision: decideOn(inputs) }
  }

  /**
   * @param busy - the providers whose machines must not be changed in this round
   * @returns the budgets that forbid a machine which is needed: names of pools, and null for that of all
   */
  async scale(context: FleetContext, busy: ReadonlySet<ProviderName>): Promise<ReadonlySet<string | null>> {
    const exhausted = new Set<string | null>()
    for (const pool of context.view.pools.filter(({ provider }) => context.config.providers[provider] !== undefined)) {
      const mayChange = !busy.has(pool.provider)
      if (mayChange) await this.#addPrice(pool, context)
      await this.inTurn(async () => {
        const explained = this.decide(pool, context.view)
        const { isOverBudget = false } = explained.decision
        for (const budget of isOverBudget ? this.exhausted(pool, context.view) : []) exhausted.add(budget)
        if (mayChange) await this.#change(pool, explained, context)
      })
    }
    const { poolNames, machines } = context.view
    const removed = machines.filter(({ pool, state }) => EXISTING.has(state) && !poolNames.includes(pool))
    for (const machine of removed.filter(({ provider }) => !busy.has(provider))) {
      const change = { state: deletionStateOf(machine), reason: 'its pool was removed' }
      await enterState(machine, change, this.#options.now(), context, { removed: `${POOLS.name}/${machine.pool}` })
    }
    return exhausted
  }

  /** Machines that were created before their price was known count for the budgets from now on. */
  async #addPrice(pool: PoolRow, { view: { machines }, resources }: FleetContext): Promise<void> {
    const price = this.priceOf(pool) ?? 0
    const unpriced = price === 0 ? [] : machines.filter(machine => machine.pool === pool.name && machine.price === 0)
    for (const { row } of unpriced) {
      const grounds = { cause: row.changedIndex, reason: 'its price is known now' }
      await resources.change(row, { definition: { ...row.definition, price } }, grounds)
    }
  }

  exhausted(pool: PoolRow, { machines, ledger }: FleetView): ReadonlyArray<string | null> {
    const price = this.priceOf(pool)
    return price === null
      ? []
      : budgetsOf(pool, this.#options.budget)
          .filter(budget => affordable(price, [budget], billedOf(machines), ledger, this.#options.now()) === 0)
          .map(({ pool }) => pool)
  }

  async #change(pool: PoolRow, { inputs, decision }: ExplainedDecision, context: FleetContext): Promise<void> {
    const { change, reasons } = decision
    if (!this.#filter.isNew(pool.name, decision, inputs.at)) return
    const payload = recordOf(inputs, decision)
    const recorded = await context.propose(
      { type: 'event-appended', body: { event: DECISION_EVENT, payload } },
      causeOfDecision(pool, inputs, decision, context.view)
    )
    this.#options.waits.learn(payload)
    if (!isChange(change)) return
    const reason = reasons.join('; ').slice(0, 512)
    if (change.failure !== undefined) await stopRefresh(pool, change.failure, context, recorded)
    await this.#changeMachines(change, reason, context, recorded)
    const { spare, replaces } = change
    const purpose = { ...(spare && { spare }), ...(replaces === undefined ? {} : { replaces }) }
    for (let created = 0; created < change.create; created++) {
      const size = change.sizes?.[created] ?? pool.size
      const weight = weightsOf(pool).get(size)
      await this.createMachine(pool, reason, context, recorded, {
        ...purpose,
        ...(weight !== undefined && { size, weight })
      })
    }
  }

  /**
   * Machines get traffic before others lose it, so a crash in between leaves too much capacity, and never too little.
   */
  async #changeMachines(change: Change, reason: string, context: FleetContext, cause: Cause): Promise<void> {
    const { keep, drain, promote = [], demote = [], retire } = change
    const now = this.#options.now()
    const named = (names: readonly string[]): readonly MachineRow[] =>
      context.view.machines.filter(({ name }) => names.includes(name))
    for (const machine of named([...keep, ...promote]))
      await enterState(machine, { state: 'ready', reason, ...(machine.spare && { spare: false }) }, now, context, cause)
    for (const machine of named(demote)) {
      const { state, since } = machine
      const why = state === 'ready' ? 'a spare has taken its place' : machine.reason
      await enterState(machine, { state, reason: why, spare: true }, since, context, cause)
    }
    for (const machine of named(drain)) {
      const state = deletionStateOf(machine)
      await enterState(machine, { state, reason, ...(retire && { retired: true }) }, now, context, cause)
    }
  }

  /**
   * Run `work` after all earlier work. So two callers cannot both pass a check of the limits, and both create a
   * machine.
   */
  async inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    return await this.#turns.run(work)
  }

  /** Write that a machine is wanted. @returns its name */
  async createMachine(
    pool: PoolRow,
    reason: string,
    { resources, log }: Pick<FleetContext, 'resources' | 'log'>,
    cause?: Cause,
    purpose: Pick<MachineRow, 'spare' | 'replaces' | 'size' | 'weight'> = {}
  ): Promise<string> {
    const name = `${pool.name}-${randomBytes(4).toString('hex')}`
    const definition = {
      pool: pool.name,
      provider: pool.provider,
      state: 'wanted',
      since: this.#options.now(),
      reason,
      instance: '',
      price: this.priceOf(pool, purpose.size) ?? 0,
      ...purpose,
      ...(pool.refresh && { generation: pool.refresh.generation })
    }
    await resources.create(MACHINES.name, name, { definition, tags: withMarks({}, poolMarks(pool)) }, { cause })
    log('info', `machine ${name} is wanted: ${reason}`)
    return name
  }
}

async function stopRefresh(
  { id, name, refresh }: PoolRow,
  failure: string,
  { resources, view }: FleetContext,
  cause: Cause
): Promise<void> {
  const why = view.machines.find(
    one =>
      one.pool === name &&
      one.state === 'failed' &&
      one.replaces !== undefined &&
      !one.retired &&
      !isOutdated(one, { refresh })
  )?.reason
  const stopped = { ...refresh, failure: (why === undefined ? failure : `${failure}: ${why}`).slice(0, 512) }
  // An operator may have begun another refresh meanwhile, which must not be stopped.
  await resources.change(
    { id },
    ({ definition }) =>
      isDeepStrictEqual(definition['refresh'], refresh) ? { definition: { ...definition, refresh: stopped } } : null,
    { cause, reason: `its refresh stops: ${stopped.failure}` }
  )
}

export function scaledMachine(machine: MachineRow, { nodes, pools }: FleetView): ScaledMachine {
  const { name, pool, state, since, retired, spare, generation, replaces, weight } = machine
  // A refused or unreached machine adds no capacity, but ordering a further machine would not help either.
  const refused = hasObstacle(machine, 'refused') || hasObstacle(machine, 'unreached')
  const bootSeconds = pools.find(({ name }) => name === pool)?.bootSeconds
  const { reachable = false, contents = '' } = nodes.find(node => node.name === name) ?? {}
  const holdsData = contents !== '' || undefined
  const optional = Object.entries({ bootSeconds, spare, generation, replaces, weight, holdsData })
  return {
    name,
    state,
    since,
    retired,
    reachable,
    refused,
    ...Object.fromEntries(optional.filter(([, value]) => value !== undefined))
  }
}
