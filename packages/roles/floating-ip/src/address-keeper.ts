/** Makes the interfaces of this node match the log: takes, renews, hands over and removes addresses. */

import { uptime } from 'node:os'
import { ANYBODY } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import type { Address, AddressDefinition } from './address.ts'
import { Assignments } from './assignments.ts'
import { groundsOf } from './causes.ts'
import type { Config } from './config.ts'
import {
  COMMAND_MS, type Decision, decide, type FormerLease, formerAfterTake, freeAt, RENEW_MS, renewableUntil
} from './decisions.ts'
import { HolderWatch } from './holder-watch.ts'
import { announce, isPresent, type Place, placeOf, removeAddress, renewAddress } from './interfaces.ts'
import type { ReadinessReports } from './readiness-reports.ts'
import type { AddressView, View } from './view.ts'

type KeeperContext = Context<Config, View>

/** Neighbours may miss the first announcement, so it is repeated so long after the address was added. */
const ANNOUNCE_MS = [100, 1_000, 3_000]
const FOREIGN_MS = 10_000
/** Shorter than `RENEW_MS`, so that a new holder need not wait for a read. */
const CONFIRM_MS = 300
/** Nodes that watch a holder, so that they notice its silence. */
const WATCHERS = 2

/** Time since the system started, suspension included. */
const bootMs = (): number => Math.round(uptime() * 1_000)

/** What a new holder knows about the former one, since a version of the resource. */
interface Taken extends FormerLease {
  readonly version: number
  answer: FormerLease['answer']
  /** When the leader was asked last. */
  askedMs: number
}

/** What this process knows about an address. */
interface Knowledge {
  /** Start of the last read that showed this node as the holder. */
  readMs: number
  /** Start of the last read, answered or not. */
  askedMs: number
  /** Where it is, while this process renews it. */
  place: Place | null
  renewedMs: number
  addedMs: number
  /** Repeated announcements since it was added. */
  announced: number
  /** Null until this node became the holder while another one might still have the address. */
  taken: Taken | null
  /** The present holder, and since when this node knows it. */
  holder: { readonly id: string, readonly sinceMs: number } | null
  /** Since when no node that is present holds it. */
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
  readonly #known = new Map<string, Knowledge>()
  readonly #holders = new HolderWatch(bootMs)
  readonly #assignments: Assignments
  #context: KeeperContext | null = null
  #running: Promise<void> | null = null

  constructor (readiness: ReadinessReports) {
    this.#readiness = readiness
    this.#assignments = new Assignments(readiness.refusals)
  }

  /** Act on the present view. A call during a run leads to one more run. @throws when an interface cannot be changed */
  async run (context: KeeperContext): Promise<void> {
    this.#context = context
    this.#running ??= this.#runAll().finally(() => { this.#running = null })
    await this.#running
  }

  /** This node stops its work: let others have its addresses at once. */
  async release (context: KeeperContext, reason: string): Promise<void> {
    await this.#running?.catch(() => {}) // It may be adding an address.
    await Promise.allSettled(context.view.addresses.map(async one => {
      if (one.address.holder !== context.self.id) return await removeAddress(one.address.ip)
      const next = this.#readyFor(one, context).find(id => id !== context.self.id) ?? ''
      await removeAddress(one.address.ip)
      const former = one.address.former === '' ? '' : ANYBODY
      await this.#write(one, { holder: next, former, moveTo: '', reason, since: Date.now() }, context)
    }))
  }

