/**
 * Proofs of a join token that do not show it. The token's secret is the private key of an Ed25519 pair, and the log has
 * the public key. A new node signs its request, with its own ID and that of the peer that it asks. So whoever answers
 * at a mistyped address can use the signature for nothing.
 *
 * Tokens of release 0.1.0 have a hash in the log, and are shown to the peer. Their IDs begin with `t`, not with `k`.
 */
import { proofHash } from '@hivemind/api/internal'
import { isSignedToken, type NodeId } from '@hivemind/base'
import type { JoinMessage, JoinRequestMessage, PreflightMessage } from '@hivemind/kernel'
import { type JoinFrame, publicKeyOf, signWith, verifyWith } from '@hivemind/net'
import { encodeJoin } from '@hivemind/wire'

type Request = JoinRequestMessage | PreflightMessage

/** The value that the log stores for a token: its public key, or a hash for a token of release 0.1.0. */
export const storedProof = (id: string, proof: string): string =>
  isSignedToken(id) ? Buffer.from(publicKeyOf(Buffer.from(proof, 'hex'))).toString('hex') : proofHash(proof)

/** The signature covers every field that a peer could change on the way to the leader. */
function signedBytes({ type, cluster, claim, voter, replaces, token }: Request, from: NodeId, to: NodeId): Uint8Array {
  const { name, addresses, version } = claim
  const fields = [type, cluster, token?.id, from, to, name, addresses, version, voter, replaces === true]
  return Buffer.from(JSON.stringify(['hivemind join request', 1, ...fields]))
}

/** Replace the proof in a request by a signature with it. */
export function signRequest<Message extends Request>(message: Message, from: NodeId, to: NodeId): Message {
  const { token } = message
  if (token === null) return message
  const signature = signWith(Buffer.from(token.secretHash, 'hex'), signedBytes(message, from, to))
  return { ...message, token: { id: token.id, secretHash: storedProof(token.id, token.secretHash), signature } }
}

export const verifyRequest = (message: Request, from: NodeId, to: NodeId): boolean =>
  message.token?.signature !== undefined &&
  verifyWith(Buffer.from(message.token.secretHash, 'hex'), signedBytes(message, from, to), message.token.signature)

/**
 * Remove everything from a request that would let another node join, before the kernel and the log get it. If a
 * request has the secret of a signed token, the receiver signs it in the sender's place.
 */
export function withoutSecret(message: JoinMessage, from: NodeId, to: NodeId): JoinMessage {
  if (message.type === 'hello' || message.token === null || message.token.signature !== undefined) return message
  const { id, secretHash } = message.token
  if (isSignedToken(id)) return signRequest(message, from, to)
  return { ...message, token: { id, secretHash: storedProof(id, secretHash) } }
}

/** Encode a join request. It is signed for each peer, unless its token has no key pair and must be sent as it is. */
export function joinFrame(message: JoinMessage, self: NodeId): JoinFrame {
  if (message.type === 'hello' || message.token === null || !isSignedToken(message.token.id)) return encodeJoin(message)
  return peer => encodeJoin(signRequest(message, self, peer))
}
