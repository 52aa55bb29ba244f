/** Headers that a route sets or removes, and HSTS (RFC 6797). Their values are text, without variables. Pure. */
import { createHash } from 'node:crypto'
import type { RouteDefinition } from '@hivemind/contracts'
import { parseDuration } from '@hivemind/role'
import type { Directive } from './directive.ts'

/**
 * Variables for the `http` block. nginx cannot escape a dollar sign, so one is defined by `geo`, which expands nothing.
 */
export const HEADER_VARIABLES = `  geo $hive_dollar { default "$"; }
  map $hive_scheme $hive_hsts { default ""; https $hive_hsts_policy; }
  map "" $hive_hsts_policy { default ""; }`

export const ANSWER_HEADERS: readonly Directive[] = [['add_header', 'X-Request-Id', '$hive_id', 'always']]

const HEADER = /^\s*([A-Za-z0-9][A-Za-z0-9_-]{0,127})\s*:([^\p{Cc}\p{Cs}]*)$/u
/** These headers frame a message or control its connection, so a route must not set them. */
const FRAMING = /^(content-length|transfer-encoding|connection|upgrade)$/i

/** @returns its name, and its value as nginx must get it @throws {SyntaxError} */
function parseHeader(option: string, text: string): readonly [name: string, value: string] {
  const [, name, value = ''] = HEADER.exec(text) ?? []
  if (name === undefined)
    throw new SyntaxError(`${option} ${JSON.stringify(text.slice(0, 80))}: expected "NAME: VALUE" on one line`)
  if (FRAMING.test(name)) throw new SyntaxError(`${option}: nginx writes ${name} itself`)
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of nginx
  return [name, value.trim().replaceAll('$', () => '${hive_dollar}')]
}

/** The ticket of `lua/connections.lua`. nginx reads `_` as `-`, and passes on a name that has a colon. */
const RELAY_TICKET = /^\s*x[-_]hivemind[-_]relay\b/i

/** Why a route must not set one of its request headers; null if it may set them all. @throws {SyntaxError} */
export function ownHeaderProblem(route: Headers & { readonly directives: readonly Directive[] }): string | null {
  const setsTicket = [...headerLines(route), ...route.directives].some(
    ([directive, name = '']) => directive === 'proxy_set_header' && RELAY_TICKET.test(name)
  )
  return setsTicket ? 'the balancer writes the header X-Hivemind-Relay itself; choose another name' : null
}

const HSTS_FLAGS = ['includeSubDomains', 'preload']

/** @param text - such as `365d includeSubDomains` @throws {SyntaxError} */
function hstsPolicy(text: string): string {
  const [time = '', ...words] = text
    .trim()
    .toLowerCase()
    .split(/[\s,;]+/)
    .filter(word => word !== '')
  const flags = HSTS_FLAGS.filter(flag => words.includes(flag.toLowerCase()))
  try {
    const seconds = time === '0' ? 0 : Math.round(parseDuration(time) / 1_000)
    if (flags.length === words.length) return [`max-age=${seconds}`, ...flags].join('; ')
  } catch {} // Its message would not name the flags.
  throw new SyntaxError(`hsts "${text}": expected a time such as 365d, and optionally ${HSTS_FLAGS.join(' and ')}`)
}

type Headers = Pick<RouteDefinition, 'requestHeaders' | 'responseHeaders' | 'hsts'>

/**
 * Sets the HSTS policy. The line must come before `rewrite ... break`, after which nginx sets no variables.
 *
 * @throws {SyntaxError}
 */
export const hstsLines = ({ hsts = '' }: Headers): readonly Directive[] =>
  hsts === '' ? [] : [['set', '$hive_hsts_policy', hstsPolicy(hsts)]]

/** @throws {SyntaxError} */
export function headerLines({ requestHeaders = [], responseHeaders = [], hsts = '' }: Headers): readonly Directive[] {
  const responses = responseHeaders.map(text => parseHeader('response-header', text))
  if (hsts !== '') responses.push(['Strict-Transport-Security', '$hive_hsts'])
  return [
    ...requestHeaders.map((text): Directive => ['proxy_set_header', ...parseHeader('request-header', text)]),
    ...responses.flatMap(([name, value]): Directive[] => [
      ['proxy_hide_header', name],
      ['add_header', name, value, 'always']
    ])
  ]
}

/**
 * These headers describe the application's content, so error pages omit them. A cache would keep the error otherwise.
 */
const NOT_ON_ERRORS =
  /^((.+-)?cache-control|(surrogate|edge)-control|expires|etag|retry-after|content-(type|encoding|disposition))$/i

/** The headers of a route that the balancer's own errors have too, so that a front end can read these (CORS). */
export function errorHeaders(route: Headers & { readonly directives: readonly Directive[] }): readonly Directive[] {
  const added = (lines: readonly Directive[]): readonly Directive[] =>
    lines.filter(([directive, name = '']) => directive === 'add_header' && !NOT_ON_ERRORS.test(name))
  const custom = added(route.directives)
  const replaced = new Set(custom.map(([, name]) => name?.toLowerCase()))
  return [...added(headerLines(route)).filter(([, name]) => !replaced.has(name?.toLowerCase())), ...custom]
}

/** The named location that answers errors with these headers. */
export const errorLocation = (headers: readonly Directive[]): string =>
  headers.length === 0
    ? '@hive_error'
    : `@hive_error_${createHash('sha256').update(JSON.stringify(headers)).digest('hex').slice(0, 16)}`

export const errorPage = (headers: readonly Directive[]): Directive => [
  'error_page',
  '500',
  '502',
  '503',
  '504',
  errorLocation(headers)
]
