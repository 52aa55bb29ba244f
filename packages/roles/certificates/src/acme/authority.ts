/** The CA: the client of `acme-client` with our trust, time limits, retries and errors. */
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { createSecureContext, getCACertificates } from 'node:tls'
import { agentFor, namingProxy, proxyFor, retryAfterMs } from '@hivemind/system/outside'
import type { Client } from 'acme-client'
import type { Config } from '../config.ts'
import { isInDoubt, resendDelayMs } from './retries.ts'

/**
 * Loading the library blocks the process, on a busy machine for seconds. So it is loaded at the start of the process,
 * which has no lease yet that could expire meanwhile.
 */
export const loaded = import('acme-client').then(library => {
  // The library's timeout begins only when there is a connection, which a proxy may withhold.
  library.default.axios.interceptors.request.use(sent => ({ ...sent, signal: AbortSignal.timeout(2 * TIMEOUT_MS) }))
  return library
})

const TIMEOUT_MS = 20_000

const PREFIX = 'urn:ietf:params:acme:error:'
/** Type of an error when the CA did not decide anything. */
export const UNREACHABLE = 'unreachable'

/** The CA refuses something, with the type of RFC 8555 6.7. */
export class AuthorityError extends Error {
  readonly type: string
  /** How long the CA asks us to wait; 0 if it does not say. */
  readonly waitMs: number
  /** The HTTP status of the CA's answer; 0 if there was none. */
  readonly status: number

  constructor(type: string, message: string, { waitMs = 0, status = 0 } = {}) {
    super(message)
    this.type = type
    this.waitMs = waitMs
    this.status = status
  }
}

/** The CA has checked the names of an order, and has not found our answer for these hosts. */
export class ValidationError extends AuthorityError {
  /** A wildcard has the host of its base name. */
  readonly hosts: readonly string[]

  constructor(type: string, message: string, hosts: readonly string[]) {
    super(type, message)
    this.hosts = hosts
  }
}

/** A request of `axios`, which passes on the fields that it does not know. */
interface Request {
  /** The JWS of a POST, as JSON. */
  readonly data?: string
  /** Why its earlier attempts have failed. */
  readonly failures?: readonly AuthorityError[]
}

/** An error of `axios`; without a response if the CA cannot be reached. */
interface Failure {
  readonly message: string
  readonly code?: string
  readonly config?: Request
  readonly response?: {
    readonly status: number
    readonly data: unknown
    readonly headers: Readonly<Record<string, unknown>>
  }
}
interface Problem {
  readonly type?: string
  readonly detail?: string
}

export const newKey = (): string =>
  generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' }
  }).privateKey

/** The thumbprint of a P-256 key (RFC 7638). */
export function thumbprintOf(key: string): string {
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' })
  return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url')
}

/**
 * Open the account of a key at the CA; it is created if there is none.
 *
 * @throws {AuthorityError}
 */
export async function openAccount(
  config: Config,
  accountKey: string,
  hmacKey: string | null,
  signal: AbortSignal
): Promise<Client> {
  const { directory, contact, externalAccount } = config
  const { default: acme } = await loaded
  await openHttp(config, signal)
  const external =
    externalAccount === undefined || hmacKey === null
      ? {}
      : { externalAccountBinding: { kid: externalAccount, hmacKey: hmacKey.trim() } }
  const client = new acme.Client({ directoryUrl: directory, accountKey, ...external })
  // This call also updates an existing account, and some CAs refuse an update without a list of contacts.
  await client.createAccount({
    termsOfServiceAgreed: true,
    contact: contact === undefined ? [] : [`mailto:${contact}`]
  })
  return client
}

type Http = typeof import('acme-client')['axios']

/**
 * Set up the HTTP client of the library, which all requests to the CA use.
 *
 * @param signal - ends the retries when this node loses the role
 */
export async function openHttp(
  { directory, caFile }: Pick<Config, 'directory' | 'caFile'>,
  signal: AbortSignal
): Promise<Pick<Http, 'get'>> {
  const {
    default: { axios }
  } = await loaded
  axios.defaults.timeout = TIMEOUT_MS
  const ca = caFile === undefined ? null : [...getCACertificates('default'), readFileSync(caFile, 'utf8')]
  // With `ca`, each connection would parse all root certificates again.
  const trust = ca === null ? {} : { secureContext: createSecureContext({ ca }) }
  axios.defaults.httpsAgent = agentFor(new URL(directory), trust)
  interceptFailures(axios, proxyFor(new URL(directory)), signal)
  return axios
}

/**
 * Replace the library's interceptor, which waits as long as any `Retry-After` says, may perform a write twice, and
 * reduces errors to their text.
 */
function interceptFailures(http: Http, proxy: string | undefined, signal: AbortSignal): void {
  http.interceptors.response.clear()
  http.interceptors.response.use(null, async (failure: Failure) => {
    const { config = {}, response, code = '' } = failure
    const { failures = [] } = config
    const error = errorIn(failure, proxy)
    // The library configures axios to reject every answer, so good answers arrive here too.
    if (error === null) return response
    if (error.type === 'badNonce') {
      // The library now signs the request anew, which is wrong for a write whose earlier attempt has used the nonce.
      const doubtful = failures.find(isInDoubt)
      if (doubtful === undefined || isRead(config)) return response
      throw new AuthorityError(UNREACHABLE, doubtful.message)
    }
    const waitMs = resendDelayMs(error, code, failures.length + 1)
    if (waitMs === null) throw error
    await delay(waitMs, undefined, { signal })
    const again: Request = { ...config, failures: [...failures, error] }
    return await http.request(again)
  })
}

/** @returns null for a good answer */
function errorIn({ config = {}, response, message, code }: Failure, proxy: string | undefined): AuthorityError | null {
  // An answer that was cut off has a status, but no data.
  if (response?.data === undefined) {
    const cause = code === 'ERR_CANCELED' ? 'no answer in time' : message.trim() || String(code)
    return new AuthorityError(UNREACHABLE, `the CA cannot be reached: ${namingProxy(proxy, cause)}`)
  }
  const { status, data, headers } = response
  if (status < 400) return null
  const { type = '', detail = '' } = Object(data) as Problem
  const isUnavailable = isRead(config) && (status === 429 || status >= 500)
  return new AuthorityError(
    type.startsWith(PREFIX) && !isUnavailable ? type.slice(PREFIX.length) : UNREACHABLE,
    detail || `the CA answered with status ${status}`,
    { waitMs: retryAfterMs(headers['retry-after']) ?? 0, status }
  )
}

/** A POST with an empty payload is a read too (RFC 8555 6.3). */
const isRead = ({ data }: Request): boolean =>
  data === undefined || (JSON.parse(data) as { readonly payload: string }).payload === ''
