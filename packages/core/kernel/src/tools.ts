/**
 * Encoding and signing functions that a node is given, because they belong to other packages.
 *
 * Pure: the same arguments give the same result.
 */
import type { NodeId } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import type { SignatureTools as FeedTools } from '@hivemind/feed'
import type {
  AdvertisedAddresses,
  Digest,
  JoinRequestMessage,
  PreflightMessage,
  SignedAddresses,
  SignedDigest
} from './message.ts'

export interface Tools {
  /** @throws {HivemindError} if it exceeds a limit of an entry */
  readonly encodeEnvelope: (envelope: Envelope) => Uint8Array
  /** The payload of an event may be left out. @returns null when the bytes are not an envelope */
  readonly decodeEnvelope: (bytes: Uint8Array) => Envelope | null
  /** Ed25519 over the digest's canonical bytes with this node's key. */
  readonly signDigest: (digest: Digest) => SignedDigest
  readonly verifyDigest: (signed: SignedDigest) => boolean
  /** The same for a node's addresses. */
  readonly signAddresses: (addresses: AdvertisedAddresses) => SignedAddresses
  readonly verifyAddresses: (signed: SignedAddresses) => boolean
  /** Whether the key of a join token signed a request of a node to another one. */
  readonly verifyRequest: (message: JoinRequestMessage | PreflightMessage, from: NodeId, to: NodeId) => boolean
  /** Signatures of published facts. */
  readonly feed: FeedTools
}
