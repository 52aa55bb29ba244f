/**
 * Decides when a node may have an address, and when the address moves. Pure.
 *
 * The log names the holder. Each read from a quorum that confirms the holder gives it a lease, which lasts `LEASE_MS`
 * from the start of that read. The kernel removes the address by itself unless the holder renews it. The next holder
 * waits until that lease has ended, or until the former holder has removed the address and cleared the field `former`.
 *
 * All times are milliseconds since the system started, suspension included, so setting the clock has no effect.
 */
import { ANYBODY } from '@hivemind/contracts'
import type { WriteOptions } from '@hivemind/role'
import type { Address, AddressDefinition } from './address.ts'
import type { AddressView } from './view.ts'

/** A holder has lost the address at the latest this long after the start of the last read that confirmed it. */
export const LEASE_MS = 4_100
/** How often a holder confirms its lease, and renews the address in the kernel. */
export const RENEW_MS = 500
/** Lifetime of the address in the kernel. It takes whole seconds. */
export const LIFETIME_S = 2
/** Longest run of a command that changes an interface. The kernel ends it then, even if this node was frozen. */
export const COMMAND_MS = 500
/** The kernel looks for expired addresses at most once a second (`check_lifetime` in net/ipv4/devinet.c). */
const EXPIRY_DELAY_MS = 1_100
/** For clocks that run at different rates. */
const MARGIN_MS = 100
/** Another node takes the address once its holder has been silent for this long. */
const SILENCE_MS = 2_500
/** Each candidate waits this much longer than the one before it, so that they do not all compete for the address. */
const TURN_MS = 500

/**
 * The last time at which the address may be renewed, after a read that began at `readMs`. A later renewal could keep it
 * on the interface beyond the lease. `runUntil` in `interfaces.ts` enforces this even on a node that was frozen.
 */
export const renewableUntil = (readMs: number): number => readMs + LEASE_MS - LIFETIME_S * 1_000 - EXPIRY_DELAY_MS

/** What a new holder knows about the lease of the former one. */
export interface FormerLease {
  /** When this node saw that it is the holder. From then on, no other one can confirm a lease. */
  readonly seenMs: number
  /**
   * How long the former holder has been silent, as the leader said, and when its answer arrived. The question may have
   * been on its way for seconds, such as after a change of the leader, so the time when it was sent would be too early.
   */
  readonly answer: { readonly atMs: number; readonly silentMs: number } | null
}

/** When no other node can have the address any more. */
export const freeAt = ({ seenMs, answer }: FormerLease): number =>
  Math.min(seenMs, answer === null ? Infinity : answer.atMs - answer.silentMs) + LEASE_MS + MARGIN_MS

/** What one node knows about an address when it decides. */
export interface Observation {
  readonly self: string
  readonly address: Pick<Address, 'holder' | 'former' | 'moveTo'>
  /** Ids of the nodes that are ready to have it, in their order of preference. */
  readonly ready: readonly string[]
  /** Whether the holder can be reached, runs the role, and may have the address. */
  readonly isHolderPresent: boolean
  readonly holderName: string
  /** Whether the holder may still serve it in the cluster of which this one is a copy. */
  readonly isInherited?: boolean | undefined
  /** Why this node is not ready; empty if it is. */
  readonly problem: string
  /** For how long the holder has been silent, at least; null when that is unknown. */
  readonly silentMs: number | null
  /** For how long this node has seen the address without a holder that is present. */
  readonly unheldMs: number
}

export type Decision =
  /** Put the address on the interface, as soon as no other node can have it. */
  | { readonly type: 'hold' }
  /** Remove it from the interface, and make another node the holder; null for none. */
  | { readonly type: 'hand-over'; readonly to: string | null; readonly reason: string }
  /** Become the holder. */
  | { readonly type: 'take'; readonly reason: string }
  /** Keep the address off this node. */
  | { readonly type: 'leave' }

export function decide(observation: Observation): Decision {
  const {
    self,
    address: { holder }
  } = observation
  return holder === self ? decideAsHolder(observation) : decideAsOther(observation)
}

function decideAsHolder(observation: Observation): Decision {
  const {
    self,
    address: { moveTo },
    ready,
    isHolderPresent,
    holderName,
    problem
  } = observation
  if (moveTo !== self && ready.includes(moveTo))
    return { type: 'hand-over', to: moveTo, reason: 'an operator moved it' }
  if (ready.includes(self)) return { type: 'hold' }
  const [next = null] = ready
  if (!isHolderPresent) return { type: 'hand-over', to: next, reason: `${holderName} may not have it any more` }
  // No other node is ready, and an address with a failing service is no worse than no address.
  if (next === null) return { type: 'hold' }
  return { type: 'hand-over', to: next, reason: `${holderName} was not ready: ${problem || 'it is drained'}` }
}

function decideAsOther(observation: Observation): Decision {
  const {
    self,
    address: { holder, moveTo },
    ready,
    isHolderPresent,
    holderName,
    silentMs,
    unheldMs
  } = observation
  const others = ready.filter(id => id !== holder)
  const turn = moveTo === self && others.includes(self) ? 0 : others.indexOf(self)
  if (turn < 0) return { type: 'leave' }
  if (observation.isInherited)
    return moveTo === self ? { type: 'take', reason: 'an operator moved it' } : { type: 'leave' }
  const delayMs = turn * TURN_MS
  if (!isHolderPresent && unheldMs >= delayMs)
    return { type: 'take', reason: holder === '' ? 'no node had it' : `${holderName} was lost` }
  if (isHolderPresent && silentMs !== null && silentMs >= SILENCE_MS + delayMs)
    return { type: 'take', reason: `${holderName} was silent for ${(silentMs / 1_000).toFixed(1)} s` }
  return { type: 'leave' }
}

/** Which other nodes may still have the address when a node takes it. */
export const formerAfterTake = ({ holder, former }: Pick<Address, 'holder' | 'former'>): string =>
  former === '' ? holder : ANYBODY

/**
 * The reason and the causing log entry of a change, for `hivemind why`. Silence or a failed check has no such entry.
 */
export function explainChange(
  { address, row, candidates, departure }: AddressView,
  { holder, reason }: Partial<AddressDefinition>
): WriteOptions {
  if (holder === undefined) return { cause: row.changedIndex, reason: 'no other node has it any more' }
  const name = holder === '' ? 'no node' : (candidates.find(({ id }) => id === holder)?.name ?? holder)
  const isOrdered = address.holder === '' || (holder !== '' && holder === address.moveTo)
  return { cause: isOrdered ? row.changedIndex : departure, reason: `${name} gets it, because ${reason}` }
}
