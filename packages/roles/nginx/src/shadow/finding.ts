/**
 * A finding is the outcome of one copied request of a shadow. This file also classifies the path of the request: its
 * template for the report, and whether it is a health check or ignored. Pure.
 */
import { NO_ANSWER_FIELD, parseTestRequest, type ShadowDefinition } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import type { RequestHead, TappedRequest } from '../taps/tap-queue.ts'
import { STATUS_FIELD } from './comparison/answers.ts'
import type { Differences, Weighed } from './comparison/differences.ts'

const REQUEST_MAX = 300

export interface Finding extends Weighed {
  /** `path` is the template for the report, and `request` the method and target as the client sent them. */
  readonly path: string
  readonly request: string
  /** The odd fields that differed again in every repetition. */
  readonly confirmed: readonly string[]
  /** Fields that have differed, perhaps through no fault of the release. */
  readonly unjudged: readonly string[]
  /** Whether the clone may have had other writes than the old instance had when it answered. */
  readonly mayHaveRaced: boolean
  readonly isHealthCheck: boolean
  readonly isSlower: boolean
}

/** The finding of a request in which nothing differs. */
export const findingOf = (request: TappedRequest, route: Route): Finding => ({
  path: templateOf(request, route),
  request: `${request.method} ${request.target}`.slice(0, REQUEST_MAX),
  odd: new Map(),
  confirmed: [],
  noise: [],
  unjudged: [],
  mayHaveRaced: request.overlapsWrite === true,
  isHealthCheck: isHealthCheck(request, route),
  isUnsteady: false,
  isSlower: false
})

const SETTING =
  /^\(header (content-(type|security)|strict-|x-frame-|x-content-|[a-z-]+-policy)|^\(cookie .* \(attributes\)$/

/** Whether no order of writes explains a difference: it is a failure, or a setting such as a security header. */
export const isIndependentOfOrder = (field: string, odd: Differences): boolean =>
  field === NO_ANSWER_FIELD ||
  (field === STATUS_FIELD && Number(odd.get(field)?.candidate) >= 500) ||
  SETTING.test(field)

/**
 * Move the differences that a race of writes may explain from `odd` to `unjudged`.
 *
 * @param lasting - fields that stay odd
 */
export function excuseRaces(finding: Finding, lasting: readonly string[]): Finding {
  const { odd, unjudged } = finding
  const excused = [...odd.keys()].filter(field => !lasting.includes(field) && !isIndependentOfOrder(field, odd))
  const rest = new Map([...odd].filter(([field]) => !excused.includes(field)))
  return { ...finding, odd: rest, unjudged: [...unjudged, ...excused] }
}

/** The segment after one of these names a part of the application, as the first segment does. */
const PREFIX = /^(api|admin|rest|v\d\d?)$/
/** Words that applications choose, with or without a plural's s. Any other word may be the name of a user. */
const COMMON_WORDS: ReadonlySet<string> = new Set(
  `
  account add address admin api archive auth callback cancel cart categories change checkout close comment confirm
  create dashboard delete detail download edit event export feed file history image import index invoice item list
  login logout me member message new notification order page password pay payment post preview product profile project
  register remove report reset review search session setting signin signup stat status summary tag task update
  upload user
`
    .trim()
    .split(/\s+/)
)
const HEALTH_CHECK =
  /(^|\/)_*(health([_-]?check|y|z)?|livez|readyz|liveness|readiness)(\/(live|ready))?$|^(ping|up|ready)$/i

const segmentsOf = (path: string): readonly string[] =>
  path
    .replace(/\?.*/s, '')
    .split('/')
    .filter(one => one !== '')

/**
 * The path as the report shows it, such as `GET /people/*`. Every viewer sees it, so words that may name a user are
 * masked. nginx has already masked the segments that are no words.
 */
export function templateOf({ name }: RequestHead, route: Pick<Route, 'path'>): string {
  const [method, path = ''] = name.split(' ')
  const first = segmentsOf(route.path).length
  const shown = segmentsOf(path).map((segment, index, all) => {
    const isFixed = all.slice(first, index).every(earlier => PREFIX.test(earlier))
    return isFixed || COMMON_WORDS.has(segment) || COMMON_WORDS.has(segment.replace(/s$/, '')) ? segment : '*'
  })
  return `${method} /${shown.join('/')}`
}

/** Whether a request is a health check, by its name or by the route's test. The home page never counts as one. */
export function isHealthCheck({ target, isRead }: RequestHead, route: Pick<Route, 'path' | 'test'>): boolean {
  const segments = segmentsOf(target)
  const below = segments.slice(segmentsOf(route.path).length).join('/')
  const tested = route.test === '' ? '' : segmentsOf(parseTestRequest(route.test).path).join('/')
  return isRead && below !== '' && (HEALTH_CHECK.test(below) || [below, segments.join('/')].includes(tested))
}

export function isIgnoredPath({ target }: RequestHead, { ignorePaths }: ShadowDefinition): boolean {
  const own = segmentsOf(target)
  return ignorePaths.some(path =>
    segmentsOf(path).every((segment, index) => segment === own[index] || (segment === '*' && index < own.length))
  )
}
