/** The ID of a join token, which says how its holder proves to have it. Pure. */

/** Release 0.1.0 made tokens with `t`, whose secret is shown to the peer. */
const SIGNED = 'k'

/** @param digits - ten random hexadecimal digits */
export const signedTokenId = (digits: string): string => `${SIGNED}${digits}`

/** Whether the log has the public key of a token, whose holder signs its request instead of showing the secret. */
export const isSignedToken = (id: string): boolean => /^k[0-9a-f]{10}$/.test(id)
