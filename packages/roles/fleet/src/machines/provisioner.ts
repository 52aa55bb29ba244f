/**
 * Provisioning at one provider: observes each machine, asks `machine-lifecycle.ts` for its next step, and performs that
 * step.
 *
 * If the answer to an order is lost, the machine is searched by its label, and given up within two minutes. If it
 * appears in the next 15 minutes after all, it is deleted, and its first hour counts towards the budgets.
 */
import { type Order, type Provider, ProviderError } from '@hivemind/clouds'
import { isUnreached, type MachineState } from '@hivemind/contracts'
import type { Obstacle } from '../marks.ts'
import {
  attachmentsOf,
  bootMsOf,
  type MachineRow,
  type Offer,
  offersIn,
  offersOf,
  POOLS,
  type PoolRow,
  weightsOf
} from '../pool.ts'
import type { ReportLog } from '../reports/connection-reports.ts'
import { serviceProblem } from '../reports/service-load.ts'
import { REASON_PREFIXES } from '../stored.ts'
import type { FleetContext, FleetView, NodeRow } from '../view.ts'
import { FirstBoot, newBootKey, withChecks, withReport } from './first-boot.ts'
import { nextStep, type Observation, type OrderError } from './machine-lifecycle.ts'
import {
  enterState,
  mark,
  removeMachine,
  removeNode,
  retireNode,
  revokeJoinToken,
  unreadyRoles
} from './machine-records.ts'
import { hiddenMachines } from './ownership.ts'
import type { Delay } from './port-checks.ts'
import type { PriceList } from './price-list.ts'
import { type Listing, ProviderAccess } from './provider-access.ts'
import { StartBackoff } from './start-backoff.ts'
import { backoffKeyOf, StartFailures } from './start-failures.ts'
import { markUntracked } from './untracked.ts'
import { userDataOf } from './user-data.ts'

/** States in which the provider's list decides what comes next. */
const NEEDS_LISTING: ReadonlySet<MachineState> = new Set(['requested', 'failed', 'deleting'])
/** States of machines that exist, and were not ready yet. */
const STARTING: ReadonlySet<MachineState> = new Set(['booting', 'joined'])
/** The drain time of machines whose pool was removed before they had marks. */
const DRAIN_SECONDS = 15

type Outcome = Pick<MachineRow, 'state' | 'reason'> &
  Partial<Pick<MachineRow, 'instance'>> & { readonly marks?: { readonly obstacle: Obstacle } }

