/**
 * State hash check: a joining node compares the hash of its state with the one that the approving voter signed for the
 * same index. The log's hash chain only proves that it is equal to the source's, whose disk or memory may be faulty.
 *
 * Pure. A snapshot may be newer than the signed index. Then the node asks for a new approval, and keeps the hashes of
 * the states that it applies until that arrives.
 *
 * The hash has 64 bits: it finds damage, not a deliberate forgery. It does not cover the payloads of events.
 */
import { fingerprintText, type NodeId } from '@hivemind/base'
import { type Effects, note } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Digest, PeerAddress, StatePoint } from '../message.ts'
import { failPendingRequests } from '../proposals/answers.ts'
import type { JoinState, Kernel } from '../state.ts'

/** Hashes kept while a new approval is on its way: enough for some seconds of a busy cluster, in a few megabytes. */
const STATE_HASHES_MAX = 50_000

const ADDRESSES_MAX = 16

/** The joining node has applied an entry or installed a snapshot. */
export function checkAppliedState(kernel: Kernel, effects: Effects): void {
  const {
    joining,
    pull,
    control: { appliedIndex, hash }
  } = kernel
  if (joining === null || joining.stateVerified || kernel.phase !== 'joining') return
  if (pull !== null) joining.sources.add(pull.from)
  const point = joining.digest?.state
  if (point === undefined || appliedIndex < point.index) return
  if (appliedIndex === point.index) return compareHashes(kernel, joining, point, fingerprintText(hash), effects)
  joining.stateHashes.set(appliedIndex, fingerprintText(hash))
  const [oldest] = joining.stateHashes.keys()
  if (joining.stateHashes.size > STATE_HASHES_MAX && oldest !== undefined) joining.stateHashes.delete(oldest)
}

/** An approval arrived. Its index may be ahead of our state, equal, or behind. */
export function checkDigest(kernel: Kernel, joining: JoinState, { state }: Digest, effects: Effects): void {
  if (state === undefined)
    joining.stateVerified = true // The signer runs a release that sends no hash.
  else if (kernel.control.appliedIndex === state.index) checkAppliedState(kernel, effects)
  else {
    const found = joining.stateHashes.get(state.index)
    if (found !== undefined) compareHashes(kernel, joining, state, found, effects)
  }
}

/** Whether our state is past the signed index, so that the current approval cannot verify it any more. */
export const needsNewerDigest = ({ control }: Kernel, { stateVerified, digest }: JoinState): boolean =>
  !stateVerified && digest?.state !== undefined && control.appliedIndex > digest.state.index

function compareHashes(kernel: Kernel, joining: JoinState, point: StatePoint, found: string, effects: Effects): void {
  joining.stateHashes.clear()
  joining.stateVerified = found === point.hash
  if (joining.stateVerified) return
  const sources = [...joining.sources].map(id => nameOf(joining, id)).join(', ') || 'an earlier start'
  const why =
    `the state from ${sources} has the hash ${found} at index ${point.index}, ` +
    `but ${nameOf(joining, joining.signer)}, which approved this node, signed ${point.hash}`
  restartJoin(kernel, joining, why, effects)
}

const nameOf = ({ digest }: JoinState, id: NodeId | null): string =>
  digest?.peers.find(peer => peer.id === id)?.name ?? id ?? ''

/** Archive the state and join again, copying from other members. If no other member is known, stop. */
function restartJoin(kernel: Kernel, joining: JoinState, why: string, effects: Effects): void {
  const avoid = [...new Set([...(joining.plan.avoid ?? []), ...joining.sources])]
  const others = joining.digest?.peers.filter(({ id }) => !avoid.includes(id)) ?? []
  const error = errorOf('HIVE_JOIN_DIVERGED', why)
  joining.step = 'refused'
  joining.error = error
  kernel.phase = 'fenced'
  failPendingRequests(kernel, error, effects)
  effects.push(note('error', "the received state differs from the cluster's and is not used", { reason: why, avoid }))
  const again = others.length === 0 ? {} : { rejoin: otherAddresses(joining, others), avoid }
  effects.push({ type: 'fence', lane: 'early', error, ...again })
}

const otherAddresses = ({ plan }: JoinState, others: readonly PeerAddress[]): readonly string[] =>
  [...new Set([...plan.addresses, ...others.flatMap(({ addresses }) => addresses)])].slice(0, ADDRESSES_MAX)
