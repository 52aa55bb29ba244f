/**
 * Makes the interfaces of this node match the log: takes, renews, hands over and removes addresses. `decisions.ts`
 * explains the lease that keeps two nodes from having an address at once.
 */
import { uptime } from 'node:os'
import { ANYBODY, LINEAGE_TAG } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { type Address, type AddressDefinition, mayBeElsewhere } from './address.ts'
import { Assignments } from './assignments.ts'
import type { Config } from './config.ts'
import {
  COMMAND_MS,
  type Decision,
  decide,
  explainChange,
  type FormerLease,
  formerAfterTake,
  freeAt,
  RENEW_MS,
  renewableUntil
} from './decisions.ts'
import { HolderWatch } from './holder-watch.ts'
import { announce, type Binding, bindingOf, isOnInterface, removeAddress, renewAddress } from './interfaces.ts'
import type { ReadinessReports } from './readiness-reports.ts'
import type { AddressView, View } from './view.ts'

type KeeperContext = Context<Config, View>

/** Neighbours may miss the first announcement, so it is repeated at these times after the address was added. */
const ANNOUNCE_MS = [100, 1_000, 3_000]
/** How long to leave an address alone that is on an interface, but that this role did not add. */
const FOREIGN_MS = 10_000
/** Shorter than `RENEW_MS`, so that a new holder need not wait for a read. */
const CONFIRM_MS = 300
/** How many of the next candidates watch the holder for silence. */
const WATCHERS = 2

/** Time since the system started, suspension included. */
const bootMs = (): number => Math.round(uptime() * 1_000)

/** What a new holder knows about the former holder's lease. It is valid for one version of the resource. */
interface Takeover extends FormerLease {
  readonly version: number
  answer: FormerLease['answer']
  /** When the leader was asked last. */
  askedMs: number
}

/** What this process knows about an address. */
interface LocalState {
  /** Start of the last read that showed this node as the holder. */
  readMs: number
  /** Start of the last read, answered or not. */
  askedMs: number
  /** The interface of the address, while this process renews it. */
  binding: Binding | null
  renewedMs: number
  addedMs: number
  /** Repeated announcements since it was added. */
  announced: number
  /** Null until this node became the holder while another one might still have the address. */
  takeover: Takeover | null
  /** The present holder, and since when this node knows it. */
  holder: { readonly id: string; readonly sinceMs: number } | null
  /** Since when the address has had no holder that is present. */
  unheldSinceMs: number | null
  /** Until then, an address that this role did not add is not looked at again. */
  foreignUntilMs: number
}

const silenceSince = (silentMs: number | null, knownMs: number): number | null =>
  silentMs === null ? null : Math.min(silentMs, knownMs)

export class AddressKeeper {
  readonly #startedMs = bootMs()
  readonly #readiness: ReadinessReports
  /** By IP address. */
  readonly #states = new Map<string, LocalState>()
  readonly #holders = new HolderWatch(bootMs)
  readonly #assignments: Assignments
  #context: KeeperContext | null = null
  #running: Promise<void> | null = null

  constructor(readiness: ReadinessReports) {
    this.#readiness = readiness
    this.#assignments = new Assignments(readiness.providerErrors)
  }

