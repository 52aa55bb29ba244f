/**
 * The evidence for a certificate: nginx shows it in a real handshake, with a chain that clients can follow. Which roots
 * the clients trust is unknown here, so a chain may end at any CA.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Problem } from '@hivemind/role'
import { ANSWER_MS, type Endpoint } from '@hivemind/system'
import type { Settings } from '../nginx/config-text.ts'
import { problem } from '../problem-types/index.ts'
import type { Certificate, NamedCertificates } from '../selection/certificates.ts'
import { localEndpoint } from './port-probes.ts'

const REPEAT_MS = 3_600_000
/** The most handshakes in one round. */
const HANDSHAKES_MAX = 8

/** Findings of OpenSSL that hold whichever roots a client has. */
const FLAWS: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its chain is missing',
  CERT_HAS_EXPIRED: 'a certificate in its chain has expired',
  INVALID_PURPOSE: 'it is not meant for servers'
}

/** A certificate that nginx should show for `host`. `pem` has its key and its chain. */
export interface Expected {
  readonly certificate: Certificate
  readonly host: string
  readonly pem: string
}

/** One host for each certificate that clients get. The role `certificates` reports those that have expired. */
export function expectedOf(
  certificates: readonly Certificate[],
  { names, pems }: NamedCertificates,
  nowMs: number
): readonly Expected[] {
  return certificates.flatMap(certificate => {
    const { fingerprint, expiresAt } = certificate
    const host = certificate.names.find(name => names[name]?.[0] === fingerprint)?.replace('*', 'hivemind-probe')
    const isServed = host !== undefined && Date.parse(expiresAt) > nowMs
    return isServed ? [{ certificate, host, pem: pems[fingerprint] ?? '' }] : []
  })
}

interface Result {
  readonly pem: string
  readonly dueMs: number
  readonly hasFailed: boolean
  readonly problem: Problem | null
}

type Listener = Pick<Settings, 'tls' | 'proxyProtocol'>

export class Handshakes {
  /** By the name of the certificate. */
  readonly #results = new Map<string, Result>()

  get problems(): readonly Problem[] {
    return [...this.#results.values()].flatMap(one => one.problem ?? [])
  }

  forget(): void {
    this.#results.clear()
  }

  /** Try the certificates that have changed, have failed, or are due, and forget those that are gone. */
  async check(expected: readonly Expected[], listener: Listener): Promise<void> {
    const pems = new Map(expected.map(({ certificate, pem }) => [certificate.name, pem]))
    for (const [name, { pem }] of this.#results) if (pems.get(name) !== pem) this.#results.delete(name)
    const nowMs = performance.now()
    const dueOf = ({ certificate }: Expected): number => this.#results.get(certificate.name)?.dueMs ?? 0
    const due = expected.filter(one => dueOf(one) <= nowMs).sort((one, other) => dueOf(one) - dueOf(other))
    await Promise.all(
      due.slice(0, HANDSHAKES_MAX).map(async one => {
        this.#results.set(one.certificate.name, await this.#try(one, listener, nowMs))
      })
    )
  }

  async #try(expected: Expected, listener: Listener, nowMs: number): Promise<Result> {
    const {
      certificate: { name, imported },
      host,
      pem
    } = expected
    const object = `certificate/${name}` as const
    try {
      const why = FLAWS[await verify(expected, listener)]
      // The CA of an ordered certificate knows which chain its clients need.
      const found = imported && why !== undefined ? problem('certificate-rejected', object, { name, why }) : null
      return { pem, dueMs: nowMs + REPEAT_MS, hasFailed: false, problem: found }
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      // One failure may come from a reload or a renewal.
      const isRepeated = this.#results.get(name)?.hasFailed === true
      const found = isRepeated ? problem('handshake-fails', object, { host, why: code ?? message }) : null
      return { pem, dueMs: nowMs, hasFailed: true, problem: found }
    }
  }
}

/** Use the first address that this node has, because a floating one may be elsewhere. */
async function verify(expected: Expected, { tls, proxyProtocol }: Listener): Promise<string> {
  for (const endpoint of tls?.listen ?? []) {
    try {
      return await shakeHands(expected, localEndpoint(endpoint), proxyProtocol === true)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL') throw error
    }
  }
  return ''
}

/** @returns the code of OpenSSL's last objection to the chain */
async function shakeHands({ certificate, host }: Expected, to: Endpoint, proxyProtocol: boolean): Promise<string> {
  let socket = connect({ ...to, localAddress: to.host })
  const timer = setTimeout(() => socket.destroy(new Error('timeout')), ANSWER_MS)
  try {
    await once(socket, 'connect')
    if (proxyProtocol) socket.write('PROXY UNKNOWN\r\n')
    const secure = process
      .getBuiltinModule('node:tls')
      .connect({ socket, servername: host, ca: [], rejectUnauthorized: false })
    socket = secure
    await once(secure, 'secureConnect')
    const shown = secure.getPeerX509Certificate()?.fingerprint256.replaceAll(':', '').toLowerCase()
    if (shown !== certificate.fingerprint) throw new Error('nginx shows another certificate')
    return String(secure.authorizationError)
  } finally {
    clearTimeout(timer)
    socket.destroy()
  }
}
