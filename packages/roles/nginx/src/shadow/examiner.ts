/**
 * Judges the candidate's answer to one request. One answer of the old release is taken before it, and one after it.
 * Whatever changes with time differs between those two, and counts as noise (the method of Twitter's Diffy).
 *
 * A clone is a candidate with its own copy of the data. It has the data that the first old answer saw, while later
 * writes may have changed the second. So for a clone, a field is noise only if it also changes between two answers in a
 * row.
 *
 * If the candidate gets no credentials, neither do the old instances, and a copy that they refuse counts as dropped.
 */
import { NO_ANSWER_FIELD, type ShadowDefinition, UNPAIRED_ID } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import { lookGenerated, OwnIds } from './clone/own-ids.ts'
import { Races } from './clone/races.ts'
import {
  type Answer,
  compareAnswers,
  isIgnoredField,
  STATUS_FIELD,
  TOO_LARGE,
  USUAL_HEADERS
} from './comparison/answers.ts'
import { Constants } from './comparison/constants.ts'
import { type Differences, reshapedPlaces, type Weighed, weigh, withoutPlaces } from './comparison/differences.ts'
import { areCloseTimes } from './comparison/shapes.ts'
import { answerOf, editsCookies } from './copy.ts'
import type { TimedAnswer } from './copy-client.ts'
import { excuseRaces, type Finding, findingOf, isIgnoredPath, isIndependentOfOrder } from './finding.ts'
import type { Tally } from './tally.ts'

/** Times in two answers count as equal within this tolerance, which covers the clocks of two machines and the delay. */
const CLOCK_SECONDS = 5
const BAD_GATEWAY = 502
/** What frameworks answer to a wrong CSRF token. */
const TOKEN_REFUSALS = [400, 403, 419, 422]
/**
 * The budget of extra requests to the old instances: it begins at `EXTRA_AT_FIRST`, and grows with each copied read.
 */
const EXTRA_PER_READ = 1.1
const EXTRA_AT_FIRST = 10
const FIELDS_MAX = 2_000
/** At most this many pairs of IDs are learned from one answer. */
const PAIRS_MAX = 200

export interface Sides {
  readonly definition: () => ShadowDefinition
  /** Both functions return the answer, or why there is none. Each `turn` of a request goes to another old instance. */
  readonly askOld: (request: TappedRequest, turn: number) => Promise<TimedAnswer | string>
  readonly askCandidate: (request: TappedRequest, ids: OwnIds) => Promise<TimedAnswer | string>
  readonly route: () => Route
}

/** The finding of a read. `repeat` asks the candidate again, and compares its answer with the same old answers. */
export interface Reading extends Finding {
  readonly repeat: () => Promise<Differences>
}

interface Answers {
  readonly before: Answer
  readonly candidate: Answer
  readonly after: Answer
}

export const comparedHeaders = ({ headers }: ShadowDefinition): readonly string[] => [
  ...new Set([...USUAL_HEADERS, ...headers.map(name => name.toLowerCase())])
]

export class Examiner {
  readonly #sides: Sides
  readonly #tally: Tally
  readonly #ids = new OwnIds()
  readonly #races = new Races()
  readonly #constants = new Constants()
  /** By field: how much more often two answers in a row have differed than agreed. */
  readonly #variations = new Map<string, number>()
  /** The longest delay of a copied write. Timestamps in the clone's data are later by up to that much. */
  #lagSeconds = 0
  /** Requests that the old instances may still get. */
  #budget = EXTRA_AT_FIRST
  /** Whether clients may have tokens from pages for which the clone was not asked. */
  hasSkippedReads = false

  constructor(sides: Sides, tally: Tally) {
    this.#sides = sides
    this.#tally = tally
  }

