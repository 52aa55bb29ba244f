/**
 * Advertised addresses: in each start a member signs where it is reached, with the number of the start (its boot). So
 * it does when its address changes while it runs, with a new number.
 *
 * It sends them to every peer when a connection opens. Peers use the new addresses at once, because the quorum that
 * would write them to the log may depend on this member; the leader then writes them. An old message changes nothing,
 * since only a higher boot number counts.
 *
 * The same messages detect a copied identity. A peer that knows a later start of the sender replies with that one's
 * addresses, and an agent that receives a later start of its own identity stops. Only the identity's own key can sign
 * them, so no other member can stop an agent this way. The later start continues, so that a node restored from a backup
 * need not wait for a dead one. While the earlier process answers, the agent keeps a later start away from the kernel
 * (agent/src/copies/copy-guard.ts).
 *
 * Pure.
 */
import { type NodeId, ticks } from '@hivemind/base'
import type { EnvelopeOf, Member } from '@hivemind/control'
import type { Entry } from '@hivemind/raft'
import { firstIncarnation } from '@hivemind/swim'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Input } from '../input.ts'
import type { AdvertisedAddresses, SignedAddresses } from '../message.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'
import { fence } from './eviction.ts'
import { stepFailureDetector } from './failure-detector.ts'
import { stepFeed } from './feeds.ts'
import { countRefusedFrame } from './peer-authorization.ts'
import { admittedPeers } from './peers.ts'

/** A proposal that was not applied by then is made again. */
const REPROPOSE_TICKS = 50

/** Our own addresses, signed once per start; null before this node is a member. */
function ownAddresses(kernel: Kernel): SignedAddresses | null {
  const { self, control, boot, listen: addresses, version, advertised } = kernel
  const known = advertised.get(self)
  if (known !== undefined) return known
  const me = control.members.get(self)
  if (control.cluster === null || me === undefined || kernel.phase !== 'member') return null
  const signed = kernel.tools.signAddresses({ cluster: control.cluster.id, member: self, boot, addresses, version })
  advertised.set(self, signed)
  if (differs(me, signed.advertised)) kernel.movedMembers.add(self)
  return signed
}

/** Whether the log needs an entry: a restart at the same addresses writes nothing. */
const differs = ({ addresses, version, boot = 0 }: Member, latest: Omit<AdvertisedAddresses, 'cluster'>): boolean =>
  latest.boot > boot && (latest.addresses.join() !== addresses.join() || latest.version !== version)

/** Send our addresses to a peer and, between voters, those of other voters that are not in the log yet. */
export function sendAddresses(kernel: Kernel, to: NodeId, effects: Effects): void {
  const signed = ownAddresses(kernel)
  if (signed !== null) sendSigned(kernel, to, signed, effects)
  for (const id of kernel.movedMembers) relayAddresses(kernel, to, id, effects)
}

/**
 * Voters tell each other where other voters are: after several have moved, one may know all, and yet need the others to
 * find each other before one of them can lead and write it to the log.
 */
function relayAddresses(kernel: Kernel, to: NodeId, id: NodeId, effects: Effects): void {
  const signed = kernel.advertised.get(id)
  const involved = [kernel.self, to, id]
  if (signed === undefined || new Set(involved).size < 3 || !involved.every(node => isVoter(kernel, node))) return
  sendSigned(kernel, to, signed, effects)
}

const isVoter = ({ control }: Kernel, id: NodeId): boolean => appliedVoters(control).includes(id)

/** This node has moved while it runs, or outbids a copy: advertise its addresses under a new boot number. */
export function changeAddresses(
  kernel: Kernel,
  { boot, addresses }: Input & { type: 'addresses-changed' },
  effects: Effects
): void {
  kernel.boot = boot
  // Peers may have seen the incarnation of a copy, and would ignore all refutations below it.
  kernel.swim.incarnation = Math.max(kernel.swim.incarnation, firstIncarnation(boot))
  // Otherwise the facts of its roles would count as outdated whenever this node returns (returns.ts).
  for (const feed of kernel.topics.values()) stepFeed(kernel, feed, { type: 'renumbered', boot }, effects)
  kernel.listen = addresses
  kernel.advertised.delete(kernel.self)
  if (kernel.joining !== null) kernel.joining.plan = { ...kernel.joining.plan, listen: addresses }
  ownAddresses(kernel) // A leader without peers writes them to its log as well.
  broadcastAddresses(kernel, effects)
}

/** Send our addresses to all connected peers, after joining and after a new epoch: they ignored earlier messages. */
export function broadcastAddresses(kernel: Kernel, effects: Effects): void {
  for (const peer of kernel.open) sendAddresses(kernel, peer, effects)
}

function sendSigned(kernel: Kernel, to: NodeId, signed: SignedAddresses, effects: Effects): void {
  const {
    swim: { incarnation }
  } = kernel
  const acknowledged = kernel.acknowledged.get(to)
  const message = { type: 'whereabouts', incarnation, signed, ...(acknowledged && { acknowledged }) } as const
  effects.push({ type: 'send', lane: 'early', to, framed: { protocol: 'swim', message } })
}

