/** The outcome of one request of a shadow. Pure. */
import { NO_ANSWER_FIELD } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import { STATUS_FIELD } from './comparison/answers.ts'
import type { Differences, Weighed } from './comparison/differences.ts'
import { isHealthCheck, templateOf } from './paths.ts'

const REQUEST_MAX = 300

export interface Finding extends Weighed {
  /** As the report names it, and as the client has sent it. */
  readonly path: string
  readonly request: string
  /** The odd fields that differed again each time. */
  readonly confirmed: readonly string[]
  /** Fields that have differed, perhaps through no fault of the release. */
  readonly unjudged: readonly string[]
  /** Whether the clone may have had other writes than the old instance had when it answered. */
  readonly mayHaveRaced: boolean
  readonly isHealthCheck: boolean
  readonly isSlower: boolean
}

/** That of a request in which nothing differs. */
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
export const isBeyondRaces = (field: string, odd: Differences): boolean => field === NO_ANSWER_FIELD ||
  (field === STATUS_FIELD && Number(odd.get(field)?.candidate) >= 500) || SETTING.test(field)

/** The finding after a race: differences that it may explain are not judged. @param lasting - those that it does not */
export function excusing (finding: Finding, lasting: readonly string[]): Finding {
  const { odd, unjudged } = finding
  const excused = [...odd.keys()].filter(field => !lasting.includes(field) && !isBeyondRaces(field, odd))
  const rest = new Map([...odd].filter(([field]) => !excused.includes(field)))
  return { ...finding, odd: rest, unjudged: [...unjudged, ...excused] }
}
