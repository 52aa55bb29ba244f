/** Whether a route uses TLS towards its instances, and for which name their certificates are checked. Pure. */
import { CERTIFICATES } from '../files.ts'
import type { Directive } from './directive.ts'
import type { ServerTarget, Target } from './target.ts'

const UNCHECKED = 'unchecked'
const NAME = /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/

interface Upstream {
  readonly tls: string
  readonly targets: readonly Target[]
}

/** Why a route cannot encrypt to its instances; null when it can. */
export function tlsProblem({ tls, targets: [target] }: Upstream): string | null {
  if (tls === '') return null
  if (target?.type !== 'service') return 'tls: expected the target service:NAME; write https:// for a server'
  return NAME.test(tls) ? null : `tls "${tls.slice(0, 80)}": expected a name such as api.example.com, or ${UNCHECKED}`
}

/** Name in the certificates of instances; null if any certificate will do. */
export interface Encryption {
  readonly name: string | null
}

/** How a route encrypts to its instances; null for not at all. */
export function encryptionOf({ tls, targets: [target] }: Upstream): Encryption | null {
  if (target?.type === 'service') return tls === '' ? null : { name: tls === UNCHECKED ? null : tls }
  return hasCertificate(target) ? { name: target.host } : null
}

export const secureConnection = ({ name }: Encryption): readonly Directive[] =>
  name === null
    ? []
    : [
        ['proxy_ssl_server_name', 'on'],
        ['proxy_ssl_name', name],
        ['proxy_ssl_verify', 'on'],
        ['proxy_ssl_verify_depth', '4'],
        ['proxy_ssl_trusted_certificate', CERTIFICATES]
      ]

type SecureTarget = Extract<Target, Pick<ServerTarget, 'secure'>>

/** Whether it is a server or bucket with `https://`. */
export const hasCertificate = (target: Target | undefined): target is SecureTarget =>
  (target?.type === 'server' || target?.type === 'bucket') && target.secure
