/**
 * The joining node: reach a peer, wait for approval, catch up with the log, check the state, wait for required
 * capabilities.
 *
 * Pure. It polls: every request is complete and every answer follows from the log, so nothing is lost when a peer or
 * the leader fails in between, and no member has to keep a connection open for an unknown node.
 */
import { clusterId, type ErrorDetails, type NodeId, nodeId, ticks } from '@hivemind/base'
import { type Effects, note } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { JoinPlan } from '../input.ts'
import { broadcastAddresses } from '../membership/advertised-addresses.ts'
import { updatePeers } from '../membership/peers.ts'
import type { JoinMessage, JoinReply, SignedDigest } from '../message.ts'
import type { JoinState, Kernel } from '../state.ts'
import { checkReadiness, readinessTick } from './readiness.ts'
import { checkDigest, needsNewerDigest } from './state-hash-check.ts'
import { askVouchers, isVouchedFor } from './trust.ts'

/** Between two requests, while the approval is pending and after a failure. */
const POLL_TICKS = 10
const RETRY_TICKS = 25
/** Rounds over all addresses before it gives up: about five seconds if all peers refuse at once. */
const ROUNDS_MAX = 10
/** After the approval the voters have this long to connect, before the member that was asked may relay: 2 s. */
const RELAY_TICKS = 100

export function joinTick(kernel: Kernel, effects: Effects): void {
  const { joining } = kernel
  if (joining?.step === 'requires') return readinessTick(kernel, joining, effects)
  if (kernel.phase !== 'joining' || joining === null) return
  if (kernel.tick === joining.relay?.usedFrom) updatePeers(kernel, effects)
  if (joining.digest !== null && !needsNewerDigest(kernel, joining)) return completeCatchUp(kernel, joining, effects)
  sendJoinRequest(kernel, joining, effects)
}

function sendJoinRequest(kernel: Kernel, joining: JoinState, effects: Effects): void {
  if (joining.requested || joining.error !== null || kernel.tick < joining.nextAt) return
  const { plan } = joining
  joining.requested = true
  effects.push({
    type: 'join-request',
    lane: 'early',
    id: kernel.nextJoinId++,
    address: joining.addresses[joining.at] ?? '',
    message: joinRequestOf(kernel.self, plan)
  })
}

/** The join request: the same for every peer and every try. */
const joinRequestOf = (
  self: NodeId,
  { name, listen, version, voter, replaces, cluster, token }: JoinPlan
): JoinMessage => ({
  type: 'join',
  cluster: clusterId(token?.cluster ?? cluster ?? ''),
  voter,
  claim: { id: self, name, addresses: listen, version },
  token: token === null ? null : { id: token.id, secretHash: token.secretHash },
  ...(replaces === true ? { replaces } : {}),
  ...(token === null ? {} : { trusts: token.voters })
})

export function handleJoinReply(kernel: Kernel, from: NodeId, reply: JoinReply, effects: Effects): void {
  const { joining } = kernel
  if (joining === null || joining.error !== null) return
  if (joining.digest !== null && !needsNewerDigest(kernel, joining)) return
  joining.requested = false
  switch (reply.type) {
    case 'pending':
      joining.rounds = 0
      joining.step = 'approval'
      joining.request = reply.request || joining.request
      joining.clusterName = reply.clusterName
      joining.nextAt = ticks(kernel.tick + POLL_TICKS)
      return
    case 'approved':
      return acceptApproval(kernel, joining, from, reply.signed, effects)
    case 'refused':
      return handleRejection(kernel, joining, from, reply, effects)
    case 'welcome':
    case 'shown':
      return giveUp(
        joining,
        errorOf('HIVE_JOIN_UNTRUSTED', `${from} answered the join request with a ${reply.type} message`),
        effects
      )
  }
}

function handleRejection(
  kernel: Kernel,
  joining: JoinState,
  from: NodeId,
  { request, error, peers = [] }: JoinReply & { type: 'refused' },
  effects: Effects
): void {
  joining.request = request || joining.request
  joining.step = joining.step === 'reach' ? 'cluster' : joining.step
  if (error.code === 'HIVE_DEGRADED' && joining.step === 'approval') {
    // The request is in the log. It will be decided when the cluster has a quorum again.
    joining.nextAt = ticks(kernel.tick + RETRY_TICKS)
    return
  }
  if (askVouchers(joining, peers)) return
  // Another peer, or the same one later, may answer differently.
  if (error.retry === 'yes') return tryNextAddress(kernel, joining, error, effects)
  effects.push(note('warn', 'the cluster refused the join', { from, code: error.code, reason: error.message }))
  giveUp(joining, error, effects)
}

