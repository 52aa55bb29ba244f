/** Encoding and signatures for the kernel, which depends on neither package. */
import type { Tools } from '@hivemind/kernel'
import { type Identity, signBytes, verifySignature } from '@hivemind/net'
import {
  advertisedAddressBytes, decodeEnvelope, digestBytes, encodeEnvelope, signedContentsBytes
} from '@hivemind/wire'
import { verifyRequest } from '../membership/token-signature.ts'

export const kernelTools = (identity: Identity): Tools => ({
  encodeEnvelope,
  decodeEnvelope,
  signDigest: digest => ({ digest, signer: identity.id, signature: signBytes(identity, digestBytes(digest)) }),
  verifyDigest: ({ digest, signer, signature }) => verifySignature(signer, digestBytes(digest), signature),
  signAddresses: advertised => ({ advertised, signature: signBytes(identity, advertisedAddressBytes(advertised)) }),
  verifyAddresses: ({ advertised, signature }) =>
    verifySignature(advertised.member, advertisedAddressBytes(advertised), signature),
  verifyRequest,
  feed: {
    sign: (scope, contents) => signBytes(identity, signedContentsBytes(scope, contents)),
    verify: (scope, { contents, signature }) =>
      verifySignature(contents.origin, signedContentsBytes(scope, contents), signature)
  }
})