  /** Act on the present view. A call during a run leads to one more run. @throws when an interface cannot be changed */
  async run(context: KeeperContext): Promise<void> {
    this.#context = context
    this.#running ??= this.#runAll().finally(() => {
      this.#running = null
    })
    await this.#running
  }

  /** This node stops its work: let others have its addresses at once. */
  async release(context: KeeperContext, reason: string): Promise<void> {
    await this.#running?.catch(() => {}) // A run in progress may be adding an address.
    await Promise.allSettled(
      context.view.addresses.map(async entry => {
        if (entry.address.holder !== context.self.id) return await removeAddress(entry.address.ip)
        const next = this.#readyFor(entry, context).find(id => id !== context.self.id) ?? ''
        await removeAddress(entry.address.ip)
        // This node has removed the address, so the next holder waits only if an earlier holder may still have it.
        const former = mayBeElsewhere(entry.address) ? ANYBODY : ''
        await this.#write(entry, { holder: next, former, moveTo: '', reason, since: Date.now() }, context)
      })
    )
  }

  async #runAll(): Promise<void> {
    for (let context = this.#context; context !== null; context = this.#context) {
      this.#context = null
      if (context.signal.aborted) continue
      this.#confirmLeases(context)
      await this.#reconcileAll(context)
    }
  }

  async #reconcileAll(context: KeeperContext): Promise<void> {
    const { addresses } = context.view
    const gone = [...this.#states.keys()].filter(ip => !addresses.some(({ address }) => address.ip === ip))
    const results = await Promise.allSettled([
      ...addresses.map(async entry => await this.#reconcile(entry, context)),
      ...gone.map(async ip => {
        await removeAddress(ip)
        this.#states.delete(ip)
        this.#assignments.forget(ip)
      })
    ])
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /**
   * Read from a quorum whether this node still is the holder, when that is due. Nothing waits for it: after a change of
   * the leader the answer may take seconds.
   */
  #confirmLeases(context: KeeperContext): void {
    const held = (): readonly LocalState[] =>
      context.view.addresses
        .filter(({ address }) => address.holder === context.self.id)
        .map(entry => this.#stateOf(entry))
    const readMs = bootMs()
    if (context.degraded || !held().some(state => readMs - state.askedMs >= CONFIRM_MS)) return
    for (const state of held()) state.askedMs = readMs
    void context
      .refresh()
      .then(() => {
        for (const state of held()) state.readMs = Math.max(state.readMs, readMs)
        return this.run(context)
      })
      .catch(() => {}) // Without a quorum the lease ends, and the kernel removes the address.
  }

  #stateOf({ address: { ip } }: AddressView): LocalState {
    const state = this.#states.get(ip) ?? {
      readMs: -Infinity,
      askedMs: -Infinity,
      binding: null,
      renewedMs: -Infinity,
      addedMs: -Infinity,
      announced: 0,
      takeover: null,
      holder: null,
      unheldSinceMs: null,
      foreignUntilMs: -Infinity
    }
    this.#states.set(ip, state)
    return state
  }

  /** Ids of the nodes that are ready, in their order. This node knows about itself before it hears its own report. */
  #readyFor({ address, candidates }: AddressView, { self }: KeeperContext): readonly string[] {
    return candidates
      .filter(({ id, ready }) => ready && (id !== self.id || this.#readiness.of(address.ip)?.ready !== false))
      .map(({ id }) => id)
  }

  async #reconcile(entry: AddressView, context: KeeperContext): Promise<void> {
    const decision = this.#decide(entry, context)
    if (decision.type === 'hold') await this.#hold(entry, context)
    else if (decision.type === 'hand-over') await this.#handOver(entry, decision.to, decision.reason, context)
    else if (decision.type === 'take') await this.#take(entry, decision.reason, context)
    else await this.#ensureRemoved(entry, context)
  }

  #decide(entry: AddressView, context: KeeperContext): Decision {
    const { address, holderName, isHolderPresent, isInherited } = entry
    const {
      self: { id: self }
    } = context
    const state = this.#stateOf(entry)
    const now = bootMs()
    state.unheldSinceMs = isHolderPresent ? null : (state.unheldSinceMs ?? now)
    const ready = this.#readyFor(entry, context)
    const isWatcher =
      isHolderPresent &&
      ready
        .filter(id => id !== address.holder)
        .slice(0, WATCHERS)
        .includes(self)
    const unheldMs = now - (state.unheldSinceMs ?? now)
    const problem =
      this.#readiness.of(address.ip)?.problem || (entry.candidates.find(({ id }) => id === self)?.problem ?? '')
    if (state.holder?.id !== address.holder) state.holder = { id: address.holder, sinceMs: now }
    // Count the silence only since the node became the holder. Before that, it had no lease to confirm.
    const silentMs = isWatcher
      ? silenceSince(this.#holders.silentMs(address.holder, context), now - state.holder.sinceMs)
      : null
    return decide({ self, address, ready, isHolderPresent, isInherited, holderName, silentMs, unheldMs, problem })
  }

  async #hold(entry: AddressView, context: KeeperContext): Promise<void> {
    const { ip } = entry.address
    const state = this.#stateOf(entry)
    if (this.#readiness.hasAddFailed(ip)) return
    // Adding the address before the lease of the former holder has ended would put it on two nodes.
    const isFree = !mayBeElsewhere(entry.address) || this.#hasFormerLeaseEnded(entry, state, context)
    const isHere = await (isFree ? this.#renew(entry, state) : this.#prepare(entry, state)).catch((error: Error) => {
      this.#readiness.noteAddFailure(ip, error.message)
      context.log('error', `cannot add ${ip}: ${error.message}`)
      return false
    })
    if (!isHere || state.binding === null) return
    void this.#assignments.keep(entry.address, context, () => {
      if (state.binding === null || bootMs() > renewableUntil(state.readMs)) throw new Error('the lease has ended')
    })
    await Promise.all([
      this.#announceIfDue(entry, state, state.binding),
      mayBeElsewhere(entry.address) || entry.newLineage ? this.#write(entry, { former: '' }, context) : null
    ])
  }

  /** Find out where the address will be, so that it can be added at once. */
  async #prepare({ address }: AddressView, state: LocalState): Promise<false> {
    await this.#bindingOf(address, state)
    return false
  }

  /** @returns whether this node has the address now */
  async #renew({ address }: AddressView, state: LocalState): Promise<boolean> {
    if (bootMs() - state.renewedMs < RENEW_MS) return true
    const isNew = !isOnInterface(address.ip)
    const binding = await this.#bindingOf(address, state)
    const nowMs = bootMs()
    const untilMs = renewableUntil(state.readMs)
    if (nowMs + COMMAND_MS > untilMs) return false
    const [isRenewed] = await Promise.all([
      renewAddress(address.ip, binding, untilMs),
      // The announcement is repeated later, so its failure is no reason to give up the address.
      isNew ? announce(address.ip, binding, untilMs).catch(() => {}) : null
    ])
    if (!isRenewed) return false
    state.renewedMs = nowMs
    if (isNew) Object.assign(state, { addedMs: nowMs, announced: 0 })
    return true
  }

  async #bindingOf(address: Address, state: LocalState): Promise<Binding> {
    state.binding ??= await bindingOf(address)
    return state.binding
  }

  async #announceIfDue({ address: { ip } }: AddressView, state: LocalState, binding: Binding): Promise<void> {
    const nowMs = bootMs()
    const untilMs = renewableUntil(state.readMs)
    if (nowMs - state.addedMs < (ANNOUNCE_MS[state.announced] ?? Infinity) || nowMs + COMMAND_MS > untilMs) return
    state.announced++
    await announce(ip, binding, untilMs)
  }

  /** Whether no other node can have an address any more. */
  #hasFormerLeaseEnded(
    { address: { former, version } }: AddressView,
    state: LocalState,
    context: KeeperContext
  ): boolean {
    const nowMs = bootMs()
    if (state.takeover?.version !== version)
      state.takeover = { version, seenMs: nowMs, answer: null, askedMs: -Infinity }
    const { takeover } = state
    if (former !== ANYBODY && takeover.answer === null && nowMs - takeover.askedMs >= RENEW_MS) {
      takeover.askedMs = nowMs
      void context
        .silentMs({ id: former })
        .catch(() => null)
        .then(silentMs => {
          if (silentMs !== null) takeover.answer ??= { atMs: bootMs(), silentMs }
        })
    }
    return nowMs >= freeAt(takeover)
  }

  #forgetBinding(entry: AddressView): void {
    Object.assign(this.#stateOf(entry), { binding: null, renewedMs: -Infinity })
    this.#assignments.forget(entry.address.ip)
  }

  /** The next holder prepares itself, while this node removes the address in `#ensureRemoved`. */
  async #handOver(entry: AddressView, to: string | null, reason: string, context: KeeperContext): Promise<void> {
    // `former` can name only one node. If an earlier holder may still have the address too, it must cover both.
    const former = mayBeElsewhere(entry.address) ? ANYBODY : context.self.id
    await this.#write(entry, { holder: to ?? '', former, moveTo: '', reason, since: Date.now() }, context)
  }

  async #take(entry: AddressView, reason: string, context: KeeperContext): Promise<void> {
    const { address } = entry
    const next = { holder: context.self.id, former: formerAfterTake(address), moveTo: '', reason, since: Date.now() }
    await this.#write(entry, next, context)
  }

  async #ensureRemoved(entry: AddressView, context: KeeperContext): Promise<void> {
    const {
      address: { ip, former }
    } = entry
    const state = this.#stateOf(entry)
    this.#forgetBinding(entry)
    if (bootMs() >= state.foreignUntilMs) {
      await removeAddress(ip)
      if (isOnInterface(ip)) state.foreignUntilMs = bootMs() + FOREIGN_MS
    }
    // Clearing `former` lets the holder add the address at once. A command of this role's previous process may still be
    // about to renew it here, so wait until the kernel has ended any such command.
    if (former === context.self.id && bootMs() - this.#startedMs > COMMAND_MS)
      await this.#write(entry, { former: '' }, context)
  }

  /** Change the resource and record its lineage, unless another node was faster. */
  async #write(entry: AddressView, change: Partial<AddressDefinition>, { resources }: KeeperContext) {
    const { row, address, newLineage, isInherited } = entry
    const isOwn = !isInherited || change.holder !== undefined
    const lineage = newLineage !== undefined && isOwn && { [LINEAGE_TAG]: newLineage }
    await resources.change(
      { id: row.id },
      ({ definition, tags }) =>
        definition['holder'] === address.holder && definition['former'] === address.former
          ? { definition: { ...definition, ...change }, tags: { ...tags, ...lineage } }
          : {},
      explainChange(entry, change)
    )
  }
}