export function handleJoinFailure(kernel: Kernel, error: ErrorDetails, effects: Effects): void {
  const { joining } = kernel
  if (joining === null || joining.error !== null) return
  if (joining.digest !== null && !needsNewerDigest(kernel, joining)) return
  joining.requested = false
  effects.push(
    note('warn', 'the join request did not reach a peer', {
      address: joining.addresses[joining.at],
      code: error.code,
      reason: error.message
    })
  )
  tryNextAddress(kernel, joining, error, effects)
}

function tryNextAddress(kernel: Kernel, joining: JoinState, error: ErrorDetails, effects: Effects): void {
  joining.at = (joining.at + 1) % joining.addresses.length
  if (joining.at === 0) joining.rounds++
  joining.nextAt = ticks(kernel.tick + RETRY_TICKS)
  if (joining.rounds < ROUNDS_MAX) return
  const reached =
    joining.step === 'reach'
      ? errorOf(
          'HIVE_JOIN_UNREACHABLE',
          `none of ${joining.addresses.join(', ')} answered; last error: ${error.message}`
        )
      : error
  giveUp(joining, reached, effects)
}

function giveUp(joining: JoinState, error: ErrorDetails, effects: Effects): void {
  joining.step = 'refused'
  joining.error = error
  effects.push({ type: 'fence', lane: 'early', error })
}

/** Accept an approval only if a voter signed it; with a token, one that the token names must vouch for it. */
function acceptApproval(
  kernel: Kernel,
  joining: JoinState,
  from: NodeId,
  signed: SignedDigest,
  effects: Effects
): void {
  const { digest, signer } = signed
  const { token, cluster = token?.cluster } = joining.plan
  const isSigned = digest.voters.includes(signer) && digest.member === kernel.self && kernel.tools.verifyDigest(signed)
  const isVouched = (cluster === undefined || cluster === digest.cluster) && isVouchedFor(joining, from, signed)
  if (!isSigned || !isVouched) {
    // A leader of an early release does not know whom the token names, so it approves before we ask the right voter.
    if (isSigned && askVouchers(joining, digest.peers)) return
    const names = token === null ? 'the digest' : 'the token'
    const why = `the approval is signed by ${signer}, but ${names} does not name it as a voter`
    return giveUp(joining, errorOf('HIVE_JOIN_UNTRUSTED', why), effects)
  }
  const isFirst = joining.digest === null
  joining.digest = digest
  joining.signer = signer
  joining.clusterName = digest.clusterName
  joining.step = 'catch-up'
  joining.nextAt = ticks(kernel.tick + POLL_TICKS)
  if (isFirst) {
    const { clusterName: cluster, index, voters } = digest
    effects.push(note('info', 'approved; catching up', { cluster, index, voters: voters.map(nodeId) }))
    const address = joining.addresses[joining.at] ?? ''
    const peer = { id: from, name: address, addresses: [address] }
    if (!digest.voters.includes(from)) joining.relay = { peer, usedFrom: ticks(kernel.tick + RELAY_TICKS) }
    updatePeers(kernel, effects)
  }
  checkDigest(kernel, joining, digest, effects)
}

/** The node is a member once it has applied its own approval and its state is verified. */
function completeCatchUp(kernel: Kernel, joining: JoinState, effects: Effects): void {
  if (!kernel.control.members.has(kernel.self) || kernel.control.appliedIndex < (joining.digest?.index ?? 0)) return
  if (!joining.stateVerified) return
  kernel.phase = 'member'
  kernel.welcomed = true
  kernel.epochConfirmed = true
  kernel.leaderSeenAt = kernel.tick
  effects.push(
    note('info', 'this node is a member', {
      name: kernel.name,
      index: kernel.control.appliedIndex,
      epoch: kernel.control.epoch
    })
  )
  updatePeers(kernel, effects)
  broadcastAddresses(kernel, effects)
  checkReadiness(kernel, joining, effects)
}
