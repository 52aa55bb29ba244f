/**
 * Proofs of join tokens: a request is signed with the key of its token, for the member that the new node asks.
 *
 * Pure. The log shows the public key to all members, so without the signature each of them could let nodes join. The
 * member that was asked checks it, and the leader checks it again.
 */
import { type ErrorDetails, isSignedToken, type NodeId } from '@hivemind/base'
import { errorFromCode, type TokenProof } from '@hivemind/control'
import type { JoinRequestMessage, PreflightMessage } from '../message.ts'
import type { Kernel } from '../state.ts'

/** Null when the request has no token, a valid signature, or a token of release 0.1.0. */
export function signatureError(
  { tools }: Kernel,
  message: JoinRequestMessage | PreflightMessage,
  from: NodeId,
  to: NodeId
): ErrorDetails | null {
  const { token } = message
  if (token === null || !isSignedToken(token.id) || tools.verifyRequest(message, from, to)) return null
  return errorFromCode(
    'HIVE_TOKEN_FORGED',
    `the request of ${from} is not signed with the key of join token "${token.id}"`
  )
}

/** What the log gets of a proof. */
export const storedToken = (token: TokenProof | null): TokenProof | null =>
  token === null ? null : { id: token.id, secretHash: token.secretHash }
