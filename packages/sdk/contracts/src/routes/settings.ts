/**
 * Parses the route settings that both the balancers and the compiler of Compose files check: the test request (such as
 * `GET /healthz 204`), rates, the cache, and allowed networks. Pure.
 */
import { parseDuration } from '@hivemind/base'
import { isNetwork } from '../address-range.ts'
import { type ApplicationSettings, applicationSettings } from './route.ts'

export interface TestRequest {
  readonly method: string
  readonly path: string
  readonly status: number
}

/** A test must not change anything: it is repeated, and sent by each node. */
const FORM = /^(GET|HEAD) (\/[!-"$-~]{0,511})(?: ([1-5][0-9]{2}))?$/

/** @throws {SyntaxError} */
export function parseTestRequest(text: string): TestRequest {
  const [, method, path, status = '200'] = FORM.exec(text) ?? []
  if (method === undefined || path === undefined)
    throw new SyntaxError(
      `test "${text.slice(0, 80)}": expected GET or HEAD, a path, and a status if it is not 200, such as GET /healthz 204`
    )
  return { method, path, status: Number(status) }
}

export interface Rate {
  readonly count: number
  readonly seconds: number
}

const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600, d: 86_400 }
const RATE = /^(\d{1,7})\s*(?:\/|\s+per\s+)\s*([a-z]{1,6})$/
const UNIT = /^(?:(s)(?:ec(?:ond)?)?|(m)in(?:ute)?|(m)|(h)(?:our)?|(d)(?:ay)?)$/
const COUNT_MAX = 1_000_000

/** @throws {SyntaxError} */
export function parseRate(text: string): Rate {
  const [, digits = '', unit = ''] = RATE.exec(text.trim().toLowerCase()) ?? []
  const seconds =
    SECONDS[
      UNIT.exec(unit)
        ?.slice(1)
        .find(letter => letter !== undefined) ?? ''
    ]
  const count = Number(digits)
  if (seconds !== undefined && count >= 1 && count <= COUNT_MAX) return { count, seconds }
  throw new SyntaxError(
    `rate "${text.slice(0, 80)}": expected requests per second, minute, hour or day, such as 100/s or 5/m`
  )
}

/** A header or cookie whose name can be part of a variable of nginx. */
const NAMED = /^(header|cookie):([A-Za-z0-9_-]{1,64})$/

/**
 * The variable of nginx that tells clients apart; null if all share the rate.
 *
 * @throws {SyntaxError}
 */
export function clientVariable(rateBy: string): string | null {
  if (rateBy === 'all') return null
  if (rateBy === 'address') return 'remote_addr'
  const [, source, name = ''] = NAMED.exec(rateBy) ?? []
  if (source === 'header') return `http_${name.toLowerCase().replaceAll('-', '_')}`
  if (source === 'cookie') return `cookie_${name}`
  throw new SyntaxError(`rateBy "${rateBy.slice(0, 80)}": expected all, address, header:NAME or cookie:NAME`)
}

const CACHE_SECONDS_MAX = 365 * 86_400

/** @returns how many seconds answers are kept; 0 for no cache @throws {SyntaxError} */
export function cacheSeconds(text: string): number {
  if (text === '') return 0
  try {
    const seconds = Math.round(parseDuration(text) / 1_000)
    if (seconds >= 1 && seconds <= CACHE_SECONDS_MAX) return seconds
  } catch (error) {
    throw new SyntaxError(`cache: expected ${(error as Error).message}`)
  }
  throw new SyntaxError(`cache "${text}": expected from 1s to 365d`)
}

/** @throws {SyntaxError} */
export function expectNetworks(allow: readonly string[]): void {
  const wrong = allow.find(one => !isNetwork(one))
  if (wrong !== undefined)
    throw new SyntaxError(`allow "${wrong}": expected an address, or a network such as 10.0.0.0/8`)
}

/** Why settings that are each valid do not go together; null when they do. */
export function settingsConflict({
  cache = '',
  test = '',
  streaming,
  protocol
}: ApplicationSettings & { readonly test?: string }): string | null {
  if (protocol === 'grpc' && cache !== '') return 'cache: gRPC responses cannot be cached'
  if (protocol === 'grpc' && test !== '')
    return 'test: a gRPC server cannot answer this test; give its service a health check'
  return streaming === true && cache !== '' ? 'cache: streamed responses cannot be cached' : null
}

/** The route settings of a Compose file. An empty `allow` is refused: it admits everybody, but may mean nobody. */
export const checkedSettings = applicationSettings.superRefine(({ allow, cache, rate, rateBy }, context) => {
  try {
    if (allow?.length === 0) context.addIssue('allow: expected at least one address or network')
    if (rate) parseRate(rate)
    expectNetworks(allow ?? [])
    cacheSeconds(cache ?? '')
    clientVariable(rateBy ?? 'all')
  } catch (error) {
    context.addIssue((error as SyntaxError).message)
  }
})
