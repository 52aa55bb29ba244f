/**
 * Sends the test request of a route (`--test`) to one instance, and measures how long the answer takes. The request has
 * the headers that nginx would add to a client's request.
 *
 * It has `X-Forwarded-Proto: https` unless the route has `--https off`, and is repeated with `http` after a wrong
 * status below 500. Its host is `www.example.com` for `*.example.com`, and the instance's address for `*`.
 */
import type { IncomingMessage } from 'node:http'
import { parseTestRequest, type TestRequest } from '@hivemind/contracts'
import { likelyCause, runProbe } from '@hivemind/system'
import { RequestTimeout, sendRequest, type Transport, tlsOptionsOf } from '../http-sender.ts'
import { encryptionOf, hasCertificate } from '../routes/encryption.ts'
import { endpointOf, type Instance } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { hostHeader } from '../routes/target.ts'
import { legacyTestOrigin } from '../stored.ts'

const REQUESTS = 5
const TIMEOUT_MS = 10_000
/** This equals the connect timeout of nginx. */
const CONNECT_MS = 3_000

export function medianOf(values: readonly number[]): number | null {
  const sorted = values.toSorted((one, other) => one - other)
  const low = sorted[(sorted.length - 1) >> 1]
  const high = sorted[sorted.length >> 1]
  return low === undefined || high === undefined ? null : (low + high) / 2
}

/** An instance has answered with another status than the test expects. */
class WrongStatus extends Error {
  readonly status: number

  constructor({ statusCode = 0, headers }: IncomingMessage, expected: number, host: string) {
    const cause = likelyCause(statusCode, headers.location, host)
    super(`status ${statusCode}, expected ${expected}${cause === '' ? '' : `; ${cause}`}`)
    this.status = statusCode
  }
}

/** What an application answers while it starts. */
const UNAVAILABLE = 503

/** Whether waiting is unlikely to help. */
export const isWrongAnswer = (error: unknown): boolean => error instanceof WrongStatus && error.status !== UNAVAILABLE

/**
 * Measure the response time of an instance. The requests are sent one after the other, so that none waits for another.
 * If the route has no test, the instance only has to accept a connection.
 *
 * @returns the median of the times in milliseconds
 * @throws when one fails
 */
export async function measureInstance(instance: Instance, route: Route): Promise<number> {
  if (instance.nat === 'unusable') throw new Error(`${instance.node} is behind NAT`)
  if (route.test === '') {
    const { ok, reason } = await runProbe({ type: 'tcp', ...endpointOf(instance) }, { timeoutMs: CONNECT_MS })
    if (!ok) throw new Error(reason)
    return 0
  }
  const times: number[] = []
  while (times.length < REQUESTS) times.push(await testInstance(instance, route))
  return medianOf(times) ?? 0
}

/**
 * Send the test once. If the instance may only have rejected the first set of `testHeaders`, try the second set.
 *
 * @returns its time in milliseconds
 * @throws {WrongStatus} or the error of the connection, for the first set
 */
export async function testInstance(instance: Instance, route: Route): Promise<number> {
  const test = parseTestRequest(route.test)
  const transport = { address: endpointOf(instance), tls: tlsOptionsOf(encryptionOf(route)) }
  const [likely, plain] = testHeaders(route, instance)
  try {
    return await timeRequest(instance, test, likely, transport)
  } catch (error) {
    const mayRejectHeaders = error instanceof WrongStatus && error.status < 500
    if (plain === undefined || !mayRejectHeaders) throw error
    return await timeRequest(instance, test, plain, transport).catch(() => {
      throw error
    })
  }
}

/** Milliseconds from the established connection to the first byte of the answer, as nginx counts them. */
async function timeRequest(
  { address }: Instance,
  { method, path, status }: TestRequest,
  headers: Headers,
  transport: Transport
): Promise<number> {
  const response = await sendRequest(transport, { method, path, headers }, { idleTimeoutMs: TIMEOUT_MS }).catch(
    (error: unknown) => {
      throw error instanceof RequestTimeout ? new Error(`no answer in ${TIMEOUT_MS / 1_000} s`) : error
    }
  )
  response.abort() // The body does not matter.
  if (response.status !== status) throw new WrongStatus(response.message, status, headers['host'] ?? address)
  return response.responseMs
}

/** The names are in lower case. */
export type Headers = Readonly<Record<string, string>>

/** These headers frame a message or control its connection, so only the sender may set them. */
const FRAMING = /^(content-length|transfer-encoding|connection|upgrade|expect)$/i

/**
 * The sets of headers to try. The first set guesses the scheme of clients, and the name that they use for a wildcard.
 * The second set has plain HTTP and the instance's address (see `legacyTestOrigin`).
 */
export function testHeaders(route: Route, { id }: Pick<Instance, 'id'>): readonly [Headers, ...Headers[]] {
  const { host, https } = route
  const likely = headersOf(route, host === '*' ? id : host.replace('*', 'www'), https === 'off' ? 'http' : 'https')
  const legacy = legacyTestOrigin(route, id)
  const plain = headersOf(route, legacy.host, legacy.scheme)
  return JSON.stringify(likely) === JSON.stringify(plain) ? [likely] : [likely, plain]
}

/** Later headers replace earlier ones, as in `nginx/location.ts`. Directives with variables of nginx are skipped. */
function headersOf(
  { targets: [target], requestHeaders = [], directives }: Route,
  host: string,
  scheme: string
): Headers {
  const set = [
    ...requestHeaders.map(text => [text.slice(0, text.indexOf(':')), text.slice(text.indexOf(':') + 1)]),
    ...directives
      .filter(([name, , value]) => name === 'proxy_set_header' && value?.includes('$') === false)
      .map(([, ...header]) => header)
  ].map(([name = '', value = '']) => [name.trim().toLowerCase(), asBytes(value.trim())] as const)
  const all = new Map([
    ['host', hasCertificate(target) ? hostHeader(target) : host],
    ['user-agent', 'hivemind-route-test'],
    ['x-forwarded-host', host],
    ['x-forwarded-proto', scheme],
    ...set
  ])
  return Object.fromEntries([...all].filter(([name, value]) => value !== '' && !FRAMING.test(name)))
}

/** Node sends each character as one byte, and nginx sends UTF-8. */
const asBytes = (text: string): string => Buffer.from(text).toString('latin1')
