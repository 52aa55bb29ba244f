/** What a shadow makes of the path of a request: its template for the report, and whether it counts. Pure. */
import { parseTestRequest, type ShadowDefinition } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import type { RequestHead } from '../taps/tap-queue.ts'

/** The segment after one of these names a part of the application, as the first segment does. */
const PREFIX = /^(api|admin|rest|v\d\d?)$/
/** Words that applications choose, with or without a plural's s. Any other word may be the name of a user. */
const COMMON_WORDS: ReadonlySet<string> = new Set(`
  account add address admin api archive auth callback cancel cart categories change checkout close comment confirm
  create dashboard delete detail download edit event export feed file history image import index invoice item list
  login logout me member message new notification order page password pay payment post preview product profile project
  register remove report reset review search session setting signin signup stat status summary tag task update
  upload user
`.trim().split(/\s+/))
const HEALTH_CHECK =
  /(^|\/)_*(health([_-]?check|y|z)?|livez|readyz|liveness|readiness)(\/(live|ready))?$|^(ping|up|ready)$/i

const segmentsOf = (path: string): readonly string[] => path.replace(/\?.*/s, '').split('/').filter(one => one !== '')

/** Such as `GET /people/*`, for every viewer. nginx has already replaced the segments that are no words. */
export function templateOf ({ name }: RequestHead, route: Pick<Route, 'path'>): string {
  const [method, path = ''] = name.split(' ')
  const first = segmentsOf(route.path).length
  const shown = segmentsOf(path).map((segment, at, all) => {
    const isFixed = all.slice(first, at).every(earlier => PREFIX.test(earlier))
    return isFixed || COMMON_WORDS.has(segment) || COMMON_WORDS.has(segment.replace(/s$/, '')) ? segment : '*'
  })
  return `${method} /${shown.join('/')}`
}

/** A route whose test asks for the home page has no path of its own for checks. */
export function isHealthCheck ({ target, isRead }: RequestHead, route: Pick<Route, 'path' | 'test'>): boolean {
  const segments = segmentsOf(target)
  const below = segments.slice(segmentsOf(route.path).length).join('/')
  const tested = route.test === '' ? '' : segmentsOf(parseTestRequest(route.test).path).join('/')
  return isRead && below !== '' && (HEALTH_CHECK.test(below) || [below, segments.join('/')].includes(tested))
}

export function isIgnoredPath ({ target }: RequestHead, { ignorePaths }: ShadowDefinition): boolean {
  const own = segmentsOf(target)
  return ignorePaths.some(path =>
    segmentsOf(path).every((segment, at) => segment === own[at] || (segment === '*' && at < own.length))
  )
}
