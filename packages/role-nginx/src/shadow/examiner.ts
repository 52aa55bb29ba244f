/**
 * Judges the candidate's answer to one request. An old answer is taken before it and one after it, so that whatever
 * changes with time differs between those two, and counts as noise (the method of Twitter's Diffy).
 *
 * If the candidate gets no credentials, neither do the old instances, and a copy that they refuse counts as dropped.
 * Near a write, only repeatable differences and failures count.
 */
import { NO_ANSWER_FIELD, type ShadowDefinition } from '@hivemind/contracts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import { type Answer, compareAnswers, isIgnoredField, STATUS_FIELD, USUAL_HEADERS } from './comparison/answers.ts'
import { type Differences, weigh, withoutPlaces } from './comparison/differences.ts'
import { areCloseTimes } from './comparison/times.ts'
import { answerOf } from './copy.ts'
import { lookGenerated, OwnIds } from './own-ids.ts'
import type { TimedAnswer } from './sender.ts'
import type { Finding, Tally } from './tally.ts'

/** By which the clocks of two machines, and the moments of two answers, may differ. */
const CLOCK_SECONDS = 5
const [CREATED, BAD_GATEWAY] = [201, 502]

/** Each returns the answer, or why there is none. */
export interface Sides {
  readonly definition: () => ShadowDefinition
  readonly askOld: (request: TappedRequest) => Promise<TimedAnswer | string>
  readonly askCandidate: (request: TappedRequest, ids: OwnIds) => Promise<TimedAnswer | string>
}

export const comparedHeaders = ({ headers }: ShadowDefinition): readonly string[] =>
  [...new Set([...USUAL_HEADERS, ...headers.map(name => name.toLowerCase())])]

export function isIgnoredPath ({ target }: TappedRequest, { ignorePaths }: ShadowDefinition): boolean {
  const segmentsOf = (path: string): readonly string[] => path.replace(/\?.*/s, '').split('/').filter(one => one !== '')
  const own = segmentsOf(target)
  return ignorePaths.some(path =>
    segmentsOf(path).every((segment, at) => segment === own[at] || (segment === '*' && at < own.length))
  )
}

/** Whether it is a failure, which no write that came late explains. */
export const isFailure = (field: string, odd: Differences): boolean =>
  field === NO_ANSWER_FIELD || (field === STATUS_FIELD && Number(odd.get(field)?.candidate) >= 500)

export class Examiner {
  readonly #sides: Sides
  readonly #tally: Tally
  readonly #ids = new OwnIds()
  /** The times that a clone has stored are later by as much as its writes were. */
  #lagSeconds = 0

  constructor (sides: Sides, tally: Tally) {
    this.#sides = sides
    this.#tally = tally
  }

