/** The peers that this node may connect to, and those that it keeps a connection to. Pure. */

import { type NodeId, ticks } from '@hivemind/base'
import type { Member } from '@hivemind/control'
import { membersOf } from '@hivemind/raft'
import { observersOf } from '@hivemind/swim'
import { appliedConfiguration } from '../consensus/applied-configuration.ts'
import type { Effects, Peer } from '../effect.ts'
import { updateContacts } from '../links/contacts.ts'
import type { Kernel } from '../state.ts'
import { updateFailureAges } from './failure-age.ts'
import { updateProbeSet } from './failure-detector.ts'
import { updateFeedMembers, updateTopics } from './feeds.ts'
import { isBeforeApproval, isKeptOut, joinRelay } from './peer-authorization.ts'

/**
 * All other members in the log that are not shut out; before this node has the log, the peers in its approval. While a
 * damaged log is repaired, also the peers known before: only they can return the entries that name them.
 */
export function admittedPeers(kernel: Kernel): readonly Peer[] {
  const controlPlane = new Set(membersOf(appliedConfiguration(kernel.control)))
  const { rings, probeSet } = kernel.observing
  const probed = new Set(probeSet)
  const observers = new Set(rings.places.has(kernel.self) ? observersOf(rings, kernel.self) : [])
  const peers = new Map<NodeId, Peer>()
  for (const peer of kernel.joining?.digest?.peers ?? []) peers.set(peer.id, { ...peer, keep: true })
  if (kernel.control.members.size > 0 && !isBeforeApproval(kernel)) peers.clear()
  for (const peer of kernel.knownPeers?.peers ?? [])
    if (!kernel.control.tombstones.has(peer.id)) peers.set(peer.id, { ...peer, keep: true })
  for (const [id, address] of kernel.vouchedStrangers)
    if (!kernel.control.tombstones.has(id)) peers.set(id, { id, name: id, addresses: [address], keep: true })
  for (const member of kernel.control.members.values()) {
    const { id, name } = member
    // Every member is connected to the control plane, to the members that it probes, and to the replicas of its topics.
    const keep = controlPlane.has(id) || controlPlane.has(kernel.self) || probed.has(id) || kernel.topicPeers.has(id)
    const kept = controlPlane.has(id) || controlPlane.has(kernel.self) || observers.has(id)
    const watched = probed.has(id) || (controlPlane.has(id) && controlPlane.has(kernel.self))
    const votes = controlPlane.has(id)
    peers.set(id, { id, name, addresses: addressesOf(kernel, member), votes, keep, kept, watched })
  }
  const relay = joinRelay(kernel)
  if (relay !== null && !kernel.control.tombstones.has(relay.id))
    peers.set(relay.id, { ...peers.get(relay.id), ...relay, keep: true })
  for (const [id, { name }] of kernel.leavingPeers) peers.set(id, { id, name, addresses: [], keep: false })
  peers.delete(kernel.self)
  return [...peers.values()].filter(({ id }) => !isKeptOut(kernel, id))
}

/** The member's latest addresses, which may not be in the log yet. */
export function addressesOf(
  { advertised, uncommittedAddresses }: Kernel,
  { id, addresses, boot = 0 }: Member
): readonly string[] {
  const latest = advertised.get(id)?.advertised ?? uncommittedAddresses.get(id)
  return latest !== undefined && latest.boot > boot ? latest.addresses : addresses
}

/** The members changed: update the failure detector, the feeds and the connections. */
export function updatePeers(kernel: Kernel, effects: Effects): void {
  kernel.name = kernel.control.members.get(kernel.self)?.name ?? kernel.name
  updateFailureAges(kernel)
  updateContacts(kernel)
  updateProbeSet(kernel, effects)
  updateTopics(kernel)
  const peers = admittedPeers(kernel)
  effects.push({ type: 'peers', lane: 'early', peers })
  updateFeedMembers(kernel, effects)
}

/** The log is repaired and names its members again. */
export function forgetKnownPeers(kernel: Kernel, effects: Effects): void {
  if (kernel.knownPeers === null) return
  kernel.knownPeers = null
  updatePeers(kernel, effects)
}

/** Keep the connection to a member that leaves for this long, so that the answer to its request arrives. */
const LEAVE_GRACE_TICKS = 15

/** A member left. Its frames are ignored from now on; its connection is closed a little later. */
export function keepLeavingPeer(kernel: Kernel, id: NodeId, name: string): void {
  if (kernel.open.has(id)) kernel.leavingPeers.set(id, { name, until: ticks(kernel.tick + LEAVE_GRACE_TICKS) })
}

export function dropLeftPeers(kernel: Kernel, effects: Effects): void {
  const late = [...kernel.leavingPeers].filter(([, { until }]) => kernel.tick >= until)
  if (late.length === 0) return
  for (const [id] of late) kernel.leavingPeers.delete(id)
  updatePeers(kernel, effects)
}
