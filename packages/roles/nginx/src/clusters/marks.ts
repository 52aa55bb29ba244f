/**
 * Authenticates requests between clusters. Such a request carries a mark: a header that names the real client, signed
 * with a secret that the clusters share. `lua/marks.lua` writes and checks the same format.
 */
import { createHmac } from 'node:crypto'
import { CLUSTERS_SECRET } from '../routes/clusters.ts'
import type { ProxyContext } from '../view.ts'

const KEY = /^[!-~]{32,256}$/
const KEYS_MAX = 4

/**
 * Read the keys, one from each line of the secret. The first key signs and all are accepted, so they can be rotated.
 *
 * @throws when the secret is malformed; the message never contains a key
 */
export async function readKeys({ secret }: Pick<ProxyContext, 'secret'>): Promise<readonly string[]> {
  const keys = (await secret(CLUSTERS_SECRET))
    .split('\n')
    .map(line => line.trim())
    .filter(line => line !== '')
  if (keys.length > 0 && keys.length <= KEYS_MAX && keys.every(key => KEY.test(key))) return keys
  throw new Error(
    `secret ${CLUSTERS_SECRET}: expected 1 to ${KEYS_MAX} lines, each of 32 to 256 characters without ` +
      'spaces, as from "openssl rand -hex 32"'
  )
}

export interface MarkedRequest {
  readonly kind: 'probe' | 'overload' | 'outage'
  readonly scheme: 'http' | 'https'
  readonly client: string
  readonly method: string
  readonly host: string
  readonly path: string
}

/** The value of the header: an HMAC of the request, followed by the signed fields. Pure. */
export function markOf(
  key: string,
  { kind, scheme, client, method, host, path }: MarkedRequest,
  nowMs: number
): string {
  const fields = `${Math.floor(nowMs / 1_000)} ${kind} ${scheme} 0 ${client}`
  return `${createHmac('sha256', key).update([fields, method, host, path].join('\n')).digest('base64')} ${fields}`
}
