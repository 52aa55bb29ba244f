/** Identity checks, which find out whether two processes run as one member, and their replies (proto/join.proto). */
import { LIMITS, type NodeId } from '@hivemind/base'
import type { AdvertisedAddresses, SignedAddresses } from '@hivemind/kernel'
import { BOUNDS } from '../bounds.ts'
import { count } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { decodeMessage, encodedBytes } from '../protobuf.ts'
import { advertisedAddressBytes, fromSignedAddress, toSignedAddress } from './advertised-address.ts'
import { addresses } from './digest.ts'

export interface IdentityCheck {
  /** `starting`: a process asks whether it may start. `rival`: a peer has met a second process of the receiver. */
  readonly type: 'starting' | 'rival'
  readonly start: SignedAddresses
}

export interface IdentityReply {
  /** Where another process of the member answers; empty if none does. */
  readonly runsAt: readonly string[]
  /** The last stamp that the member is known to have had on its disk; 0 for none. */
  readonly diskStamp: number
  /** In reply to `rival`: the start of the process that answers. */
  readonly own: SignedAddresses | null
}

/**
 * What a starting process signs. The bytes name the sender, so that nobody else can repeat the question, and they are
 * not those of advertised addresses, which would stop the original.
 */
export const startingBytes = (start: AdvertisedAddresses, sender: NodeId): Uint8Array =>
  Uint8Array.from([...new TextEncoder().encode(`hivemind starting 1\n${sender}\n`), ...advertisedAddressBytes(start)])

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeIdentityCheck = ({ type, start }: IdentityCheck): Uint8Array =>
  encodedBytes('join frame', hivemind.JoinFrame.encode({ [type]: fromSignedAddress(start) }), LIMITS.joinFrameBytesMax)

/** @returns null for another frame of the join protocol @throws {HivemindError} HIVE_WIRE_* */
export function decodeIdentityCheck(bytes: Uint8Array): IdentityCheck | null {
  const { starting, rival } = decodeMessage('join frame', hivemind.JoinFrame, bytes, LIMITS.joinFrameBytesMax)
  if (starting != null) return { type: 'starting', start: toSignedAddress(starting) }
  return rival == null ? null : { type: 'rival', start: toSignedAddress(rival) }
}

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export function encodeIdentityReply({ runsAt, diskStamp, own }: IdentityReply): Uint8Array {
  const writer = hivemind.IdentityReply.encode({ runsAt: [...runsAt], diskStamp, own: own && fromSignedAddress(own) })
  return encodedBytes('identity reply', writer, BOUNDS.joinReplyBytesMax)
}

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodeIdentityReply(bytes: Uint8Array): IdentityReply {
  const raw = decodeMessage('identity reply', hivemind.IdentityReply, bytes, BOUNDS.joinReplyBytesMax)
  return {
    runsAt: addresses(raw.runsAt),
    diskStamp: count(raw.diskStamp, 'disk stamp'),
    own: raw.own == null ? null : toSignedAddress(raw.own)
  }
}
