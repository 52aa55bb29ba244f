/** Join requests and their replies (proto/join.proto). Any node can send a request. */
import { LIMITS } from '@hivemind/base'
import type { Claim } from '@hivemind/control'
import type {
  AddressConfirmation,
  HelloMessage,
  JoinMessage,
  JoinReply,
  JoinRequestMessage,
  PreflightMessage,
  PreflightReply,
  SignedTokenProof
} from '@hivemind/kernel'
import { BOUNDS } from '../bounds.ts'
import { malformed } from '../errors.ts'
import {
  cluster,
  count,
  enumField,
  epochField,
  fixedBytes,
  hexHash,
  name,
  node,
  nodeOrNull,
  required,
  text,
  truncate,
  voters,
  wallField
} from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { decodeMessage, encodedBytes } from '../protobuf.ts'
import { fromSignedAddress, toSignedAddress } from './advertised-address.ts'
import { addresses, fromPeers, fromSignedDigest, toPeers, toSignedDigest } from './digest.ts'
import { fromErrorDetails, toErrorDetails } from './error-details.ts'

const STANDINGS = ['stranger', 'member'] as const
const REACHED = ['unchecked', 'reached', 'unreached'] as const

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export function encodeJoin(message: JoinMessage): Uint8Array {
  return encodedBytes('join frame', hivemind.JoinFrame.encode(fromJoin(message)), LIMITS.joinFrameBytesMax)
}

function fromJoin(message: JoinMessage): hivemind.JoinFrame.$Properties {
  switch (message.type) {
    case 'hello':
      return { hello: message }
    case 'join':
      return { join: fromJoinRequest(message) }
    case 'look':
      return { look: { ...fromJoinRequest(message), confirm: message.confirm ?? null } }
  }
}

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodeJoin(bytes: Uint8Array): JoinMessage {
  const raw = decodeMessage('join frame', hivemind.JoinFrame, bytes, LIMITS.joinFrameBytesMax)
  if (raw.hello != null) return toHello(raw.hello)
  if (raw.join != null) return toJoinRequest(raw.join)
  if (raw.look != null)
    return { ...toJoinRequest(raw.look), type: 'look', ...(raw.look.confirm === true ? { confirm: true } : {}) }
  throw malformed('the join frame has no message')
}

function toHello(raw: hivemind.Hello.$Properties): HelloMessage {
  return {
    type: 'hello',
    cluster: cluster(raw.cluster, 'hello cluster'),
    lineage: count(raw.lineage, 'hello lineage'),
    epoch: epochField(raw.epoch, 'hello epoch'),
    booting: raw.booting ?? false,
    version: text(raw.version, 'hello version', BOUNDS.versionBytesMax)
  }
}

export function fromJoinRequest(message: JoinRequestMessage | PreflightMessage): hivemind.JoinRequest.$Properties {
  const { id, name, addresses, version } = message.claim
  return {
    cluster: message.cluster,
    claim: { id, name: name.toWellFormed(), addresses: addresses.map(address => address.toWellFormed()), version },
    voter: message.voter,
    token: message.token,
    replaces: message.replaces ?? null,
    trusts: [...(message.trusts ?? [])]
  }
}

export function toJoinRequest(raw: hivemind.JoinRequest.$Properties): JoinRequestMessage {
  const trusts = voters(raw.trusts, 'trusted voters')
  return {
    type: 'join',
    cluster: cluster(raw.cluster, 'token cluster'),
    claim: toClaim(required(raw.claim, 'claim')),
    voter: raw.voter ?? false,
    token: raw.token == null ? null : toToken(raw.token),
    ...(raw.replaces === true ? { replaces: true } : {}),
    ...(trusts.length === 0 ? {} : { trusts })
  }
}

const toClaim = (raw: hivemind.Claim.$Properties): Claim => ({
  id: node(raw.id, 'claimed id'),
  name: text(raw.name, 'claimed name', LIMITS.nameBytesMax, 1),
  addresses: addresses(raw.addresses),
  version: text(raw.version, 'claimed version', BOUNDS.versionBytesMax)
})

const toToken = (raw: hivemind.TokenProof.$Properties): SignedTokenProof => ({
  id: name(raw.id, 'token id'),
  secretHash: hexHash(raw.secretHash, 'token secret hash'),
  ...(raw.signature != null &&
    raw.signature.length > 0 && { signature: fixedBytes(raw.signature, 'token signature', BOUNDS.signatureBytes) })
})

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeJoinReply = (reply: JoinReply): Uint8Array =>
  encodedBytes('join reply', hivemind.JoinReply.encode(fromJoinReply(reply)), BOUNDS.joinReplyBytesMax)

