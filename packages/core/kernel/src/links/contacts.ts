/**
 * The direct contacts of this node. The failure detector cannot tell of a broken link, because its indirect probes
 * find a member alive as long as anybody reaches it.
 *
 * Pure. An open connection counts as contact in both directions: the network closes one that loses either of them.
 */
import { type NodeId, type Ticks, ticks } from '@hivemind/base'
import { type Control, isShutOut, isUnreachable } from '@hivemind/control'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import type { Effects } from '../effect.ts'
import type { Kernel } from '../state.ts'

/** Longer than the restart of an agent, and than the network takes to close a dead connection: 15 s by default. */
export const CUT_OFF_TICKS = 750
/** The leader looks for idle holders every 2 s. It must be a multiple of the intervals of the reconcile loop. */
const PING_TICKS = 100

/** Whether the log expects a member to take part. */
export const isPresent = (control: Control, id: NodeId): boolean =>
  control.members.has(id) && !isUnreachable(control, id) && !isShutOut(control, id)

export const isConnected = ({ self, open }: Kernel, id: NodeId): boolean => id === self || open.has(id)

/** The connection to a member, or its place in the cluster, has changed. */
export function updateContact(kernel: Kernel, id: NodeId, voters = appliedVoters(kernel.control)): void {
  const {
    control,
    self,
    tick,
    contacts: { missedSince }
  } = kernel
  const isNeeded = isPresent(control, id) && (voters.includes(id) || voters.includes(self))
  if (!isNeeded || isConnected(kernel, id)) missedSince.delete(id)
  else if (!missedSince.has(id)) missedSince.set(id, tick)
}

/** The members or the voters have changed. */
export function updateContacts(kernel: Kernel): void {
  const {
    control,
    contacts: { heardAt, missedSince }
  } = kernel
  for (const times of [heardAt, missedSince])
    for (const id of times.keys()) if (!control.members.has(id)) times.delete(id)
  const voters = appliedVoters(control)
  for (const id of control.members.keys()) updateContact(kernel, id, voters)
}

export function noteContact({ contacts, tick }: Kernel, id: NodeId): void {
  contacts.heardAt.set(id, tick)
}

export function noteBehindNat({ contacts }: Kernel, members: readonly NodeId[]): void {
  contacts.behindNat = members
}

/** For how long this node has led without contact to a member; 0 while they are connected. */
export function ticksWithoutContact(kernel: Kernel, id: NodeId): Ticks {
  const {
    tick,
    contacts: { heardAt },
    observing: { followedAt }
  } = kernel
  return ticks(isConnected(kernel, id) ? 0 : tick - Math.max(heardAt.get(id) ?? 0, followedAt))
}

/**
 * A holder whose roles sleep or have no lease may have nothing to tell the leader for hours. Without these pings, its
 * last contact would be long ago as soon as its connection closes, and a restart of its agent would move its roles.
 */
export function pingIdleHolders({ tick, control, open, contacts, swim }: Kernel, effects: Effects): void {
  if (tick % PING_TICKS !== 0) return
  const message = { type: 'ping', sequence: 0, incarnation: swim.incarnation, updates: [] } as const
  for (const to of new Set([...control.grants.values()].map(({ member }) => member))) {
    if (open.has(to) && tick - (contacts.heardAt.get(to) ?? 0) > PING_TICKS)
      effects.push({ type: 'send', lane: 'early', to, framed: { protocol: 'swim', message } })
  }
}
