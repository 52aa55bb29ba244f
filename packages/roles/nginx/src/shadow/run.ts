/**
 * Runs one shadow on one balancer. A shadow sends copies of a route's requests to a candidate, and compares its answers
 * with those of the old instances, which serve the clients.
 *
 * Requests come from a tap in nginx, wait in the `CopyQueue`, are judged by the `Examiner`, and are counted in the
 * `Tally`. Writes are copied only to an isolated candidate, a clone, which has its own copy of the data.
 */
import { crc32 } from 'node:zlib'
import type { ShadowExample, ShadowTally } from '@hivemind/contracts'
import type { Endpoint } from '@hivemind/system'
import { encryptionOf } from '../routes/encryption.ts'
import type { Instance } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { copyProblem, hasEnded, type SelectedShadow } from '../selection/shadows.ts'
import { withoutCredentials } from '../taps/credentials.ts'
import type { RequestHead, Tap, TapBatch, TappedRequest, TapQueue } from '../taps/tap-queue.ts'
import { Candidates } from './candidates.ts'
import { EndOrder } from './clone/end-order.ts'
import { type Copy, copyOf, givesToken, isLongRunning, translated, variablesFor } from './copy.ts'
import { CopyClient, type TimedAnswer } from './copy-client.ts'
import { CopyQueue } from './copy-queue.ts'
import { comparedHeaders, Examiner } from './examiner.ts'
import { isHealthCheck, isIgnoredPath, templateOf } from './finding.ts'
import { Tally } from './tally.ts'

/** A copy may take `TIMEOUT_MS`, plus a multiple of the time that the original request took. */
const TIMEOUT_MS = 10_000
const TIMEOUT_FACTOR = 3
const PROBLEM_MAX = 300

export interface ShadowPlan {
  readonly shadow: Omit<SelectedShadow, 'report'>
  /** Undefined if the route of the shadow does not exist. */
  readonly route: Route | undefined
  /** The instances of the route. */
  readonly old: readonly Instance[]
  /** The instances of all routes. */
  readonly serving: readonly Instance[]
  /** Why a server that no admin has chosen must not have an address. */
  readonly refusal: (endpoint: Endpoint) => string | null
}

export class ShadowRun {
  readonly #taps: TapQueue
  readonly #tally: Tally
  readonly #order: EndOrder
  readonly #examiner: Examiner
  readonly #queue: CopyQueue
  readonly #sender = new CopyClient()
  readonly #candidates = new Candidates()
  #plan: ShadowPlan
  /** The version of the shadow for each tap that was made, and the one that nginx follows. */
  readonly #versions = new WeakMap<Tap, number>()
  #version = -1
  /** Whether a candidate has ever been ready. Until then, reads that cannot be copied do not count as dropped. */
  #hasBegun = false
  #isTapping = false
  #candidateTurn = 0

