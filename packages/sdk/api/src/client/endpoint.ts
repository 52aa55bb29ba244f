/** How to reach an agent: by HTTP over its Unix socket or TCP, or by HTTPS. */
import type { Agent, AgentOptions, RequestOptions, request } from 'node:http'
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { parseAddress } from '../address.ts'

export interface Endpoint {
  /** The address as error messages show it. */
  readonly name: string
  readonly options: RequestOptions & ConnectionOptions
  readonly request: typeof request
  readonly agent: (options: AgentOptions) => Agent
  /** Open a connection outside of the pool. */
  readonly connect: () => Socket
  /** The event that a socket emits once it is connected. If a request fails earlier, the agent has not seen it. */
  readonly connected: 'connect' | 'secureConnect'
}

/** Without a servername, Node derives one with a regular expression that takes 10 ms to compile. */
const NO_TLS = { servername: '' }

/**
 * @param certificate - PEM of the only certificate to accept, whatever name it has; without it, an authority that this
 *   system trusts must have signed it for the host
 * @throws {HivemindError} HIVE_API_ADDRESS
 */
export function endpointOf (addr: string, certificate: string | undefined): Endpoint {
  const address = parseAddress(addr)
  if (address.type === 'https') return httpsEndpoint(address.host, address.port, certificate)
  // Not imported: that would evaluate all exports of node:http, including a WebSocket client (14 MB).
  const http = process.getBuiltinModule('node:http')
  return {
    name: address.type === 'unix' ? address.path : `${address.host}:${address.port}`,
    options: address.type === 'unix'
      ? { ...NO_TLS, socketPath: address.path }
      : { ...NO_TLS, host: address.host, port: address.port },
    request: http.request,
    agent: options => new http.Agent(options),
    connect: () => process.getBuiltinModule('node:net').connect(address),
    connected: 'connect'
  }
}

function httpsEndpoint (host: string, port: number, certificate: string | undefined): Endpoint {
  const https = process.getBuiltinModule('node:https')
  const options = { host, port, ...certificate === undefined ? {} : pinnedTo(certificate) }
  return {
    name: `https://${host}:${port}`,
    options,
    request: https.request,
    agent: options => new https.Agent(options),
    connect () {
      const servername = process.getBuiltinModule('node:net').isIP(host) === 0 ? host : ''
      return process.getBuiltinModule('node:tls').connect({ servername, ...options })
    },
    connected: 'secureConnect'
  }
}

/** Accept the first certificate of a chain, and no other one that the same authority has signed. */
const pinnedTo = (pem: string): ConnectionOptions => ({
  ...NO_TLS, ca: pem, allowPartialTrustChain: true,
  checkServerIdentity (_host, { fingerprint256 }) {
    const { X509Certificate } = process.getBuiltinModule('node:crypto')
    if (fingerprint256 === new X509Certificate(pem).fingerprint256) return undefined
    return Object.assign(new Error('it is not the pinned certificate'), { code: 'CERT_REJECTED' })
  }
})
