/** Provisioning at one provider: brings each of its machines one step further. */

import { type Instance, type Provider, ProviderError } from '@hivemind/clouds'
import type { MachineState } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import type { Config } from '../config.ts'
import type { MachineRow, PoolRow } from '../pool.ts'
import type { ReportLog } from '../scaling/report-log.ts'
import type { FleetView } from '../view.ts'
import { serviceProblem } from '../waits/service-load.ts'
import { nextStep, type Observation } from './machine-lifecycle.ts'
import { enterState, removeMachine, removeNode, unreadyRoles } from './machine-records.ts'
import { type Listing, ProviderAccess } from './provider-access.ts'
import { StartBackoff } from './start-backoff.ts'
import { userDataOf } from './user-data.ts'

export type FleetContext = Context<Config, FleetView>

/** States in which the provider's list decides what comes next. */
const NEEDS_LISTING: ReadonlySet<MachineState> = new Set(['requested', 'failed', 'deleting'])
/** States of machines that exist, and were not ready yet. */
const STARTING: ReadonlySet<MachineState> = new Set(['booting', 'joined'])
/** For machines whose pool was removed. */
const DRAIN_SECONDS = 15
/** How the reason of a machine begins that the provider has refused. */
export const REFUSED = 'refused: '

export class Provisioner {
  readonly #now: () => number
  readonly #reports: ReportLog
  readonly #access: ProviderAccess
  readonly #backoff = new StartBackoff()
  /** Why the last machine did not start, by the version of its pool. */
  readonly #startFailures = new Map<string, string>()

  constructor (now: () => number, reports: ReportLog) {
    this.#now = now
    this.#reports = reports
    this.#access = new ProviderAccess(now)
  }

  /** Why the provider takes no requests for now; null if it does. */
  get refusal (): string | null { return this.#access.refusal }

  startFailureOf (pool: PoolRow): string | null { return this.#startFailures.get(versionOf(pool)) ?? null }

  /** @throws the first error, when each machine has had its turn */
  async advance (machines: readonly MachineRow[], provider: Provider, context: FleetContext): Promise<void> {
    const isBusy = machines.some(({ state }) => NEEDS_LISTING.has(state))
    const listing = await this.#access.list(provider, context.cluster.id, isBusy).catch((error: unknown) => {
      // It refuses everything, as with a revoked token. Orders need not wait once it lists machines again.
      this.#backoff.forgetRefusals()
      throw error
    })
    if (listing === null) return
    const steps = machines.map(async machine => await this.#advanceOne(machine, listing, provider, context))
    const failed = (await Promise.allSettled(steps)).find(({ status }) => status === 'rejected')
    if (failed?.status === 'rejected') throw failed.reason
  }

  async #advanceOne (
    machine: MachineRow, listing: Listing, provider: Provider, context: FleetContext
  ): Promise<void> {
    const now = this.#now()
    const seen = this.#observe(machine, listing, context.view)
    const isAsked = machine.state === 'joined' && seen.node === 'reachable' && seen.report !== null
    const unready = isAsked ? await unreadyRoles(machine, context) ?? serviceProblem(machine, context.view) : undefined
    const step = nextStep(machine, { ...seen, ...unready === undefined ? {} : { unready } }, now)
    switch (step.type) {
      case 'wait': return
      case 'enter': {
        const { type: _type, ...change } = step // The definition of a machine has no other fields.
        await enterState(machine, change, now, context)
        return this.#learn(machine, step, context)
      }
      case 'request': return await this.#request(machine, provider, context)
      case 'delete':
        await context.confirm()
        if (await this.#access.delete(provider, step.instance))
          context.log('info', `the provider has deleted machine ${machine.name}`)
        return
      case 'remove-node': return await removeNode(machine, now, context)
      case 'remove': return await removeMachine(machine, this.#now(), context)
    }
  }

  #observe ({ name, since, pool, retired }: MachineRow, { at, instances }: Listing, view: FleetView): Observation {
    const instance = instances.find(({ machine }) => machine === name)?.id
    const node = view.nodes.find(node => node.name === name)
    return {
      // A list from before the present state does not show that a machine is absent.
      instance: instance ?? (at > since ? null : undefined),
      node: node === undefined ? null : node.reachable ? 'reachable' : 'unreachable',
      report: this.#reports.current(name, this.#now()),
      drainMs: 1_000 * (view.pools.find(({ name }) => name === pool)?.drainSeconds ?? DRAIN_SECONDS),
      isRetired: retired || !view.poolNames.includes(pool),
      silentMs: this.#reports.silentMs(name, this.#now())
    }
  }

  /** Remember whether the machines of a pool start. */
  #learn (
    { name, pool: poolName, state: before, ordered }: MachineRow,
    { state, reason }: Pick<MachineRow, 'state' | 'reason'>, context: FleetContext
  ): void {
    const pool = context.view.pools.find(({ name }) => name === poolName)
    if (pool === undefined) return
    if (state === 'ready') {
      this.#backoff.ready(versionOf(pool))
      this.#startFailures.delete(versionOf(pool))
    }
    if (state === 'failed' && before !== 'ready')
      this.#startFailures.set(versionOf(pool), `machine ${name} did not start: ${reason}`)
    if (state !== 'failed' || !STARTING.has(before)) return
    const delayMs = this.#backoff.failed(versionOf(pool), ordered, this.#now())
    context.log('warn', `machine ${name} did not start; pool ${poolName} waits for ${delayMs / 60_000} minutes`)
  }