  /** @param saved - the tally of an earlier process of the role, whose waiting writes are lost */
  constructor(taps: TapQueue, plan: ShadowPlan, saved?: ShadowTally) {
    this.#taps = taps
    this.#plan = plan
    this.#tally = new Tally(saved)
    this.#order = new EndOrder(plan.shadow.id)
    const { definition } = plan.shadow
    if (saved !== undefined && definition.isolated && !hasEnded(definition, Date.now())) this.#tally.counts.lostWrites++
    this.#examiner = new Examiner(
      {
        definition: () => this.#plan.shadow.definition,
        route: () => this.#route,
        askOld: async (request, turn) => await this.#ask(request, 'old', this.#oldFor(request, turn), copy => copy),
        askCandidate: async (request, ids) =>
          await this.#ask(request, 'candidate', this.#candidateFor(request), copy => translated(copy, ids))
      },
      this.#tally
    )
    this.#queue = new CopyQueue(this.#examiner, this.#tally)
    this.update(plan)
  }

  update(plan: ShadowPlan): void {
    this.#plan = plan
    const {
      shadow: { id, version, definition, targets, offered },
      route,
      old,
      serving
    } = plan
    if (route === undefined || copyProblem(route) !== null || hasEnded(definition, Date.now())) {
      // Clients may go on writing while the route cannot be copied, so the clone may miss writes.
      if (this.#isTapping && definition.isolated && !hasEnded(definition, Date.now())) this.#tally.counts.lostWrites++
      this.#isTapping = false
      this.#taps.close(id)
      this.#version = version
      this.#queue.keep(() => false)
      // Differences that are being repeated still get their outcome.
      this.#queue.run(route !== undefined && this.#isReady)
      return
    }
    const { isolated, percent, perSecond } = definition
    // A write must not reach real data through the instance of another route either.
    this.#candidates.update(offered, { ...route, targets }, isolated ? [...old, ...serving] : old, plan.refusal)
    this.#queue.isIsolated = isolated
    this.#queue.keep(request => this.#isAfterCopy(request))
    const variables = variablesFor(route, comparedHeaders(definition))
    const tap = {
      id,
      route,
      percent,
      perSecond,
      writes: isolated,
      ordered: isolated,
      unsent: false,
      skipped: true,
      variables
    }
    this.#versions.set(tap, version)
    this.#isTapping = true
    this.#taps.open(tap, batch => this.#receive(batch))
  }

  stop(): void {
    this.#taps.close(this.#plan.shadow.id)
    this.#queue.run(false)
    this.#sender.close()
  }

  get fact(): ShadowTally {
    this.#tally.counts.waiting = this.#queue.length
    return this.#tally.fact({ version: this.#version, problem: this.problem.slice(0, PROBLEM_MAX) })
  }

  get examples(): readonly ShadowExample[] {
    return this.#tally.examples
  }

  /** Why no copies are sent; empty if they are, or should not be. */
  get problem(): string {
    const {
      shadow: { definition },
      route
    } = this.#plan
    if (hasEnded(definition, Date.now())) return ''
    if (route === undefined) return `there is no route ${definition.route}`
    return copyProblem(route) ?? (definition.held ? '' : this.#candidates.problem)
  }

  /** @throws if the route was removed while a copy was on its way; the copy then counts as dropped */
  get #route(): Route {
    if (this.#plan.route === undefined) throw new Error(this.problem)
    return this.#plan.route
  }

  get #isReady(): boolean {
    return !this.#plan.shadow.definition.held && this.#candidates.usable.length > 0
  }

  /** Whether a request ended after the clone's data was copied. Earlier writes are in that data already. */
  #isAfterCopy({ endMs }: TappedRequest): boolean {
    const { since } = this.#plan.shadow.definition
    return since === undefined || endMs >= Date.parse(since)
  }

  #receive({ tap, requests, skipped, dropped, hasGap }: TapBatch): void {
    const {
      shadow: {
        definition,
        targets: [target],
        hasOtherWriters
      },
      route
    } = this.#plan
    const { counts } = this.#tally
    const isReady = this.#isReady
    this.#version = this.#versions.get(tap) ?? this.#version
    this.#hasBegun ||= isReady
    counts.dropped += dropped.reads
    counts.lostWrites += dropped.writes + Number(hasGap && definition.isolated)
    // A URL may belong to anybody, so it gets the credentials of users only if an admin has set `credentials`.
    const isTrusted = target?.type === 'service' || definition.credentials === true
    if (hasGap) this.#order.restart()
    for (const head of skipped) this.#count(head)
    this.#examiner.hasSkippedReads ||= hasOtherWriters || skipped.some(({ isRead }) => isRead)
    for (const tapped of this.#order.add(requests, performance.now()).filter(request => this.#isAfterCopy(request))) {
      // Other balancers send their writes at moments that this one does not know.
      const request = hasOtherWriters ? { ...tapped, overlapsWrite: true } : tapped
      if (request.isRead && (isLongRunning(request) || isIgnoredPath(request, definition))) continue
      const mayWait = definition.isolated && (!request.isRead || givesToken(request))
      if (this.#hasBegun || mayWait) this.#count(request)
      if (!request.isRead) {
        if (definition.isolated) this.#queue.add(request)
      } else if (!isReady && !mayWait) counts.dropped += Number(this.#hasBegun)
      else this.#queue.add(!isTrusted ? withoutCredentials(request) : route?.cache ? withoutAnswer(request) : request)
    }
    this.#queue.run(isReady)
  }

  /** Add a request to the real traffic, which the compared answers must cover. */
  #count(head: RequestHead): void {
    const {
      shadow: { definition },
      route
    } = this.#plan
    if (route === undefined || isIgnoredPath(head, definition) || isHealthCheck(head, route)) return
    this.#tally.addRequest(templateOf(head, route), !head.isRead && !definition.isolated)
  }

  async #ask(
    request: TappedRequest,
    side: 'old' | 'candidate',
    instance: Instance | undefined,
    adapt: (copy: Copy) => Copy
  ): Promise<TimedAnswer | string> {
    const { shadow, route } = this.#plan
    if (route === undefined || instance === undefined) return 'no instance'
    const { targets } = side === 'old' ? route : shadow
    return await this.#sender.send({
      instance,
      encryption: encryptionOf({ tls: route.tls, targets }),
      isRead: request.isRead,
      copy: adapt(copyOf(request, route, targets[0], shadow.id)),
      timeoutMs: TIMEOUT_MS + TIMEOUT_FACTOR * Math.min(request.endMs - request.startMs, TIMEOUT_MS)
    })
  }

  /**
   * Old instances take turns, so that differences between them count as noise. A sticky client must stay at its
   * instance.
   */
  #oldFor({ instance }: TappedRequest, turn: number): Instance | undefined {
    const { route, old } = this.#plan
    const index = old.findIndex(({ id }) => id === instance)
    return route?.sticky === 'none' ? old.at((index + turn) % old.length) : old[index]
  }

  #candidateFor({ instance = '' }: TappedRequest): Instance | undefined {
    const { usable } = this.#candidates
    return usable[(this.#plan.route?.sticky === 'none' ? this.#candidateTurn++ : crc32(instance)) % usable.length]
  }
}

/** With a cache, nginx changes the request to the instance, so the tapped answer cannot be compared. */
const withoutAnswer = ({ answer: _answer, ...rest }: TappedRequest): TappedRequest => rest