  async #runAll (): Promise<void> {
    for (let context = this.#context; context !== null; context = this.#context) {
      this.#context = null
      if (context.signal.aborted) continue
      this.#confirm(context)
      await this.#keepAll(context)
    }
  }

  async #keepAll (context: KeeperContext): Promise<void> {
    const { addresses } = context.view
    const gone = [...this.#known.keys()].filter(ip => !addresses.some(({ address }) => address.ip === ip))
    const results = await Promise.allSettled([
      ...addresses.map(async one => await this.#keep(one, context)),
      ...gone.map(async ip => {
        await removeAddress(ip)
        this.#known.delete(ip)
        this.#assignments.forget(ip)
      })
    ])
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /**
   * Read from a quorum whether this node still is the holder, when that is due. Nothing waits for it: after a change of
   * the leader the answer may take seconds.
   */
  #confirm (context: KeeperContext): void {
    const held = (): readonly Knowledge[] => context.view.addresses
      .filter(({ address }) => address.holder === context.self.id).map(one => this.#knowledge(one))
    const readMs = bootMs()
    if (context.degraded || !held().some(known => readMs - known.askedMs >= CONFIRM_MS)) return
    for (const known of held()) known.askedMs = readMs
    void context.refresh().then(() => {
      for (const known of held()) known.readMs = Math.max(known.readMs, readMs)
      return this.run(context)
    }).catch(() => {}) // Without a quorum the lease ends, and the kernel removes the address.
  }

  #knowledge ({ address: { ip } }: AddressView): Knowledge {
    const known = this.#known.get(ip) ?? {
      readMs: -Infinity, askedMs: -Infinity, place: null, renewedMs: -Infinity, addedMs: -Infinity, announced: 0,
      taken: null, holder: null, unheldSinceMs: null, foreignUntilMs: -Infinity
    }
    this.#known.set(ip, known)
    return known
  }

  /** Ids of the nodes that are ready, in their order. This node knows about itself before it hears its own report. */
  #readyFor ({ address, candidates }: AddressView, { self }: KeeperContext): readonly string[] {
    return candidates.filter(({ id, ready }) =>
      ready && (id !== self.id || this.#readiness.of(address.ip)?.ready !== false)).map(({ id }) => id)
  }

  async #keep (one: AddressView, context: KeeperContext): Promise<void> {
    const decision = this.#decide(one, context)
    if (decision.type === 'hold') await this.#hold(one, context)
    else if (decision.type === 'hand-over') await this.#handOver(one, decision.to, decision.reason, context)
    else if (decision.type === 'take') await this.#take(one, decision.reason, context)
    else await this.#leave(one, context)
  }

  #decide (one: AddressView, context: KeeperContext): Decision {
    const { address, holderName, isHolderPresent } = one
    const { self: { id: self } } = context
    const [known, now] = [this.#knowledge(one), bootMs()]
    known.unheldSinceMs = isHolderPresent ? null : known.unheldSinceMs ?? now
    const ready = this.#readyFor(one, context)
    const isWatcher = isHolderPresent && ready.filter(id => id !== address.holder).slice(0, WATCHERS).includes(self)
    const unheldMs = now - (known.unheldSinceMs ?? now)
    const problem = this.#readiness.of(address.ip)?.problem ?? ''
    if (known.holder?.id !== address.holder) known.holder = { id: address.holder, sinceMs: now }
    // A new holder may have been silent before: it had nothing to confirm.
    const silentMs = isWatcher
      ? silenceSince(this.#holders.silentMs(address.holder, context), now - known.holder.sinceMs)
      : null
    return decide({ self, address, ready, isHolderPresent, holderName, silentMs, unheldMs, problem })
  }

  async #hold (one: AddressView, context: KeeperContext): Promise<void> {
    const { address: { ip, former } } = one
    const known = this.#knowledge(one)
    if (this.#readiness.isRejected(ip)) return
    const isFree = former === '' || this.#isFree(one, known, context)
    const isHere = await (isFree ? this.#renew(one, known) : this.#prepare(one, known)).catch((error: Error) => {
      this.#readiness.reject(ip, error.message)
      context.log('error', `cannot add ${ip}: ${error.message}`)
      return false
    })
    if (!isHere || known.place === null) return
    void this.#assignments.keep(one.address, context, () => {
      if (known.place === null || bootMs() > renewableUntil(known.readMs)) throw new Error('the lease has ended')
    })
    await Promise.all([
      this.#announceIfDue(one, known, known.place),
      former === '' ? null : this.#write(one, { former: '' }, context)
    ])
  }

  /** Find out where the address will be, so that it can be added at once. */
  async #prepare ({ address }: AddressView, known: Knowledge): Promise<false> {
    await this.#placeOf(address, known)
    return false
  }

  /** @returns whether this node has the address now */
  async #renew ({ address }: AddressView, known: Knowledge): Promise<boolean> {
    if (bootMs() - known.renewedMs < RENEW_MS) return true
    const isNew = !isPresent(address.ip)
    const place = await this.#placeOf(address, known)
    const [nowMs, untilMs] = [bootMs(), renewableUntil(known.readMs)]
    if (nowMs + COMMAND_MS > untilMs) return false
    const [isRenewed] = await Promise.all([
      renewAddress(address.ip, place, untilMs),
      // It is repeated, so a failure is no reason to give up the address.
      isNew ? announce(address.ip, place, untilMs).catch(() => {}) : null
    ])
    if (!isRenewed) return false
    known.renewedMs = nowMs
    if (isNew) Object.assign(known, { addedMs: nowMs, announced: 0 })
    return true
  }

  async #placeOf (address: Address, known: Knowledge): Promise<Place> {
    known.place ??= await placeOf(address)
    return known.place
  }

  async #announceIfDue ({ address: { ip } }: AddressView, known: Knowledge, place: Place): Promise<void> {
    const [nowMs, untilMs] = [bootMs(), renewableUntil(known.readMs)]
    if (nowMs - known.addedMs < (ANNOUNCE_MS[known.announced] ?? Infinity) || nowMs + COMMAND_MS > untilMs) return
    known.announced++
    await announce(ip, place, untilMs)
  }

  /** Whether no other node can have an address any more. */
  #isFree ({ address: { former, version } }: AddressView, known: Knowledge, context: KeeperContext): boolean {
    const nowMs = bootMs()
    if (known.taken?.version !== version) known.taken = { version, seenMs: nowMs, answer: null, askedMs: -Infinity }
    const { taken } = known
    if (former !== ANYBODY && taken.answer === null && nowMs - taken.askedMs >= RENEW_MS) {
      taken.askedMs = nowMs
      void context.silentMs({ id: former }).catch(() => null).then(silentMs => {
        if (silentMs !== null) taken.answer ??= { atMs: bootMs(), silentMs }
      })
    }
    return nowMs >= freeAt(taken)
  }

  #forgetPlace (one: AddressView): void {
    Object.assign(this.#knowledge(one), { place: null, renewedMs: -Infinity })
    this.#assignments.forget(one.address.ip)
  }

  /** The next holder prepares itself, while this node removes the address in `#leave`. */
  async #handOver (one: AddressView, to: string | null, reason: string, context: KeeperContext): Promise<void> {
    const former = one.address.former === '' ? context.self.id : ANYBODY
    await this.#write(one, { holder: to ?? '', former, moveTo: '', reason, since: Date.now() }, context)
  }

  async #take (one: AddressView, reason: string, context: KeeperContext): Promise<void> {
    const { address } = one
    const next = { holder: context.self.id, former: formerAfterTake(address), moveTo: '', reason, since: Date.now() }
    await this.#write(one, next, context)
  }

  async #leave (one: AddressView, context: KeeperContext): Promise<void> {
    const { address: { ip, former } } = one
    const known = this.#knowledge(one)
    this.#forgetPlace(one)
    if (bootMs() >= known.foreignUntilMs) {
      await removeAddress(ip)
      if (isPresent(ip)) known.foreignUntilMs = bootMs() + FOREIGN_MS
    }
    if (former === context.self.id && bootMs() - this.#startedMs > COMMAND_MS)
      await this.#write(one, { former: '' }, context)
  }

  /** Change the resource, unless another node was faster. */
  async #write (one: AddressView, change: Partial<AddressDefinition>, { resources }: KeeperContext) {
    const { row, address } = one
    await resources.change({ id: row.id }, ({ definition }) =>
      definition['holder'] === address.holder && definition['former'] === address.former
        ? { definition: { ...definition, ...change } }
        : {}, groundsOf(one, change))
  }
}
