/**
 * Join handling on any member: answers greetings and preflights itself, forwards join requests to the leader
 * (join-admission.ts).
 *
 * Pure.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import { checkAdmission, errorFromCode } from '@hivemind/control'
import { appliedConfiguration, includesNode } from '../consensus/applied-configuration.ts'
import { degradedReason, isDegraded, knownLeader } from '../consensus/known-leader.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { draftRequest, immediateError, reportForeignNode, wrongClusterError } from '../join/join-admission.ts'
import { tokenError } from '../join/token-approval.ts'
import { signatureError } from '../join/token-proof.ts'
import { untrustedError } from '../join/trust.ts'
import { removalError } from '../membership/eviction.ts'
import type { HelloMessage, JoinMessage, JoinReply, PreflightMessage } from '../message.ts'
import type { Kernel } from '../state.ts'
import { submitRequest } from './request-forwarding.ts'

/** Deadline for the leader's answer: less than the join protocol's own five seconds. */
const FORWARD_TICKS = 200

export function handleJoinMessage(
  kernel: Kernel,
  id: number,
  from: NodeId,
  message: JoinMessage,
  effects: Effects
): void {
  const error =
    kernel.phase !== 'member'
      ? errorOf('HIVE_NOT_MEMBER', `${kernel.name} is not a member of a cluster yet`)
      : message.type === 'hello'
        ? null
        : signatureError(kernel, message, from, kernel.self)
  if (error !== null) {
    effects.push({ type: 'join-reply', lane: 'early', id, reply: { type: 'refused', request: '', error } })
  } else if (message.type === 'hello') {
    const reply = answerHello(kernel, from, message)
    if (reply.type === 'refused') reportForeignNode(kernel, from, reply.error, effects)
    effects.push({ type: 'join-reply', lane: 'early', id, reply })
  } else if (message.type === 'look') {
    effects.push({ type: 'join-reply', lane: 'early', id, reply: answerPreflight(kernel, from, message) })
  } else {
    submitRequest(kernel, { type: 'newcomer', id }, FORWARD_TICKS, { type: 'admit', from, message }, effects)
  }
}

/**
 * Members send a hello after a start and when they have no connection or no leader. The sender may have been removed.
 */
function answerHello(kernel: Kernel, from: NodeId, hello: HelloMessage): JoinReply {
  const { control } = kernel
  const refused = (error: ErrorDetails): JoinReply => ({ type: 'refused', request: '', error })
  const cluster = control.cluster
  if (cluster === null || hello.cluster !== cluster.id) return refused(wrongClusterError(kernel, hello.cluster))
  const gone = removalError(kernel, from)
  if (gone !== null && hello.lineage < control.lineage) kernel.returnedAt.set(from, kernel.tick)
  if (gone !== null) return refused(gone)
  const counted = includesNode(appliedConfiguration(control), from)
  const member = control.members.get(from)
  if (member?.shutOutEpoch !== undefined)
    return refused(
      errorFromCode('HIVE_MEMBER_SHUT_OUT', `"${member.name}" is shut out since epoch ${member.shutOutEpoch}`)
    )
  // A voter learns the new epoch from the log, and so does a node that an admin has approved in this epoch. Any other
  // node that starts with an old epoch is fenced.
  const isApproved = member?.readmittedEpoch === control.epoch
  const old = (hello.epoch < control.epoch && !isApproved) || hello.lineage < control.lineage
  if (old && !counted && (hello.booting || !control.members.has(from))) {
    const why = `the cluster is in epoch ${control.epoch}, but the node returned with the state of epoch ${hello.epoch}`
    return refused(errorOf('HIVE_EPOCH_STALE', why))
  }
  const known = kernel.advertised.get(from)
  return {
    type: 'welcome',
    cluster: cluster.id,
    clusterName: cluster.name,
    epoch: control.epoch,
    standing: control.members.has(from) ? 'member' : 'stranger',
    leader: knownLeader(kernel),
    ...(known === undefined ? {} : { known })
  }
}

/** Preflight: nothing is written, so any member answers from its applied state. */
function answerPreflight(kernel: Kernel, from: NodeId, message: PreflightMessage): JoinReply {
  const { control, version, now } = kernel
  const { cluster, epoch } = control
  if (cluster === null) return { type: 'refused', request: '', error: wrongClusterError(kernel, message.cluster) }
  const request = { ...draftRequest(from, message), via: kernel.self }
  const error =
    immediateError(kernel, from, message) ??
    untrustedError(kernel, message) ??
    (message.token === null ? checkAdmission(control, request) : tokenError(kernel, request))
  return {
    type: 'shown',
    cluster: cluster.id,
    clusterName: cluster.name,
    epoch,
    leader: knownLeader(kernel),
    degraded: isDegraded(kernel) ? degradedReason(kernel) : '',
    version,
    at: now,
    error
  }
}
