/** What HTTPS adds to the configuration of nginx. Pure. */
import { FILES } from '../nginx/files.ts'
import type { Route } from '../routes/route.ts'

export interface TlsSettings {
  /** `address:port` as nginx takes it. Empty if this node cannot have HTTPS: it answers the CA nevertheless. */
  readonly listen: readonly string[]
  /** The port that clients are sent to. */
  readonly port: number
}

/** The certificate in the files is the last resort; all others are chosen by Lua. Protocols as of Mozilla. */
export const tlsHttpPart = (tls: TlsSettings | null): string => tls === null || tls.listen.length === 0 ? '' : `
  ssl_certificate ${FILES.defaultCertificate};
  ssl_certificate_key ${FILES.defaultKey};
  ssl_certificate_by_lua_block { require('certificates').choose() }
  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_ciphers ECDHE+AESGCM:ECDHE+CHACHA20;
  ssl_prefer_server_ciphers off;
  ssl_session_cache shared:hive_tls:10m;
  ssl_session_timeout 1d;
  ssl_session_tickets off;
`

const REDIRECT = 'if ($hive_secure) { return 308 $hive_secure$request_uri; }'

type HttpsRoute = Pick<Route, 'https' | 'protocol'>

/** Clients of gRPC follow no redirect, and come without encryption only to a port that was opened for that. */
const redirects = ({ https, protocol }: HttpsRoute): boolean => https === 'redirect' && protocol !== 'grpc'

/** Lines of a server, and of the locations of a route. */
export interface HttpsLines { readonly server: string, readonly redirect: (route: HttpsRoute) => string }

/** An `if` in each location would slow down reloads, so there is one for the whole host when its routes agree. */
export function httpsLines (routes: readonly HttpsRoute[], tls: TlsSettings | null): HttpsLines {
  if (tls === null) return { server: '', redirect: () => '' }
  const port = tls.port === 443 ? '' : `:${tls.port}`
  const hasListener = tls.listen.length > 0
  const isMixed = !routes.every(redirects)
  const redirectsAll = hasListener && !isMixed && routes.length > 0
  const lines = [
    'set $hive_challenge "";',
    `set_by_lua_block $hive_secure { return require('certificates').secure_origin('${port}') }`,
    'if ($hive_challenge) { return 200 $hive_challenge; }', ...redirectsAll ? [REDIRECT] : []
  ]
  return {
    server: lines.map(line => `    ${line}\n`).join(''),
    redirect: route => hasListener && isMixed && redirects(route) ? `      ${REDIRECT}\n` : ''
  }
}
