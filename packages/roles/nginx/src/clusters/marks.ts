/** The secret that clusters share, and the mark that is signed with it, as in `lua/marks.lua`. */
import { createHmac } from 'node:crypto'
import type { ProxyContext } from '../view.ts'

/** The role may read secrets that begin with its name. */
export const CLUSTERS_SECRET = 'nginx.clusters'

const KEY = /^[!-~]{32,256}$/
const KEYS_MAX = 4

/** @returns its lines: the first one signs, and all are accepted @throws with what is wrong, never with a key */
export async function readKeys ({ secret }: Pick<ProxyContext, 'secret'>): Promise<readonly string[]> {
  const keys = (await secret(CLUSTERS_SECRET)).split('\n').map(line => line.trim()).filter(line => line !== '')
  if (keys.length > 0 && keys.length <= KEYS_MAX && keys.every(key => KEY.test(key))) return keys
  throw new Error(`secret ${CLUSTERS_SECRET}: expected 1 to ${KEYS_MAX} lines, each of 32 to 256 characters without ` +
    'spaces, as from "openssl rand -hex 32"')
}

export interface MarkedRequest {
  readonly kind: 'probe' | 'overload' | 'outage'
  readonly scheme: 'http' | 'https'
  readonly client: string
  readonly method: string
  readonly host: string
  readonly path: string
}

/** Pure. */
export function markOf (
  key: string,
  { kind, scheme, client, method, host, path }: MarkedRequest,
  nowMs: number
): string {
  const fields = `${Math.floor(nowMs / 1_000)} ${kind} ${scheme} 0 ${client}`
  return `${createHmac('sha256', key).update([fields, method, host, path].join('\n')).digest('base64')} ${fields}`
}
