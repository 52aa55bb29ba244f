/** Makes the request that an instance has got out of what nginx has tapped, and reads the answer that it gave. Pure. */
import { SHADOW_HEADER } from '@hivemind/contracts'
import { REQUEST_HEADERS } from '../nginx/forwarding.ts'
import { hostHeader, type Target } from '../routes/target.ts'
import { headerLines } from '../routes/headers.ts'
import type { Route } from '../routes/route.ts'
import { headersOfClient, isConnectionHeader } from '../taps/credentials.ts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import { hasCertificate } from '../routes/encryption.ts'
import type { OwnIds } from './clone/own-ids.ts'
import { type Answer, readAnswer } from './comparison/answers.ts'

/** In its texts, each character stands for one byte. */
export interface Copy {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g

/** What nginx sets, with variables. Later ones replace earlier ones, as in location.ts. */
const templatesOf = (route: Route): ReadonlyArray<readonly [name: string, value: string]> =>
  [...REQUEST_HEADERS, ...headerLines(route), ...route.directives]
    .filter(([directive]) => directive === 'proxy_set_header')
    .map(([, name = '', value = '']) => [name.toLowerCase(), Buffer.from(value).toString('latin1')] as const)
    .filter(([name]) => !isConnectionHeader(name))

const variableOfHeader = (name: string): string => `upstream_http_${name.replaceAll('-', '_')}`
const READ_HEADERS = ['content-type', 'content-encoding', 'etag']
/** Each release has its own ETags and times of files, so one side would answer 304, and the other 200. */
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
export function copyOf (tapped: TappedRequest, route: Route, target: Target | undefined, shadowId: string): Copy {
  const set = templatesOf(route).map(([name, value]) =>
    [name, value.replace(VARIABLE, (_, one?: string, other?: string) => tapped.variables[one ?? other ?? ''] ?? '')])
  const all = {
    ...headersOfClient(tapped), ...Object.fromEntries(set) as Copy['headers'],
    ...hasCertificate(target) && { host: hostHeader(target) }, [SHADOW_HEADER]: shadowId
  }
  const headers = Object.fromEntries(
    Object.entries(all).filter(([name, value]) => value !== '' && !(tapped.isRead && CONDITION.test(name)))
  )
  return { method: tapped.method, path: tapped.path ?? tapped.target, headers, body: tapped.body ?? '' }
}

/** The copy with the ids that an isolated clone knows. */
export function translated ({ method, path, headers, body }: Copy, ids: OwnIds): Copy {
  const ownValue = (name: string, value: string): string =>
    name === 'cookie'
      ? ids.translateCookies(value)
      : name === 'if-match'
        ? ids.translateTag(value)
        : ids.translate(value)
  const entries = Object.entries(headers).map(([name, value]) => [name, ownValue(name, value)] as const)
  return { method, path: ids.translate(path), headers: Object.fromEntries(entries), body: ids.translate(body) }
}

/** The balancer adds it (`lua/sticky.lua`). */
const STICKY_COOKIE = /^hive_[0-9a-f]{8}=/

/** Whether clients get other cookies than the instance has set. A tap sees only those of the clients. */
export const editsCookies = (route: Route): boolean => [...headerLines(route), ...route.directives]
  .some(([directive = '', name = '']) => directive.startsWith('proxy_cookie_') || name.toLowerCase() === 'set-cookie')

/** Whether the client may need something of the answer for a later write. */
export const givesToken = ({ answer }: TappedRequest): boolean =>
  answer?.cookies !== undefined || /csrf|token/i.test(answer?.body ?? '')

/** @returns null if the client has not got the answer of an instance */
export function answerOf (
  { answer, method, status, variables }: TappedRequest, headers: readonly string[]
): Answer | null {
  if (answer === undefined) return null
  const { body: sent = method === 'HEAD' || status === 204 ? '' : null, cookies = [] } = answer
  // Copies have no conditions, so what answers one cannot stand for the answer to them.
  const body = status === 304 || status === 412 ? null : sent
  return readAnswer({
    status, cookies: [cookies].flat().filter(line => !STICKY_COOKIE.test(line)),
    body: body === null ? null : Buffer.from(body, 'latin1'),
    headers: Object.fromEntries([...READ_HEADERS, ...headers].map(name => [name, variables[variableOfHeader(name)]]))
  })
}

/** A stream of events has no end, and a long poll would take as long again. */
export const lasts = ({ variables, startMs, endMs }: TappedRequest): boolean =>
  endMs - startMs > 10_000 || variables[variableOfHeader('content-type')]?.startsWith('text/event-stream') === true