/** @throws {HivemindError} HIVE_WIRE_* */
export const decodeJoinReply = (bytes: Uint8Array): JoinReply =>
  toJoinReply(decodeMessage('join reply', hivemind.JoinReply, bytes, BOUNDS.joinReplyBytesMax))

export function fromJoinReply(reply: JoinReply): hivemind.JoinReply.$Properties {
  switch (reply.type) {
    case 'welcome':
      return { welcome: fromWelcome(reply) }
    case 'shown':
      return { shown: fromShown(reply) }
    case 'pending':
      return { pending: reply }
    case 'approved':
      return { approved: { request: reply.request, signed: fromSignedDigest(reply.signed) } }
    case 'refused':
      return { refused: fromRefused(reply) }
  }
}

export function toJoinReply(raw: hivemind.JoinReply.$Properties): JoinReply {
  if (raw.welcome != null) return toWelcome(raw.welcome)
  if (raw.pending != null) {
    const { request, clusterName } = raw.pending
    return { type: 'pending', request: name(request, 'request'), clusterName: nameOfCluster(clusterName) }
  }
  if (raw.approved != null) {
    const { request, signed } = raw.approved
    const digest = toSignedDigest(required(signed, 'signed digest'))
    return { type: 'approved', request: name(request, 'request'), signed: digest }
  }
  if (raw.refused != null) {
    const { request, refusal } = raw.refused
    const peers = toPeers(raw.refused.peers, 'peers to ask')
    return {
      type: 'refused',
      request: name(request, 'request'),
      error: toErrorDetails(required(refusal, 'refusal')),
      ...(peers.length === 0 ? {} : { peers })
    }
  }
  if (raw.shown != null) return toShown(raw.shown)
  throw malformed('the join reply has no message')
}

const nameOfCluster = (value: string | null | undefined): string => text(value, 'cluster name', LIMITS.nameBytesMax)

const fromRefused = ({
  request,
  error,
  peers = []
}: Extract<JoinReply, { readonly type: 'refused' }>): hivemind.JoinRefused.$Properties => ({
  request,
  refusal: fromErrorDetails(error),
  peers: fromPeers(peers)
})

type WelcomeReply = Extract<JoinReply, { readonly type: 'welcome' }>

const fromWelcome = ({ known, standing, ...reply }: WelcomeReply): hivemind.Welcome.$Properties => ({
  ...reply,
  standing: STANDINGS.indexOf(standing),
  known: known === undefined ? null : fromSignedAddress(known)
})

const toWelcome = (raw: hivemind.Welcome.$Properties): WelcomeReply => ({
  type: 'welcome',
  cluster: cluster(raw.cluster, 'cluster'),
  clusterName: nameOfCluster(raw.clusterName),
  epoch: epochField(raw.epoch, 'epoch'),
  standing: enumField(raw.standing, 'standing', STANDINGS),
  leader: nodeOrNull(raw.leader, 'leader'),
  ...(raw.known == null ? {} : { known: toSignedAddress(raw.known) })
})

const fromShown = ({ error, address, ...reply }: PreflightReply): hivemind.Shown.$Properties => ({
  ...reply,
  address: address === undefined ? null : fromConfirmation(address),
  degraded: truncate(reply.degraded, BOUNDS.errorMessageBytesMax),
  refusal: error === null ? null : fromErrorDetails(error)
})

const toShown = (raw: hivemind.Shown.$Properties): PreflightReply => ({
  type: 'shown',
  cluster: cluster(raw.cluster, 'cluster'),
  clusterName: nameOfCluster(raw.clusterName),
  epoch: epochField(raw.epoch, 'epoch'),
  leader: nodeOrNull(raw.leader, 'leader'),
  degraded: text(raw.degraded, 'why it is degraded', BOUNDS.errorMessageBytesMax),
  version: text(raw.version, 'version', BOUNDS.versionBytesMax),
  at: wallField(raw.at, 'time of day'),
  error: raw.refusal == null ? null : toErrorDetails(raw.refusal),
  ...(raw.address == null ? {} : { address: toConfirmation(raw.address) })
})

const fromConfirmation = ({ result, reason }: AddressConfirmation): hivemind.AddressConfirmation.$Properties => ({
  result: REACHED.indexOf(result),
  reason: truncate(reason, BOUNDS.errorMessageBytesMax)
})

const toConfirmation = (raw: hivemind.AddressConfirmation.$Properties): AddressConfirmation => ({
  result: enumField(raw.result, 'address check', REACHED),
  reason: text(raw.reason, 'why an address is not reached', BOUNDS.errorMessageBytesMax)
})
