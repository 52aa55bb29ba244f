/**
 * Rebuilds from a tapped request what nginx sent to the instance, so that a copy can be sent, and what the instance
 * answered. Pure.
 */
import { SHADOW_HEADER } from '@hivemind/contracts'
import { REQUEST_HEADERS } from '../nginx/forwarding.ts'
import { hasCertificate } from '../routes/encryption.ts'
import { headerLines } from '../routes/headers.ts'
import type { Route } from '../routes/route.ts'
import { hostHeader, type Target } from '../routes/target.ts'
import { headersOfClient, isConnectionHeader } from '../taps/credentials.ts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import type { OwnIds } from './clone/own-ids.ts'
import { type Answer, readAnswer } from './comparison/answers.ts'

/** A request to send. Its strings are latin1, so that each character is one byte. */
export interface Copy {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g

/** The headers that nginx sets, with their variables unexpanded. Later ones replace earlier ones. */
const templatesOf = (route: Route): ReadonlyArray<readonly [name: string, value: string]> =>
  [...REQUEST_HEADERS, ...headerLines(route), ...route.directives]
    .filter(([directive]) => directive === 'proxy_set_header')
    .map(([, name = '', value = '']) => [name.toLowerCase(), Buffer.from(value).toString('latin1')] as const)
    .filter(([name]) => !isConnectionHeader(name))

const variableOfHeader = (name: string): string => `upstream_http_${name.replaceAll('-', '_')}`
const READ_HEADERS = ['content-type', 'content-encoding', 'etag']
/**
 * Conditions are removed from reads. Each release has its own ETags and times of files, so one side would answer 304,
 * and the other 200.
 */
const CONDITION = /^if-(match|modified-since|none-match|range|unmodified-since)$/

/** The variables of nginx that the functions below need. @param headers - those of answers that are compared */
export const variablesFor = (route: Route, headers: readonly string[]): readonly string[] => [
  ...new Set([
    ...templatesOf(route).flatMap(([, value]) =>
      [...value.matchAll(VARIABLE)].map(([, one, other]) => one ?? other ?? '')
    ),
    ...[...READ_HEADERS, ...headers].map(variableOfHeader)
  ])
]

/** @param target - of the route for an old instance, and of the shadow for the candidate */
export function copyOf(tapped: TappedRequest, route: Route, target: Target | undefined, shadowId: string): Copy {
  const set = templatesOf(route).map(([name, value]) => [
    name,
    value.replace(VARIABLE, (_, one?: string, other?: string) => tapped.variables[one ?? other ?? ''] ?? '')
  ])
  const all = {
    ...headersOfClient(tapped),
    ...(Object.fromEntries(set) as Copy['headers']),
    ...(hasCertificate(target) && { host: hostHeader(target) }),
    [SHADOW_HEADER]: shadowId
  }
  const headers = Object.fromEntries(
    Object.entries(all).filter(([name, value]) => value !== '' && !(tapped.isRead && CONDITION.test(name)))
  )
  return { method: tapped.method, path: tapped.path ?? tapped.target, headers, body: tapped.body ?? '' }
}

/** The copy for an isolated clone, with the client's IDs and cookies replaced by those that the clone has issued. */
export function translated({ method, path, headers, body }: Copy, ids: OwnIds): Copy {
  const ownValue = (name: string, value: string): string =>
    name === 'cookie'
      ? ids.translateCookies(value)
      : name === 'if-match'
        ? ids.translateTag(value)
        : ids.translate(value)
  const entries = Object.entries(headers).map(([name, value]) => [name, ownValue(name, value)] as const)
  return { method, path: ids.translate(path), headers: Object.fromEntries(entries), body: ids.translate(body) }
}

/** The balancer adds this cookie (`lua/sticky.lua`), so it is not part of the instance's answer. */
const STICKY_COOKIE = /^hive_[0-9a-f]{8}=/

/** Whether clients get other cookies than the instance has set. A tap sees only those of the clients. */
export const editsCookies = (route: Route): boolean =>
  [...headerLines(route), ...route.directives].some(
    ([directive = '', name = '']) => directive.startsWith('proxy_cookie_') || name.toLowerCase() === 'set-cookie'
  )

/** Whether the answer may contain a session or token that the client needs for a later write. */
export const givesToken = ({ answer }: TappedRequest): boolean =>
  answer?.cookies !== undefined || /csrf|token/i.test(answer?.body ?? '')

/** @returns null if the client has not got the answer of an instance */
export function answerOf(
  { answer, method, status, variables }: TappedRequest,
  headers: readonly string[]
): Answer | null {
  if (answer === undefined) return null
  const { body: sent = method === 'HEAD' || status === 204 ? '' : null, cookies = [] } = answer
  // Copies have no conditions, so the answer to a conditional request cannot be compared with theirs.
  const body = status === 304 || status === 412 ? null : sent
  return readAnswer({
    status,
    cookies: [cookies].flat().filter(line => !STICKY_COOKIE.test(line)),
    body: body === null ? null : Buffer.from(body, 'latin1'),
    headers: Object.fromEntries([...READ_HEADERS, ...headers].map(name => [name, variables[variableOfHeader(name)]]))
  })
}

/**
 * Whether a request lasts too long to be copied: a stream of events has no end, and a long poll would block as long
 * again.
 */
export const isLongRunning = ({ variables, startMs, endMs }: TappedRequest): boolean =>
  endMs - startMs > 10_000 || variables[variableOfHeader('content-type')]?.startsWith('text/event-stream') === true
