/**
 * The network: carries frames and bulk data between nodes over libp2p. Start with README.md and `net.ts`.
 */

export { splitAddress } from './addresses.ts'
export { errorOf as netErrorOf } from './errors.ts'
export { createIdentity, type Identity, identityFromBytes, isNodeId } from './identity.ts'
export { libp2pNet } from './libp2p.ts'
export { NET_LIMITS } from './limits.ts'
export type * from './net.ts'
export { publicKeyOf, signBytes, signWith, verifySignature, verifyWith } from './signatures.ts'
