/**
 * Broken links: a voter and another member that both run, but have no connection. Each node publishes the voters that
 * it misses as a host fact, so the voters know all such pairs, and another node knows its own.
 *
 * Pure. The fact is absent while a node reaches all voters. A node can only report links of which it is one end.
 */
import type { NodeId } from '@hivemind/base'
import type { Publication } from '@hivemind/feed'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import type { Kernel } from '../state.ts'
import { isConnected, isPresent } from './contacts.ts'

/** If both ends vote, `voter` is the one with the lower ID. */
export interface BrokenLink {
  readonly voter: NodeId
  readonly member: NodeId
}

const KEY = 'missed-voters'
/** Time to dial again after a connection has closed: 3 s by default. */
const REDIAL_TICKS = 150

const missedMembers = ({ contacts, tick }: Kernel): readonly NodeId[] =>
  [...contacts.missedSince].flatMap(([id, since]) => (tick - since >= REDIAL_TICKS ? [id] : []))

/** The fact that this node should publish now. */
export function linkFact(kernel: Kernel): Publication {
  const voters = appliedVoters(kernel.control)
  const missed = missedMembers(kernel)
    .filter(id => voters.includes(id))
    .sort()
  return { key: KEY, value: missed.length === 0 ? null : new TextEncoder().encode(missed.join(' ')) }
}

/** The voters that a member misses, according to its fact. */
export function reportedMisses({ feed, control }: Kernel, member: NodeId): readonly NodeId[] {
  const value = feed.stored.get(member)?.contents.facts.find(({ key }) => key === KEY)?.value ?? null
  if (value === null) return []
  const named = new TextDecoder().decode(value).split(' ')
  return appliedVoters(control).filter(id => id !== member && named.includes(id))
}

export function brokenLinks(kernel: Kernel): readonly BrokenLink[] {
  const { control, self } = kernel
  const voters = appliedVoters(control)
  const links = new Map<string, BrokenLink>()
  for (const from of control.members.keys()) {
    for (const to of from === self ? missedMembers(kernel) : reportedMisses(kernel, from)) {
      if (!isCredible(kernel, from, to)) continue
      const isFirst = voters.includes(from) && (from < to || !voters.includes(to))
      const [voter, member] = isFirst ? [from, to] : [to, from]
      links.set(`${voter} ${member}`, { voter, member })
    }
  }
  return [...links.values()]
}

/** A node also misses one that is down, which the log tells late, and never without a quorum. */
function isCredible(kernel: Kernel, from: NodeId, to: NodeId): boolean {
  const { control, self, open, swim } = kernel
  if (!isPresent(control, from) || !isPresent(control, to)) return false
  if (to === self) return !open.has(from)
  const probed = swim.peers.get(to)
  const isHeardByOthers = probed?.condition === 'alive' && probed.heardAt > probed.since
  return isConnected(kernel, to) || isHeardByOthers || reportedMisses(kernel, to).includes(from)
}

/** The nodes to which a node has a broken link. */
export const cutOffFrom = (links: readonly BrokenLink[], id: NodeId | null): readonly NodeId[] =>
  links.flatMap(({ voter, member }) => (voter === id ? [member] : member === id ? [voter] : []))