export class Provisioner {
  readonly #now: () => number
  readonly #reports: ReportLog
  readonly #access: ProviderAccess
  readonly #backoff = new StartBackoff()
  readonly #dataGuard = new DataGuard()
  readonly startFailures = new StartFailures(this.#backoff)
  /** Errors that leave open whether a machine was created, by its name, while it is `requested`. */
  readonly #orderErrors = new Map<string, OrderError>()
  readonly #prices: PriceList
  readonly #firstBoot: FirstBoot
  #hidden: ReadonlySet<string> = new Set()

  constructor(now: () => number, reports: ReportLog, prices: PriceList) {
    this.#prices = prices
    this.#now = now
    this.#reports = reports
    this.#firstBoot = new FirstBoot(now)
    this.#access = new ProviderAccess(now)
  }

  /** Why the provider takes no requests for now; null if it does. */
  get refusal(): string | null {
    return this.#access.refusal
  }

  get listing(): Listing | null {
    return this.#access.listing
  }

  /** The machines that the token does not show. While there are any, an order might go to the wrong project. */
  get hidden(): ReadonlySet<string> {
    return this.#hidden
  }

  /** @throws the first error, when each machine has had its turn */
  async advance(machines: readonly MachineRow[], provider: Provider, context: FleetContext): Promise<void> {
    for (const name of this.#orderErrors.keys())
      if (!machines.some(one => one.name === name && one.state === 'requested')) this.#orderErrors.delete(name)
    this.#firstBoot.keepOnly(machines)
    // The list also has the public address, for which a machine that has joined may wait.
    const isBusy = machines.some(one => NEEDS_LISTING.has(one.state) || (one.state === 'joined' && isUnreached(one)))
    const listing = await this.#access.list(provider, context.cluster.id, isBusy).catch((error: unknown) => {
      // The provider refuses everything, as with a revoked token. Once that is repaired, orders need not wait for their
      // backoff.
      this.#backoff.forgetRefusals()
      throw error
    })
    if (listing === null) return
    context.progress()
    this.#hidden = hiddenMachines(machines, listing)
    const steps = machines.map(async before => {
      const isVisible = before.state !== 'wanted' && !this.#hidden.has(before.name)
      const failedStart = this.startFailures.marksOf(before, context.view.pools)
      const marked = await mark(before, { ...(isVisible && { account: listing.account }), ...failedStart }, context)
      const machine = await markUntracked(marked, this.#observe(marked, listing, context.view), context)
      await this.#advanceOne(machine, listing, provider, context).finally(context.progress)
    })
    const failed = (await Promise.allSettled(steps)).find(({ status }) => status === 'rejected')
    if (failed?.status === 'rejected') throw failed.reason
  }

  async #advanceOne(machine: MachineRow, listing: Listing, provider: Provider, context: FleetContext): Promise<void> {
    if (await this.#hasFailedLate(machine, provider, context)) return
    const now = this.#now()
    const seen = this.#observe(machine, listing, context.view)
    const instance = listing.instances.find(one => one.machine === machine.name)
    const closed = seen.node === 'reachable' ? await this.#firstBoot.reach(machine, instance, context) : null
    if (closed === undefined) return
    const isAsked = machine.state === 'joined' && seen.node === 'reachable' && seen.report !== null
    const delay = !isAsked
      ? closed
      : (delayFor(await unreadyRoles(machine, context)) ?? closed ?? delayFor(serviceProblem(machine, context.view)))
    const step = nextStep(machine, { ...seen, ...(isAsked && { unready: delay?.reason ?? null }) }, now)
    if (step.type !== 'delete') this.#dataGuard.reset(machine.name)
    switch (step.type) {
      case 'wait':
        return await this.#firstBoot.note(machine, delay, context)
      case 'enter': {
        const { type: _type, ...change } = step // The definition of a machine has no other fields.
        if (change.state === 'failed') change.reason = withReport(change.reason, machine)
        await enterState(machine, change, now, context)
        return this.#learn(machine, change, context)
      }
      case 'request':
        return await this.#request(machine, provider, context)
      case 'delete':
        if (!(await this.#dataGuard.allows(machine.name, context, now))) return
        await revokeJoinToken(machine, context)
        if (!(await retireNode(machine, context))) return
        // The provider cannot tell a former holder of the role from the present one, so the lease is checked first.
        await context.confirm()
        if (await this.#access.delete(provider, step.instance))
          context.log('info', `the provider has deleted machine ${machine.name}`)
        return
      case 'remove-node':
        return await removeNode(machine, now, context)
      case 'remove':
        return await removeMachine(machine, this.#now(), context)
    }
  }

  /** A provider may find a size sold out only after it has accepted the order. Then the next offer is tried at once. */
  async #hasFailedLate(machine: MachineRow, provider: Provider, context: FleetContext): Promise<boolean> {
    const failure = await this.#firstBoot.findFailure(machine, provider, this.#access)
    if (failure === null) return false
    const { offer, error } = failure
    const reason = `the provider could not create it: ${error.slice(0, 200)} (${offer.size} in ${offer.region})`
    await enterState(machine, { state: 'failed', reason }, this.#now(), context)
    const pool = context.view.pools.find(({ name }) => name === machine.pool)
    if (pool === undefined) return true
    this.#backoff.refusedLate(backoffKeyOf(pool), offer, this.#now())
    this.startFailures.note(pool, machine.name, reason, this.#now())
    return true
  }

  #observe(machine: MachineRow, { at, instances, deleted }: Listing, view: FleetView): Observation {
    const { name, since, pool, retired, drainSeconds = DRAIN_SECONDS, drainLimitSeconds = 0 } = machine
    const instance = instances.find(({ machine }) => machine === name)?.id
    const node = view.nodes.find(node => node.name === name)
    const settings = view.pools.find(({ name }) => name === pool)
    // Such a node runs no role that could take or report connections.
    const isIdle = node?.isPreparing === true || node?.isLeaving === true
    return {
      // A list from before the present state, or before the deletion, does not show that a machine is absent.
      instance: instance ?? (at > since && !this.#hidden.has(name) && !deleted.includes(name) ? null : undefined),
      node: node === undefined ? null : node.reachable ? 'reachable' : 'unreachable',
      report: isIdle ? { active: 0, at: this.#now() } : this.#reports.current(name, this.#now()),
      isPreparing: node?.isPreparing === true,
      drainMs: 1_000 * Number(drainSeconds),
      drainLimitMs: 1_000 * Number(drainLimitSeconds),
      bootMs: bootMsOf(settings),
      orderError: this.#orderErrors.get(name),
      holdsData: node !== undefined && node.contents !== '',
      runsReplicas: node?.runsReplicas === true,
      isUntracked: machine.untracked !== undefined,
      isRetired: retired || !view.poolNames.includes(pool),
      silentMs: this.#reports.silentMs(name, this.#now())
    }
  }

  /** Remember whether the machines of a pool start. */
  #learn(
    { name, pool: poolName, state: before, ordered }: MachineRow,
    { state, reason }: Pick<MachineRow, 'state' | 'reason'>,
    context: FleetContext
  ): void {
    const pool = context.view.pools.find(({ name }) => name === poolName)
    if (pool === undefined || state === before) return
    if (state === 'ready') {
      this.#backoff.ready(backoffKeyOf(pool))
      this.startFailures.clear(pool)
    }
    if (state === 'failed' && before !== 'ready') this.startFailures.note(pool, name, reason, this.#now())
    if (state !== 'failed' || !STARTING.has(before)) return
    const delayMs = this.#backoff.failed(backoffKeyOf(pool), ordered, this.#now())
    context.log('warn', `machine ${name} did not start; pool ${poolName} will retry in ${delayMs / 60_000} minutes`)
  }

  /** Ask the provider for a machine, once: if the answer is lost, the machine is found by its label. */
  async #request(machine: MachineRow, provider: Provider, context: FleetContext): Promise<void> {
    const pool = context.view.pools.find(({ name }) => name === machine.pool)
    if (pool === undefined) {
      const cause = { removed: `${POOLS.name}/${machine.pool}` }
      if (!context.view.poolNames.includes(machine.pool)) await removeMachine(machine, this.#now(), context, { cause })
      return
    }
    if (hasBudget(pool, context) && (this.#prices.highest(pool, machine.size) ?? 0) > machine.price) {
      // The budgets have allowed it at a lower price. The policy wants another one if they allow that.
      context.log('info', `machine ${machine.name} was not ordered, because the price of pool ${pool.name} has risen`)
      return await removeMachine(machine, this.#now(), context, { reason: 'its price has risen before it was ordered' })
    }
    const offer =
      this.#access.isPaused || this.#hidden.size > 0
        ? null
        : this.#backoff.begin(
            backoffKeyOf(pool),
            this.#offersOf(pool, machine, context),
            2 * bootMsOf(pool),
            this.#now()
          )
    if (offer === null) return
    const bootKey = newBootKey()
    await revokeJoinToken(machine, context) // That of an order which was refused.
    const { userData, joinToken } = await userDataOf(machine, context, bootKey)
    const marks = { account: provider.account, joinToken, network: pool.network ? 'private' : undefined }
    const asked = { state: 'requested', reason: 'the provider is asked for it', ordered: this.#now() } as const
    const price = this.#prices.find(pool, offer) ?? machine.price
    const weight = weightsOf(pool).get(offer.size) ?? 1
    const sized = weight === (machine.weight ?? 1) ? {} : { weight }
    const row = await withChecks(
      bootKey,
      async checks => await enterState(machine, { ...asked, ...checks, ...sized, price, marks }, this.#now(), context)
    )
    await context.confirm()
    const { name, price: highest } = machine
    const order = {
      ...offer,
      ...attachmentsOf(pool),
      cluster: context.cluster.id,
      machine: name,
      image: pool.image,
      userData
    }
    const outcome = await this.#order(order, pool, provider, context)
    // A refused machine gets back the price that the budget has allowed, because the next offer may cost that much.
    const undone = outcome.state === 'wanted' ? { ordered: 0, price: highest } : {}
    await enterState({ name, row }, { ...outcome, ...undone }, this.#now(), context)
  }

  /**
   * The offers to try for a machine: its larger size, and then the pool's usual ones. With a budget, each needs a
   * price.
   */
  #offersOf(pool: PoolRow, { size }: MachineRow, context: FleetContext): readonly Offer[] {
    return [...(size !== undefined && weightsOf(pool).has(size) ? offersIn(pool, size) : []), ...offersOf(pool)].filter(
      offer => !hasBudget(pool, context) || this.#prices.find(pool, offer) !== null
    )
  }

  /** @returns the next state of the machine @throws when it is not known whether it was created */
  async #order(order: Order, pool: PoolRow, provider: Provider, { log }: FleetContext): Promise<Outcome> {
    try {
      const created = await this.#access.call(async () => await provider.create(order))
      if (created === null) {
        this.#backoff.cancel(backoffKeyOf(pool))
        return { state: 'wanted', reason: 'the provider takes no requests for now' }
      }
      this.#backoff.accepted(backoffKeyOf(pool), order)
      if (created.action !== undefined)
        this.#firstBoot.follow(order.machine, created.action, { size: order.size, region: order.region })
      const reason = created.reason ?? `the provider has created it: ${order.size} in ${order.region}`
      return { state: 'booting', reason, instance: created.id }
    } catch (error) {
      if (!(error instanceof ProviderError) || (!error.refused && error.status === null)) throw error
      // Providers have no common way to say that a size is sold out, so any error leads to the next offer.
      this.#backoff.refused(backoffKeyOf(pool), order, this.#now())
      const message = `${error.message} (${order.size} in ${order.region})`.slice(0, 450)
      log('warn', `${order.machine}: ${message}`)
      if (error.refused)
        return { state: 'wanted', reason: `${REASON_PREFIXES.refused}${message}`, marks: { obstacle: 'refused' } }
      this.#orderErrors.set(order.machine, { message, at: this.#now() })
      throw error
    }
  }
}

const delayFor = (reason: string | null): Delay | null => (reason === null ? null : { reason })
const hasBudget = (pool: PoolRow, { config }: FleetContext): boolean => pool.budget > 0 || config.budget > 0

const EMPTY_MS = 30_000

interface Cluster {
  readonly view: Pick<FleetView, 'nodes'>
  readonly refresh: () => Promise<unknown>
}

/**
 * The last check for data of users before a machine is deleted. The role `placement` may have chosen the machine for a
 * guest just before its drain began. And the log knows of a removed guest before the node reports the disks that it
 * keeps. So a hypervisor is deleted only after it has been empty for a while.
 */
export class DataGuard {
  /** Since when nothing else has kept each hypervisor from being deleted. A new holder begins again. */
  readonly #emptySince = new Map<string, number>()

  /** Start the waiting time again, because something else keeps the machine from being deleted. */
  reset(machine: string): void {
    this.#emptySince.delete(machine)
  }

  async allows(machine: string, cluster: Cluster, now: number): Promise<boolean> {
    const find = (): NodeRow | undefined => cluster.view.nodes.find(({ name }) => name === machine)
    const node = find()
    if (node === undefined) return true
    if (node.isHypervisor) {
      const since = this.#emptySince.getOrInsert(machine, now)
      if (now < since + EMPTY_MS) return false
    }
    await cluster.refresh()
    return (find()?.contents ?? '') === ''
  }
}
