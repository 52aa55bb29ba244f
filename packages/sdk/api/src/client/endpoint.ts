/** How to reach an agent: by HTTP over its Unix socket or TCP, or by HTTPS. */
import type { Agent, AgentOptions, RequestOptions, request } from 'node:http'
import type { Socket } from 'node:net'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { ADDRESS_ATTEMPT_MS, withPort } from '@hivemind/base'
import { parseAddress } from '../address.ts'

type Tunneled = (error: Error | null, socket: TLSSocket) => void

export interface Endpoint {
  /** The address as error messages show it. */
  readonly name: string
  readonly proxied?: boolean
  /** A reverse proxy may choose the agent by this value of `Host`. */
  readonly hostHeader: string
  readonly options: RequestOptions & ConnectionOptions
  readonly request: typeof request
  readonly agent: (options: AgentOptions) => Agent
  /** Open a connection outside of the pool. One through a proxy is not returned, but passed to `done`. */
  readonly connect: (done?: Tunneled) => Socket | undefined
  /** The event that a socket emits once it is connected. If a request fails earlier, the agent has not seen it. */
  readonly connected: 'connect' | 'secureConnect'
}

/** Without a servername, Node derives one with a regular expression that takes 10 ms to compile. */
const NO_TLS = { servername: '' }

/**
 * @param certificate - PEM of the only certificate to accept, whatever name it has; without it, an authority that this
 *   system trusts must have signed it for the host
 * @param proxy - URL of an HTTP proxy. Only HTTPS uses it, so that it never sees a token.
 * @throws {HivemindError} HIVE_API_ADDRESS
 */
export function endpointOf(addr: string, certificate: string | undefined, proxy?: string): Endpoint {
  const address = parseAddress(addr)
  if (address.type === 'https') return httpsEndpoint(address.host, address.port, certificate, proxy)
  // Not imported: that would evaluate all exports of node:http, including a WebSocket client (14 MB).
  const http = process.getBuiltinModule('node:http')
  return {
    name: address.type === 'unix' ? address.path : `${address.host}:${address.port}`,
    hostHeader: address.type === 'unix' ? 'agent' : withPort(address.host, address.port),
    options:
      address.type === 'unix'
        ? { ...NO_TLS, socketPath: address.path }
        : { ...NO_TLS, host: address.host, port: address.port },
    request: http.request,
    agent: options => new http.Agent(options),
    connect: () => process.getBuiltinModule('node:net').connect(address),
    connected: 'connect'
  }
}

function httpsEndpoint(host: string, port: number, certificate: string | undefined, proxy?: string): Endpoint {
  const https = process.getBuiltinModule('node:https')
  const options = { ...tlsTo(host, port), ...(certificate === undefined ? {} : pinnedTo(certificate)) }
  return {
    name: `https://${host}:${port}${viaText(proxy)}`,
    proxied: proxy !== undefined,
    hostHeader: withPort(host, port).replace(/:443$/, ''),
    options,
    request: https.request,
    agent: options => new https.Agent({ ...options, proxyEnv: { HTTPS_PROXY: proxy } }),
    connect: (done = () => {}) => connectTls(options, proxy, done),
    connected: 'secureConnect'
  }
}

/** The name for SNI must not be an address (RFC 6066 3). */
export const tlsTo = (host: string, port: number) => ({
  host,
  port,
  servername: process.getBuiltinModule('node:net').isIP(host) === 0 ? host : '',
  autoSelectFamilyAttemptTimeout: ADDRESS_ATTEMPT_MS
})

/** @returns a direct connection at once. One through a proxy is passed to `done` after its handshake. */
export function connectTls(
  options: Endpoint['options'],
  proxy: string | undefined,
  done: Tunneled
): TLSSocket | undefined {
  if (proxy === undefined) return process.getBuiltinModule('node:tls').connect(options)
  const { Agent } = process.getBuiltinModule('node:https')
  new Agent({ proxyEnv: { HTTPS_PROXY: proxy } }).createConnection(options, (error, socket) => {
    if (error) socket.destroy()
    done(error, socket as TLSSocket)
  })
  return undefined
}

/** Names the proxy in an error, without its password. */
export const viaText = (proxy: string | undefined): string =>
  proxy === undefined ? '' : ` through the proxy ${URL.parse(proxy)?.host}`

/**
 * A client tells by this entry of ALPN (RFC 7301) which certificate it has pinned. So an agent can go on showing its
 * own certificate to that client, while all others get that of an authority. SNI is left to proxies, which route by it.
 */
export const pinProtocol = (pin: string): string => `hivemind-pin/${pin}`

export const askingFor = (pin: string): ConnectionOptions => ({ ALPNProtocols: ['http/1.1', pinProtocol(pin)] })

/** The SHA-256 of a certificate in base64url. */
export const pinFor = ({ fingerprint256 }: { readonly fingerprint256: string }): string =>
  Buffer.from(fingerprint256.replaceAll(':', ''), 'hex').toString('base64url')

/** Accept the first certificate of a chain, and no other one that the same authority has signed. */
function pinnedTo(pem: string): ConnectionOptions {
  const pin = firstPinIn(pem)
  return {
    ...askingFor(pin),
    ca: pem,
    allowPartialTrustChain: true,
    checkServerIdentity: (_host, shown) =>
      pinFor(shown) === pin
        ? undefined
        : Object.assign(new Error('it is not the pinned certificate'), { code: 'CERT_REJECTED' })
  }
}

/** A damaged certificate has the empty pin, which no agent matches. */
function firstPinIn(pem: string): string {
  const { X509Certificate } = process.getBuiltinModule('node:crypto')
  try {
    return pinFor(new X509Certificate(pem))
  } catch {
    return ''
  }
}