  /**
   * @param isRepeat - then the answer that the client has got is too old to count
   * @returns null if no old instance has answered, or only with a refusal that the client has not got
   */
  async read (request: TappedRequest, isRepeat: boolean): Promise<Finding | null> {
    const original = isRepeat ? null : answerOf(request, comparedHeaders(this.#sides.definition()))
    const before = original?.body == null ? await this.#sides.askOld(request) : original
    // Without their credentials, all copies may end at the login, which says nothing about what is behind it.
    if (typeof before === 'string' || (!isRepeat && request.status < 300 && before.status >= 300)) return null
    const candidate = await this.#sides.askCandidate(request, this.#ids)
    const after = await this.#sides.askOld(request)
    if (typeof after === 'string') return null
    if (typeof candidate === 'string') return findingOf(request, noAnswer(after, candidate))
    if (!isRepeat) this.#tally.addTimes(after.ms, candidate.ms)
    const [fromBefore, fromAfter] = [this.#compare(before, candidate, 'read'), this.#compare(after, candidate, 'read')]
    // Only what the client has got can come back in its next request.
    if (original !== null) this.#learn(original, candidate, false)
    if (this.#ids.endsWithPair(request.target)) this.#ids.serials.learnFromBody(fromAfter, request.target)
    const between = this.#compare(before, after, 'old')
    const weighed = weigh(between, this.#withoutJumps(fromBefore, request), this.#withoutJumps(fromAfter, request))
    return { ...findingOf(request, weighed.odd), ...weighed }
  }

  /** It never goes to an old instance again, so its noise is what reads have shown. @returns null for no verdict */
  async write (request: TappedRequest): Promise<Finding | null> {
    const definition = this.#sides.definition()
    const candidate = await this.#sides.askCandidate(request, this.#ids)
    // Without an answer, nobody knows whether that side has written.
    const isUnknown = typeof candidate === 'string' || (request.answer === undefined && request.status >= BAD_GATEWAY)
    this.#tally.counts[isUnknown ? 'lostWrites' : 'writes']++
    this.#lagSeconds = Math.max(this.#lagSeconds, (Date.now() - request.startMs) / 1_000)
    const original = answerOf(request, comparedHeaders(definition))
    if (original === null) return null
    if (typeof candidate !== 'string') this.#learn(original, candidate, true)
    const found = typeof candidate === 'string' ? noAnswer(original, candidate)
      : this.#compare(original, candidate, 'write')
    if (request.method === 'POST') this.#learnJumps(found, request)
    if (isIgnoredPath(request, definition)) return null
    const odd = withoutPlaces(this.#withoutJumps(found, request), field =>
      !isFailure(field, found) && this.#tally.isNoisy(field))
    return { ...findingOf(request, odd), confirmed: [...odd.keys()].filter(field => isFailure(field, odd)) }
  }

  #compare (
    old: Answer,
    other: Answer,
    kind: 'old' | 'read' | 'write',
    pairs: Array<[string, string]> = []
  ): Differences {
    const definition = this.#sides.definition()
    const hasOwnIds = definition.isolated && kind !== 'old'
    const [tolerance, nowMs] = [CLOCK_SECONDS + (hasOwnIds ? this.#lagSeconds : 0), Date.now()]
    const found = compareAnswers(old, other, comparedHeaders(definition), (one, own) => {
      if (areCloseTimes(one, own, tolerance, nowMs) || (hasOwnIds && this.#ids.isPair(one, own))) return true
      // Also between old answers: what a clone may do freely must not count as noise for it.
      const isPair = definition.isolated && lookGenerated(one, own, kind === 'write')
      if (isPair) pairs.push([one, own])
      return isPair
    })
    return new Map([...found].filter(([field]) => !isIgnoredField(field, definition.ignoreFields)))
  }

  /** A row that both its `Location` and its body name must count once. */
  #learnJumps (found: Differences, { target, name, status }: TappedRequest): void {
    this.#ids.serials.learnFromLocation(found, target, `location of ${name}`)
    if (status === CREATED) this.#ids.serials.learnFromBody(found, target, `body of ${name}`)
  }

  #withoutJumps (found: Differences, { target }: TappedRequest): Differences {
    return withoutPlaces(found, (field, place) => this.#ids.serials.explains(field, place, target))
  }

  #learn (original: Answer, candidate: Answer, isWrite: boolean): void {
    if (!this.#sides.definition().isolated) return
    this.#ids.addCookies(original, candidate)
    this.#ids.addTag(original, candidate)
    const pairs: Array<[string, string]> = []
    this.#compare(original, candidate, isWrite ? 'write' : 'read', pairs)
    // An id that both sides know has only moved, as in a list that has grown.
    for (const [old, own] of pairs.slice(0, PAIRS_MAX))
      if (original.text?.includes(own) !== true && candidate.text?.includes(old) !== true) this.#ids.add(old, own)
  }
}

/** Of one answer. */
const PAIRS_MAX = 200
const REQUEST_MAX = 300

const noAnswer = ({ status }: Answer, why: string): Differences =>
  new Map([[NO_ANSWER_FIELD, { old: String(status), candidate: why }]])

const findingOf = ({ name, method, target }: TappedRequest, odd: Differences): Finding => ({
  path: name,
  request: `${method} ${target}`.slice(0, REQUEST_MAX),
  odd,
  confirmed: [],
  noise: [],
  isUnsteady: false
})