  /** Ask the provider for a machine, once: if the answer is lost, the machine is found by its label. */
  async #request (machine: MachineRow, provider: Provider, context: FleetContext): Promise<void> {
    const pool = context.view.pools.find(({ name }) => name === machine.pool)
    if (pool === undefined) {
      if (!context.view.poolNames.includes(machine.pool)) await removeMachine(machine, this.#now(), context)
      return
    }
    if (this.#access.isPaused || !this.#backoff.begin(versionOf(pool), this.#now())) return
    const userData = await userDataOf(machine, context)
    const asked = { state: 'requested', reason: 'the provider is asked for it', ordered: this.#now() } as const
    const requested = await enterState(machine, asked, this.#now(), context)
    const enter = async (state: MachineState, reason: string, instance = ''): Promise<unknown> => {
      const change = { state, reason, instance, ...instance === '' ? { ordered: 0 } : {} }
      return await enterState({ ...machine, row: requested }, change, this.#now(), context)
    }
    await context.confirm()
    try {
      const order = orderOf(machine, pool, userData, context)
      const created = await this.#access.call(async () => await provider.create(order))
      if (created === null) await enter('wanted', 'the provider takes no requests for now')
      else await enter('booting', created.reason ?? 'the provider has created it', created.id)
    } catch (error) {
      if (!(error instanceof ProviderError) || !error.refused) throw error
      this.#backoff.refused(versionOf(pool), this.#now())
      context.log('warn', `${machine.name}: ${error.message}`)
      await enter('wanted', `${REFUSED}${error.message}`.slice(0, 512))
    }
  }
}

const versionOf = ({ name, changedIndex }: PoolRow): string => `${name}@${changedIndex}`

const orderOf = (
  { name: machine }: MachineRow, { region, size, image }: PoolRow, userData: string, { cluster }: FleetContext
): Parameters<Provider['create']>[0] => ({ cluster: cluster.id, machine, region, size, image, userData })

/** Machines at the provider with the label of the cluster that no resource describes. The role leaves them alone. */
export const orphansOf = (instances: readonly Instance[], machines: readonly MachineRow[]): readonly Instance[] =>
  instances.filter(({ id, machine }) =>
    !machines.some(({ name, instance }) => name === machine && (instance === '' || instance === id)))