/** A member sent its own addresses, the latest ones that it knows of ours, or a voter those of another voter. */
export function handleAddresses(kernel: Kernel, from: NodeId, signed: SignedAddresses, effects: Effects): void {
  const latest = signed.advertised
  const { member: id, boot } = latest
  if (latest.cluster !== kernel.control.cluster?.id) return countRefusedFrame(kernel, 'wrong-cluster')
  if (id === kernel.self) return stopIfCloned(kernel, signed, effects)
  const member = kernel.control.members.get(id)
  const isRelayed = id !== from
  if (member === undefined || (isRelayed && !(isVoter(kernel, from) && isVoter(kernel, id))))
    return countRefusedFrame(kernel, 'not-its-own')
  const known = kernel.advertised.get(id)
  if (known !== undefined && known.advertised.boot > boot) return sendSigned(kernel, from, known, effects)
  if (known?.advertised.boot === boot || (isRelayed && !differs(member, latest))) return
  if (!kernel.tools.verifyAddresses(signed)) return countRefusedFrame(kernel, 'forged')
  kernel.advertised.set(id, signed)
  if (!isRelayed) {
    stepFailureDetector(kernel, { type: 'ready', peer: from }, effects)
    // The earlier process may still run and have an older connection: tell it, too.
    if (known !== undefined) sendSigned(kernel, from, signed, effects)
  }
  if (!differs(member, latest)) return
  kernel.movedMembers.add(id)
  effects.push({ type: 'peers', lane: 'early', peers: admittedPeers(kernel) })
  for (const peer of kernel.open) if (peer !== from) relayAddresses(kernel, peer, id, effects)
}

/**
 * A peer sent addresses that our identity has signed. If they are of a later start, this agent is a copy or has one.
 */
export function stopIfCloned(kernel: Kernel, signed: SignedAddresses, effects: Effects): void {
  const { member, boot, addresses } = signed.advertised
  if (member !== kernel.self || boot <= kernel.boot) return
  if (!kernel.tools.verifyAddresses(signed)) return countRefusedFrame(kernel, 'forged')
  const where = addresses[0] ?? 'an unknown address'
  const why =
    `another agent with the identity of "${kernel.name}" runs at ${where} since boot ${boot}; ` +
    `this one is boot ${kernel.boot}`
  fence(kernel, errorOf('HIVE_AGENT_CLONED', why), effects, boot)
}

const toHex = (bytes: Uint8Array): string => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('')

const fromHex = (text: string): Uint8Array =>
  Uint8Array.from({ length: text.length / 2 }, (_, at) => Number.parseInt(text.slice(2 * at, 2 * at + 2), 16))

/** Leader: write the addresses to the log that are not there yet. */
export function proposeMovedMembers(kernel: Kernel, effects: Effects): void {
  ownAddresses(kernel)
  for (const id of kernel.movedMembers) {
    const signed = kernel.advertised.get(id)
    const member = kernel.control.members.get(id)
    if (signed === undefined || member === undefined || !differs(member, signed.advertised)) {
      kernel.movedMembers.delete(id)
      continue
    }
    const { proposedAt } = kernel.observing
    if (proposedAt.has(`moved ${id}`)) continue
    proposedAt.set(`moved ${id}`, ticks(kernel.tick + REPROPOSE_TICKS))
    const { boot, addresses, version } = signed.advertised
    const signature = toHex(signed.signature)
    proposeAsLeader(kernel, 'member-moved', { member: id, boot, addresses, version, signature }, '', '', effects)
  }
}

/**
 * Learn addresses from entries that are not known to be committed. After a restart the applied state may only have the
 * earlier ones, and if this node has moved as well, nobody finds the other. Like messages, the entries are signed.
 */
export function learnAddresses(kernel: Kernel, entries: readonly Entry[]): void {
  const {
    control: { cluster, members },
    uncommittedAddresses,
    tools
  } = kernel
  for (const { kind, payload } of entries) {
    const envelope = kind === 'command' ? tools.decodeEnvelope(payload) : null
    if (envelope?.type !== 'member-moved' || cluster === null) continue
    const { signature, ...latest } = (envelope as EnvelopeOf<'member-moved'>).body
    const signed = { advertised: { cluster: cluster.id, ...latest }, signature: fromHex(signature) }
    const member = members.get(latest.member)
    if (member === undefined || member.id === kernel.self || !differs(member, latest)) continue
    if (tools.verifyAddresses(signed)) uncommittedAddresses.set(member.id, latest)
  }
}

export function forgetAddresses(kernel: Kernel, id: NodeId): void {
  kernel.advertised.delete(id)
  kernel.uncommittedAddresses.delete(id)
  kernel.acknowledged.delete(id)
  kernel.movedMembers.delete(id)
  kernel.watchedJoins.delete(id)
}
