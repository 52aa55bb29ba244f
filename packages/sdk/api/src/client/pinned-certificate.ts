/** Certificate pinning: fetches an agent's self-signed certificate, and compares its hash before anything is sent. */
import type { TLSSocket } from 'node:tls'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { askingFor, connectTls, pinFor, tlsTo, viaText } from './endpoint.ts'
import { ConnectionFailed } from './response-errors.ts'

const TIMEOUT_MS = 10_000

/**
 * @param pin - SHA-256 of the certificate in base64url
 * @param proxy - URL of an HTTP proxy to go through
 * @returns the certificate in PEM, for the option `certificate` of `connect`
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_API_UNTRUSTED
 */
export async function pinnedCertificate(host: string, port: number, pin: string, proxy?: string): Promise<string> {
  const socket = await handshake(host, port, pin, proxy).catch((cause: Error) => {
    const message = `${host}:${port}${viaText(proxy)}: ${cause.message}`
    const fault = new ConnectionFailed(message, false, false, cause, proxy !== undefined)
    throw new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', message), { cause: fault })
  })
  const certificate = socket.getPeerX509Certificate()
  const found = certificate === undefined ? '' : pinFor(certificate)
  socket.destroy()
  if (certificate !== undefined && found === pin) return certificate.toString()
  const message = `the certificate of ${host}:${port} has the SHA-256 fingerprint ${found}, but the link expects ${pin}`
  throw new HivemindError(errorOf('HIVE_API_UNTRUSTED', message))
}

async function handshake(host: string, port: number, pin: string, proxy: string | undefined): Promise<TLSSocket> {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>()
  // No certificate authority has signed the certificate, so the comparison with the pin replaces the usual check.
  const options = { ...tlsTo(host, port), ...askingFor(pin), rejectUnauthorized: false, timeout: TIMEOUT_MS }
  const direct = connectTls(options, proxy, (error, socket) => (error ? reject(error) : resolve(socket)))
  direct?.once('secureConnect', () => resolve(direct)).once('error', reject)
  const timer = setTimeout(() => {
    reject(new Error(`no answer within ${TIMEOUT_MS} ms`))
    direct?.destroy()
  }, TIMEOUT_MS)
  return await promise.finally(() => clearTimeout(timer))
}