  /**
   * @returns `dropped` if no old instance has answered, or only with a refusal that the client has not got; `skipped`
   *   if the old instances would get too many requests
   */
  async read(request: TappedRequest): Promise<Reading | 'dropped' | 'skipped'> {
    const definition = this.#sides.definition()
    const original = answerOf(request, comparedHeaders(definition))
    this.#budget += EXTRA_PER_READ
    if (!this.#spend(original?.body == null ? 2 : 1)) return 'skipped'
    const before = original?.body == null ? await this.#askOld(request, 0) : original
    // Without their credentials, all copies may end at the login, which says nothing about what is behind it.
    if (typeof before === 'string' || (request.status < 300 && before.status >= 300)) return 'dropped'
    const candidate = await this.#sides.askCandidate(request, this.#ids)
    // IDs are learned only from the answer that the client got, because only those can come back in its next request.
    if (original !== null && typeof candidate !== 'string') this.#learn(original, candidate, false)
    const after = await this.#askOld(request, 1)
    if (typeof after === 'string') return 'dropped'
    const plain = findingOf(request, this.#sides.route())
    if (typeof candidate === 'string')
      return { ...plain, odd: noAnswer(after, candidate), repeat: async () => new Map() }
    this.#tally.addTimes(after.ms, candidate.ms)
    if (this.#ids.endsWithPair(request.target))
      this.#ids.serials.learn(this.#compare(before, candidate, 'read'), request.target, request.name, true)
    const answers = { before, candidate, after }
    const weighed =
      definition.isolated && before === original
        ? await this.#weighClone(request, answers)
        : this.#weigh(request, answers, true)
    const finding = {
      ...plain,
      ...weighed,
      ...(before.body === TOO_LARGE && { noise: [...weighed.noise, '(body) (too large)'] }),
      isSlower:
        after.status === candidate.status ? isSlower(after.ms, candidate.ms) : isSlowerThanOriginal(request, candidate),
      // An answer that is taken now may have writes that the clone has yet to get.
      mayHaveRaced: plain.mayHaveRaced || (definition.isolated && before !== original)
    }
    const repeat = async (): Promise<Differences> => await this.#repeat(request, answers)
    return { ...this.#withoutOwnData(finding, request, before, candidate), repeat }
  }

  /**
   * Send a write to the clone. It cannot be repeated at an old instance, so its noise is known only from earlier reads.
   *
   * @returns null for no verdict
   */
  async write(request: TappedRequest): Promise<Finding | null> {
    const { counts } = this.#tally
    const definition = this.#sides.definition()
    const candidate = await this.#sides.askCandidate(request, this.#ids)
    const isLost = this.#isLost(request, candidate)
    counts[isLost ? 'lostWrites' : 'writes']++
    this.#lagSeconds = Math.max(this.#lagSeconds, (Date.now() - request.startMs) / 1_000)
    const original = answerOf(request, comparedHeaders(definition))
    if (original === null) return null
    const plain = findingOf(request, this.#sides.route())
    const isIgnored = isIgnoredPath(request, definition)
    if (typeof candidate === 'string')
      return isIgnored ? null : { ...plain, odd: noAnswer(original, candidate), confirmed: [NO_ANSWER_FIELD] }
    this.#learn(original, candidate, true)
    const found = this.#compare(original, candidate, 'write')
    const { method, target, name } = request
    const id = method === 'POST' ? this.#ids.serials.learn(found, target, name, plain.mayHaveRaced) : undefined
    const outcome = { id, oldStatus: original.status, ownStatus: candidate.status }
    if (plain.mayHaveRaced && this.#races.add(request, outcome)) counts.lostWrites++
    if (isIgnored) return null
    const odd = this.#withoutKnownNoise(this.#withoutPairs(found, request))
    const confirmed = [...odd.keys()].filter(field => isIndependentOfOrder(field, odd))
    const finding = { ...plain, odd, confirmed, isSlower: isSlowerThanOriginal(request, candidate) }
    return this.#withoutOwnData(finding, request, original, candidate)
  }

  /**
   * Whether the two sides may have different data after a write. That is so if either gave no answer, or if the clone
   * may have refused a token that could not be translated.
   */
  #isLost({ answer, status }: TappedRequest, candidate: Answer | string): boolean {
    if (typeof candidate === 'string' || (answer === undefined && status >= BAD_GATEWAY)) return true
    const mayLackToken = this.hasSkippedReads || this.#tally.counts.dropped > 0
    return mayLackToken && status < 400 && TOKEN_REFUSALS.includes(candidate.status)
  }

  #spend(requests: number): boolean {
    if (this.#budget < requests) return false
    this.#budget -= requests
    return true
  }

  async #askOld(request: TappedRequest, turn: number): Promise<TimedAnswer | string> {
    this.#tally.counts.extraRequests++
    return await this.#sides.askOld(request, turn)
  }

  async #repeat(request: TappedRequest, answers: Answers): Promise<Differences> {
    const candidate = await this.#sides.askCandidate(request, this.#ids)
    if (typeof candidate === 'string') return new Map()
    const { odd } = this.#weigh(request, { ...answers, candidate })
    return new Map([...this.#differences(request, answers.before, candidate), ...odd])
  }

  /** @param isNew - whether these old answers are weighed for the first time */
  #weigh(request: TappedRequest, { before, candidate, after }: Answers, isNew = false): Weighed {
    const from = (old: Answer): Differences => this.#differences(request, old, candidate)
    const between = this.#compare(before, after, 'old')
    const fromBefore = from(before)
    if (isNew) this.#constants.observe(between, fromBefore)
    const weighed = weigh(between, fromBefore, from(after), Date.now())
    return { ...weighed, odd: this.#withoutIgnored(new Map([...weighed.odd, ...this.#constants.among(fromBefore)])) }
  }

  /** Where the clone agrees with neither old answer, both sides are asked again to tell noise from a change of data. */
  async #weighClone(request: TappedRequest, answers: Answers): Promise<Weighed & Pick<Finding, 'unjudged'>> {
    const { before, candidate, after } = answers
    const found = this.#differences(request, before, candidate)
    const { odd, noise: changed } = this.#weigh(request, answers)
    const fromAfter = this.#differences(request, after, candidate)
    const mayHaveRaced = request.overlapsWrite === true
    const unclear = [...found.keys()].filter(field => !odd.has(field))
    // In these fields, the clone agrees with the second old answer.
    const early = unclear.filter(field => changed.includes(field) && !fromAfter.has(field))
    const again = unclear.length === 0 ? candidate : await this.#sides.askCandidate(request, this.#ids)
    const varying = typeof again === 'string' ? found : this.#compare(candidate, again, 'old')
    for (const field of changed) if (varying.has(field)) this.#noteVariation(field, true)
    const steady = unclear.filter(field => !varying.has(field) && !early.includes(field))
    if (steady.length > 0 && after.status === before.status) await this.#probeOld(request, after, steady)
    const open = steady.filter(field => !this.#varies(field))
    const judged = open.filter(field => !mayHaveRaced && (this.#variations.has(field) || !this.#tally.isNoisy(field)))
    const noise = [
      ...unclear.filter(field => !early.includes(field) && !open.includes(field)),
      ...early.filter(field => !mayHaveRaced || this.#varies(field)),
      ...changed.filter(field => !found.has(field) && this.#varies(field))
    ]
    return {
      odd: new Map([...odd, ...[...found].filter(([field]) => judged.includes(field))]),
      noise: [...noise, ...changed.filter(name => noise.some(field => name.startsWith(`${field} (`)))],
      unjudged: open.filter(field => !judged.includes(field)),
      isUnsteady: !mayHaveRaced && early.length > 0
    }
  }

  /**
   * Ask one more old instance, because a field may be steady in one instance and differ in the next, as a host name
   * does.
   */
  async #probeOld(request: TappedRequest, after: Answer, fields: readonly string[]): Promise<void> {
    const next = this.#spend(1) ? await this.#askOld(request, 2) : ''
    if (typeof next === 'string') return
    const varying = this.#compare(after, next, 'old')
    for (const field of fields) this.#noteVariation(field, varying.has(field))
  }

  #noteVariation(field: string, hasVaried: boolean): void {
    if (this.#variations.has(field) || this.#variations.size < FIELDS_MAX)
      this.#variations.set(field, (this.#variations.get(field) ?? 0) + (hasVaried ? 1 : -1))
  }

  #varies(field: string): boolean {
    return (this.#variations.get(field) ?? 0) > 0
  }

  /** Drop the fields that reads have shown to be noise, unless their shape has changed. */
  #withoutKnownNoise(found: Differences): Differences {
    const odd: Differences = new Map()
    const hasEditedCookies = editsCookies(this.#sides.route())
    for (const [field, values] of found) {
      if (hasEditedCookies && field.startsWith('(cookie ')) continue
      const [reshaped] = reshapedPlaces(found, field, Date.now())
      if (field === STATUS_FIELD || !this.#tally.isNoisy(field)) odd.set(field, values)
      else if (reshaped !== undefined && !this.#tally.isNoisy(`${field} (shape)`)) odd.set(`${field} (shape)`, reshaped)
    }
    return this.#withoutIgnored(odd)
  }

  /** The data of a clone may differ through no fault of its release: by the order of writes, and by serial IDs. */
  #withoutOwnData(finding: Finding, { target }: TappedRequest, old: Answer, candidate: Answer): Finding {
    if (finding.odd.size === 0 || this.#tally.counts.writes === 0) return finding
    if (this.#races.showIn(old.text ?? '', candidate.text ?? '')) return excuseRaces(finding, [])
    const odd = withoutPlaces(finding.odd, (field, place) => this.#ids.serials.mayBeNew(field, place, target))
    const unpaired = [...finding.odd.keys()].filter(field => !odd.has(field)).map(field => `${field} ${UNPAIRED_ID}`)
    return { ...finding, odd, unjudged: [...finding.unjudged, ...unpaired] }
  }

  #differences(request: TappedRequest, old: Answer, candidate: Answer): Differences {
    return this.#withoutPairs(this.#compare(old, candidate, 'read'), request)
  }

  #compare(
    old: Answer,
    other: Answer,
    kind: 'old' | 'read' | 'write',
    pairs: Array<[string, string]> = []
  ): Differences {
    const definition = this.#sides.definition()
    const hasOwnIds = definition.isolated && kind !== 'old'
    const tolerance = CLOCK_SECONDS + (hasOwnIds ? this.#lagSeconds : 0)
    const nowMs = Date.now()
    const found = compareAnswers(old, other, comparedHeaders(definition), (one, own) => {
      if (areCloseTimes(one, own, tolerance, nowMs) || (hasOwnIds && this.#ids.isPair(one, own))) return true
      // Random IDs are also ignored between old answers. Otherwise their fields would become noise, and hide real
      // differences.
      const isPair = definition.isolated && lookGenerated(one, own, kind === 'write')
      if (isPair) pairs.push([one, own])
      return isPair
    })
    return this.#withoutIgnored(found)
  }

  #withoutIgnored(found: Differences): Differences {
    return new Map([...found].filter(([field]) => !isIgnoredField(field, this.#sides.definition().ignoreFields)))
  }

  #withoutPairs(found: Differences, { target }: TappedRequest): Differences {
    return withoutPlaces(found, (field, place) => this.#ids.serials.explains(field, place, target))
  }

  #learn(original: Answer, candidate: Answer, isWrite: boolean): void {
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

/**
 * Whether the candidate took twice as long. A few milliseconds do not count, because the balancer's load adds as much.
 */
const isSlower = (oldMs: number, candidateMs: number): boolean => candidateMs > Math.max(2 * oldMs, oldMs + 5)

const isSlowerThanOriginal = ({ startMs, endMs }: TappedRequest, { instanceMs }: TimedAnswer): boolean =>
  isSlower(endMs - startMs, instanceMs)

const noAnswer = ({ status }: Answer, why: string): Differences =>
  new Map([[NO_ANSWER_FIELD, { old: String(status), candidate: why }]])
