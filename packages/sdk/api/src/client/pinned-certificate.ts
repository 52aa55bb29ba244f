/** Certificate pinning: fetches an agent's self-signed certificate, and compares its hash before anything is sent. */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { askingFor, pinFor, serverNameOf } from './endpoint.ts'

const TIMEOUT_MS = 10_000

/**
 * @param pin - SHA-256 of the certificate in base64url
 * @returns the certificate in PEM, for the option `certificate` of `connect`
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_API_UNTRUSTED
 */
export async function pinnedCertificate (host: string, port: number, pin: string): Promise<string> {
  const tls = process.getBuiltinModule('node:tls')
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const unreachable = (message: string, cause?: unknown): void =>
    reject(new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', `${host}:${port}: ${message}`), { cause }))
  // No certificate authority has signed the certificate, so the comparison with the pin replaces the usual check.
  const socket = tls.connect({
    host, port, servername: serverNameOf(host), ...askingFor(pin), rejectUnauthorized: false, timeout: TIMEOUT_MS
  })
  socket.once('secureConnect', () => {
    const certificate = socket.getPeerX509Certificate()
    const found = certificate === undefined ? '' : pinFor(certificate)
    socket.destroy()
    if (certificate !== undefined && found === pin) return resolve(certificate.toString())
    const message = `the certificate of ${host}:${port} has the SHA-256 ${found}, and the link expects ${pin}`
    reject(new HivemindError(errorOf('HIVE_API_UNTRUSTED', message)))
  })
  socket.once('timeout', () => { unreachable(`no answer within ${TIMEOUT_MS} ms`); socket.destroy() })
  socket.once('error', cause => unreachable(cause.message, cause))
  return await promise
}
