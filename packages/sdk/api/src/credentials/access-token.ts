/**
 * Access tokens of people and programs: `hma_`, the name of the token, `_`, and 32 random bytes in base64url. The
 * cluster stores a hash of the proof, and the proof is a hash of the secret, as for join tokens.
 *
 * A login has the same form and begins with `hml_`. A person uses it once, to get the token of that name.
 */
import { randomBytes } from './crypto.ts'
import { proofHash, tokenProof } from './join-token.ts'

const TOKEN = /^hm([al])_([a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?)_([A-Za-z0-9_-]{43})$/

/** A token or certificate that expires within this time is a problem, and `hivemind setup` renews its own token. */
export const EXPIRY_WARNING_MS = 14 * 86_400_000
/** The names of the tokens that `hivemind setup` makes begin with this. */
export const SETUP_TOKEN_PREFIX = 'setup-'

/** @param name - lower-case letters, digits, dots and dashes */
export const newAccessToken = (name: string): NewSecret => newSecret('hma', name)

/** @param name - of the token that the person will get */
export const newLogin = (name: string): NewSecret => newSecret('hml', name)

/** A secret, which is shown once, and the hash that the cluster stores. */
export interface NewSecret {
  readonly text: string
  readonly hash: string
}

function newSecret(prefix: string, name: string): NewSecret {
  const secret = randomBytes(32)
  const text = `${prefix}_${name}_${secret.toString('base64url')}`
  return { text, hash: proofHash(tokenProof(secret.toString('hex'))) }
}

/** @returns the name and the hash that the cluster stores; null for any other text */
export const readAccessToken = (text: string): ReadSecret | null => readSecret('a', text)

/** @returns the name of the token to get, and the hash that the cluster stores; null for any other text */
export const readLogin = (text: string): ReadSecret | null => readSecret('l', text)

export interface ReadSecret {
  readonly name: string
  readonly hash: string
}

function readSecret(expected: 'a' | 'l', text: string): ReadSecret | null {
  const [, type, name = '', secret = ''] = TOKEN.exec(text.trim()) ?? []
  if (type !== expected) return null
  return { name, hash: proofHash(tokenProof(Buffer.from(secret, 'base64url').toString('hex'))) }
}
