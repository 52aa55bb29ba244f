/**
 * Runs one role: follows the state, reconciles when the view changed, retries after a failure, and stops when the role
 * is revoked. At most one `reconcile` runs at a time.
 *
 * The role process and the test harness use the same runner.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { backoffMs, type Impact, type Loss } from '@hivemind/base'
import { withGrace } from '../consumers/each.ts'
import type { Context } from '../context/context.ts'
import type { Ask } from '../definition/asks.ts'
import type { Role } from '../definition/definition.ts'
import type { ReleaseReason, ResourceVerdict, ResourceWrite } from '../definition/hooks.ts'
import type { DueTimes } from '../definition/timed-work.ts'
import { roleError } from '../errors.ts'
import { traceOf } from '../failures/error-report.ts'
import { failureEvent } from '../failures/log-entry.ts'
import { defaultsOf, type WithDefaults } from '../kinds/defaults.ts'
import { type RoleMetrics, readMetrics } from '../monitoring/metrics.ts'
import { type CheckedProblem, type ProblemReport, readProblems, reportProblems } from '../monitoring/problems.ts'
import type { ConsumerCall, ConsumerOutcome } from '../protocol/consumers.ts'
import type { SleepConsent } from '../protocol/messages.ts'
import type { Activity, ViewProgress } from '../protocol/progress.ts'
import { isProgrammingError, messageOf } from '../source-location.ts'
import type { ResourceRow, StateChanges } from '../state/state.ts'
import { SelectingTracker, type StateTracker, viewIfAny } from '../state/state-tracker.ts'
import { type ActionRequest, type ActionResult, interrupted, runAction } from './actions.ts'
import { ActivityCounter } from './activity.ts'
import { askError, callerOf, checkAsk, needsCurrentView, staleViewError } from './ask-checks.ts'
import { runConsumer } from './consumers.ts'
import { type Call, makeContext } from './context-factory.ts'
import { checkHealth, findFaults, type ReleaseFailure, runRelease } from './hook-calls.ts'
import {
  type AskCaller,
  attributingHost,
  auditAsk,
  defaultingHost,
  hostForAsk,
  type RunnerHost,
  type RunnerInput
} from './host.ts'
import { type EnabledKinds, hasRetiredFields, refusalByKinds } from './kind-checks.ts'
import { answerUnlessLosing, requireAccepted } from './loss-check.ts'
import { Alarm, Timetable } from './timers/timetable.ts'

const RETRY_MS = 100
const RETRY_MS_MAX = 10_000
/** After so many failures in a row, which take a second and a half, commands stop waiting for the role. */
const FAILING_TRIES = 5
const HEALTH_MS = 10_000
/** With the agent's own delay, a health check that hangs is listed after a minute. */
const UNANSWERED_CHECKS_MAX = 4
/**
 * For this long after a grant, resource checks wait for the first `reconcile`. The limit keeps a `reconcile` that hangs
 * from slowing down all writes.
 */
const STARTING_MS = 10_000
const POLL_MS = 5
/** At most one failed ask is logged in this time, so that callers cannot make the role flood its agent. */
const ASK_FAILURE_MS = 1_000
/** No holder has this fence: the first entry of a log creates the cluster. */
const STANDBY: RunnerInput = { index: 0, fence: 1, degraded: false }

/** A boxed view. The runner compares boxes, so a new box makes it reconcile the same value again. */
interface View {
  readonly value: unknown
}
interface Work {
  readonly input: RunnerInput
  readonly view: View
}
interface CallOptions extends Pick<Call, 'cause' | 'progress'> {
  readonly view?: View | null
  readonly host?: RunnerHost
}

export class Runner {
  readonly #role: Role
  readonly #host: RunnerHost
  readonly #tracker: StateTracker<unknown>
  readonly #withDefaults: WithDefaults
  /** The last input; null while the role is not held. */
  #input: RunnerInput | null = null
  /** The last input and view with which it worked, until `release` has cleaned up for good. */
  #worked: Work | null = null
  #view: View | null = null
  /** The last view that was reconciled successfully under this fence. */
  #before: View | null = null
  /** Equal to `#before`, or null when the present view must be reconciled again. */
  #reconciled: View | null = null
  #reconciling: Promise<void> | null = null
  /** How many views it has had, and the numbers of the last ones whose `reconcile` has succeeded and failed. */
  readonly #counts = { newest: 0, reconciled: 0, failed: 0 }
  #reconcilingSince = 0
  readonly #activity = new ActivityCounter()
  /** How `select` has failed on the newest state. Success with an older view does not end that failure. */
  #selectFailure: { readonly error: unknown } | null = null
  #startingUntil = 0
  readonly #timetable: Timetable
  /** The actions and the calls of consumers that have not ended. */
  readonly #running = new Set<Promise<unknown>>()
  #abortController = new AbortController()
  #tries = 0
  /** Whether a test has stopped waiting for the retries. */
  #isGivenUp = false
  #timer: NodeJS.Timeout | null = null
  readonly #healthTimer: NodeJS.Timeout | null
  /** How many health checks have begun since one last returned. */
  #unansweredChecks = 0
  #askFailedAt = -Infinity
  /** Reconciles the present view again. */
  readonly #alarm = new Alarm(() => this.again())

  constructor(role: Role, host: RunnerHost) {
    this.#role = role
    this.#withDefaults = defaultsOf(role.manifest.kinds)
    this.#host = defaultingHost(host, this.#withDefaults)
    this.#timetable = new Timetable(role.timedWork ?? [], host)
    this.#tracker = role.track?.(host.config) ?? new SelectingTracker(state => role.select(state, host.config))
    this.#healthTimer = role.health === null ? null : setInterval(() => void this.#check(), HEALTH_MS).unref()
  }

  /** How long the present `reconcile` has been running; 0 for none. */
  get reconcilingMs(): number {
    return this.#reconciling === null ? 0 : performance.now() - this.#reconcilingSince
  }

  get activity(): Activity {
    return this.#activity.present
  }

  /**
   * All holders of a role for every node get a new fence at once when its update ends. Nobody has taken their place, so
   * their work goes on, and writes under the new fence.
   */
  get #outlastsFences(): boolean {
    return this.#role.manifest.holders === 'every'
  }

  /** Take changes of the state, on which `update` then works. */
  apply(changes: StateChanges): void {
    const { put, drop } = changes.resources
    this.#tracker.apply({ ...changes, resources: { put: put.map(this.#withDefaults), drop } })
  }

  /** Work on the present state. The first call grants the role. */
  update(input: RunnerInput): void {
    const hasNewFence = input.fence !== this.#input?.fence
    const isGranted = hasNewFence && (this.#input === null || !this.#outlastsFences)
    if (isGranted && this.#input !== null) this.#abort()
    this.#input = input
    if (isGranted) this.#startingUntil = performance.now() + STARTING_MS
    const { signal } = this.#abortController
    if (input.schedules !== undefined) this.#timetable.follow(input.schedules)
    if (isGranted) this.#timetable.start(this.#timedContexts(input, signal), signal)
    try {
      const value = this.#tracker.view({ self: this.#host.self, degraded: input.degraded })
      const hasRecovered = this.#selectFailure !== null // Only a `reconcile` tells the agent so.
      if (this.#view === null || this.#view.value !== value || hasNewFence || hasRecovered) this.#setView(value)
      this.#selectFailure = null
    } catch (error) {
      this.#selectFailure = { error }
      return this.#handleFailure(error)
    }
    this.#reconcileIfNeeded()
  }

  /** Reconcile the present view again, also when that runs now. */
  again(): void {
    if (this.#view !== null) this.#setView(this.#view.value)
    this.#reconcileIfNeeded()
  }

  /** A clock has stepped. Only the role knows from which clock it has computed its alarm, so it sets that anew. */
  followClock(): void {
    this.#timetable.followClock()
    if (this.#alarm.atMs < Infinity || this.#reconciling !== null) this.again()
  }

  #setView(value: unknown): void {
    this.#view = { value }
    this.#counts.newest++
  }

  /** Somebody waits for the answer. Their change may be the repair, so a new view does not wait for the backoff. */
  progress(): ViewProgress {
    const { newest, reconciled, failed } = this.#counts
    if (this.#selectFailure) return { newest: newest + 1, reconciled, keepsFailing: true, isPending: false }
    if (failed < newest && this.#timer !== null) {
      this.#scheduleRetry(null)
      this.#reconcileIfNeeded()
    }
    const keepsFailing = failed === newest && this.#tries >= FAILING_TRIES
    return { newest, reconciled, keepsFailing, isPending: this.#role.pending?.() === true }
  }

  /**
   * Revoke the role: start nothing more, abort what runs, and let it clean up.
   *
   * Resolves when it has ended, which never happens when the role ignores its signal.
   *
   * @param reason - null to let nothing clean up
   * @param after - the fence under which an earlier process has worked, which did not clean up
   * @returns how `release` has failed; null if it has not
   */
  async revoke(
    reason: ReleaseReason | null = 'stopping',
    after?: number,
    isNodeRemoved = false
  ): Promise<ReleaseFailure | null> {
    if (after !== undefined)
      this.#worked ??= {
        input: { index: 0, fence: after, degraded: false },
        view: { value: viewIfAny(this.#tracker, this.#host.self) }
      }
    this.#abort()
    this.#input = null
    this.#view = null
    await Promise.all([...this.#running, this.#timetable.ended])
    while (this.#reconciling !== null) await this.#reconciling
    return reason === null ? null : await this.#release(reason, isNodeRemoved)
  }

  /** After `degraded`, and after a failed `removed`, it may be called again. */
  async #release(reason: ReleaseReason, isNodeRemoved: boolean): Promise<ReleaseFailure | null> {
    const worked = this.#worked
    if (reason !== 'degraded') this.#worked = null
    if (worked === null) return null
    const failure = await runRelease(this.#role, this.#host, { reason, isNodeRemoved }, signal =>
      this.#context(worked.input, signal, { view: worked.view })
    )
    if (failure !== null && reason === 'removed') this.#worked ??= worked
    return failure
  }

  /**
   * Check a resource that somebody wants to write. A process that only checks has no fence, and selects its view here.
   *
   * @param isGuard - whether to judge by the newest view, even if `reconcile` is still at work or has failed
   * @returns the verdict of the role; null when it does not work yet; false when it checks none
   */
  async checkResource(
    resource: ResourceRow,
    given?: ResourceWrite,
    isGuard = false,
    enabled: EnabledKinds = []
  ): Promise<ResourceVerdict | false> {
    const { checkResource } = this.#role
    const { self, config } = this.#host
    const refusal = refusalByKinds(this.#role, enabled, resource, given)
    if (refusal !== null) return refusal
    if (checkResource === undefined) return hasRetiredFields(this.#role, enabled) ? null : false
    const before = given?.before && this.#withDefaults({ kind: resource.kind, definition: given.before }).definition
    const write = before === undefined ? given : { ...given, before }
    if (isGuard) {
      const newest = this.#view ?? { value: this.#tracker.view({ self, degraded: false }) }
      return checkResource(resource, newest.value, config, write)
    }
    while (this.#reconciled === null && this.#reconciling !== null && performance.now() < this.#startingUntil)
      await pause(POLL_MS)
    const view = this.#input === null ? { value: this.#tracker.view({ self, degraded: false }) } : this.#reconciled
    return view === null ? null : checkResource(resource, view.value, config, write)
  }

  get commands(): NonNullable<Role['commands']> {
    return this.#role.commands ?? []
  }
  /** Aborted when the role is revoked. */
  get signal(): AbortSignal {
    return this.#abortController.signal
  }

  /** Answer a request. @throws {HivemindError} as `checkAsk`; HIVE_ROLE_DECLINED, HIVE_LOSS_REFUSED */
  async ask(name: string, given: unknown, caller: AskCaller): Promise<unknown> {
    const { ask, input } = checkAsk(this.#role, name, given, caller)
    if (this.#input !== null && needsCurrentView(this.#role, ask)) await this.#refreshView(this.#input, caller.signal)
    // The first run is audited for the real caller, so that an ask which fails in its dry run leaves a record too.
    let audited: AskCaller | null = caller
    const answer = async (terms: AskCaller): Promise<unknown> =>
      await this.#answer(name, ask, input, terms, audited).finally(() => {
        audited = null
      })
    return await answerUnlessLosing(this.#role.manifest.name, ask, caller, answer).catch(error => {
      throw askError(error)
    })
  }

  async #answer(name: string, ask: Ask, input: never, caller: AskCaller, audited: AskCaller | null): Promise<unknown> {
    const { standby = false, dryRun = false } = caller
    const state = standby ? STANDBY : this.#input
    if (state === null)
      throw roleError('HIVE_ROLE_ELSEWHERE', `role ${this.#role.manifest.name} is not currently active on this node`)
    const view = standby ? { value: this.#tracker.view({ self: this.#host.self, degraded: false }) } : this.#view
    const signal = AbortSignal.any([this.signal, caller.signal])
    const announce = (...found: readonly Impact[]): void => {
      if (dryRun) caller.announced?.(found)
    }
    const checkLosses = (found: readonly Loss[]): void => {
      if (dryRun) caller.announced?.(found)
      requireAccepted(this.#role.manifest.name, caller, found)
    }
    const losses = ask.announces === true ? this.#role.losses : undefined
    const host = hostForAsk(
      this.#host,
      caller,
      losses &&
        (change => {
          caller.announced?.(losses(change, view?.value, this.#host.config))
        })
    )
    const context = this.#context(state, signal, { view, host })
    try {
      if (audited !== null) auditAsk(this.#host, name, ask, input, audited, context)
      const terms = { caller: callerOf(caller), dryRun, announce, requireAccepted: checkLosses, isHolder: !standby }
      return await ask.answer(input, Object.assign(context, terms))
    } catch (error) {
      if (isProgrammingError(error) && performance.now() - this.#askFailedAt >= ASK_FAILURE_MS) {
        this.#askFailedAt = performance.now()
        this.#host.emit(failureEvent(`ask ${name} failed`, error))
      }
      throw error
    }
  }

  async #refreshView(input: RunnerInput, cancel: AbortSignal): Promise<void> {
    try {
      await this.#context(input, AbortSignal.any([this.signal, cancel]), {}).refresh()
    } catch (error) {
      throw staleViewError(error)
    }
  }

  /**
   * Run an action, in parallel with everything else.
   *
   * @param cancel - aborted when the result is no longer wanted
   * @returns its result; never rejects
   */
  async act(act: ActionRequest, cancel: AbortSignal): Promise<ActionResult> {
    const input = this.#input
    if (input === null) return interrupted('the role is not held by this node')
    const signal = AbortSignal.any([this.#abortController.signal, cancel])
    const context = this.#context(input, signal, { cause: `task ${act.task}`, host: attributingHost(this.#host, act) })
    const terms = { task: act.task, attempt: act.attempt }
    return await this.#track(runAction(this.#role, act, Object.assign(context, terms), this.#host))
  }

  /**
   * Call a consumer, in parallel with everything else. Never rejects.
   *
   * @param progress - takes the signs of progress of a long call
   */
  async consume(call: ConsumerCall, progress: () => void = () => {}): Promise<ConsumerOutcome> {
    if (this.#input === null) return { type: 'interrupted' }
    const { signal } = this
    using grace = this.#role.consumers?.[call.consumer]?.each === undefined ? null : withGrace(signal)
    const context = this.#context(this.#input, grace?.signal ?? signal, { progress })
    const outcome = await this.#track(runConsumer(this.#role, this.#host, call, context))
    return signal.aborted && outcome.type !== 'applied' ? { type: 'interrupted' } : outcome
  }

  async #track<Result>(work: Promise<Result>): Promise<Result> {
    this.#running.add(work)
    return await work.finally(() => this.#running.delete(work))
  }

  /** Revoke the role and stop all timers. */
  async stop(reason: ReleaseReason | null = 'stopping'): Promise<void> {
    if (this.#healthTimer !== null) clearInterval(this.#healthTimer)
    await this.revoke(reason)
  }

  /**
   * Resolves when the last view is reconciled, or the role is not held.
   *
   * @param giveUp - ends the wait. The retries go on, but no longer keep the process of a failed test alive.
   */
  async settled(giveUp?: AbortSignal): Promise<void> {
    while (this.#view !== null && (this.#reconciling !== null || this.#reconciled !== this.#view)) {
      await (this.#reconciling ?? new Promise(resolve => setTimeout(resolve, 1)))
      this.#isGivenUp = giveUp?.aborted === true
      if (this.#isGivenUp) return void this.#timer?.unref()
    }
  }

  #abort(): void {
    this.#abortController.abort(roleError('HIVE_ROLE_REVOKED', 'this node does not hold the role any more'))
    this.#abortController = new AbortController()
    this.#reconciled = null // Under the next fence the same view is reconciled again.
    this.#before = null
    this.#tries = 0
    this.#alarm.clear()
    this.#scheduleRetry(null)
  }

  #reconcileIfNeeded(): void {
    if (this.#reconciling !== null || this.#timer !== null || this.#input === null || this.#view === null) return
    if (this.#view === this.#reconciled) return
    this.#reconcilingSince = performance.now()
    this.#reconciling = this.#reconcile(this.#input, this.#view, this.#abortController.signal).finally(() => {
      this.#reconciling = null
      this.#reconcileIfNeeded()
    })
  }

  async #reconcile(input: RunnerInput, view: View, signal: AbortSignal): Promise<void> {
    const { newest } = this.#counts
    this.#worked = { input, view }
    this.#alarm.clear()
    try {
      const context = this.#context(input, signal, { view, ...this.#activity.begin(this.#host) })
      await this.#role.reconcile(view.value, context)
      const ready = await this.#role.ready(context)
      if (signal.aborted) return
      this.#reconciled = view
      this.#counts.reconciled = newest
      this.#before = view
      this.#tries = 0
      this.#host.emit({ type: 'reconciled', index: input.index, ready })
      if (this.#selectFailure !== null) this.#handleFailure(this.#selectFailure.error)
    } catch (error) {
      this.#counts.failed = newest
      if (!signal.aborted) this.#handleFailure(error)
    } finally {
      this.#activity.end()
    }
  }

  #handleFailure(error: unknown): void {
    const message = messageOf(error).slice(0, 1_000)
    this.#tries++
    this.#host.emit({ type: 'failed', message, tries: this.#tries, ...traceOf(error) })
    this.#host.failed?.(error, this.#tries)
    const { retryMs = RETRY_MS, retryMsMax = RETRY_MS_MAX } = this.#host
    this.#scheduleRetry(backoffMs(this.#tries, retryMs, retryMsMax))
  }

  #scheduleRetry(ms: number | null): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer =
      ms === null
        ? null
        : setTimeout(() => {
            this.#timer = null
            this.#reconcileIfNeeded()
          }, ms)
    if (this.#isGivenUp) this.#timer?.unref()
  }

  /** Run an entry of `every` or `schedules` now. @throws what it throws */
  async run(name: string, due?: Partial<DueTimes>): Promise<void> {
    if (this.#input === null) throw roleError('HIVE_ROLE_ELSEWHERE', 'the role is not currently active')
    await this.#timetable.run(name, this.#context(this.#input, this.#abortController.signal), due)
  }

  /** @returns null while it has no view. @throws what the role's function throws, or when its result is invalid */
  async problems(): Promise<readonly CheckedProblem[] | null> {
    const {
      problems,
      manifest: { name }
    } = this.#role
    return await this.#collect(async context => readProblems(name, (await problems?.(context)) ?? []))
  }

  /** As `problems`, but an invalid one hides no other, and a health check that hangs is told. */
  async problemReport(): Promise<ProblemReport | null> {
    const {
      problems,
      manifest: { name }
    } = this.#role
    return await this.#collect(async context => [
      ...reportProblems(name, (await problems?.(context)) ?? [], await this.#timetable.problems(name, context)),
      ...(this.#unansweredChecks > UNANSWERED_CHECKS_MAX ? [{ unknown: 'its health function has not returned' }] : [])
    ])
  }

  /** As `problems`, for judging an update. */
  async faults(): Promise<readonly CheckedProblem[] | null> {
    return await this.#collect(async context => await findFaults(this.#role, context))
  }

  /** As `problems`. */
  async metrics(): Promise<RoleMetrics | null> {
    return await this.#collect(async context => readMetrics((await this.#role.metrics?.(context)) ?? []))
  }

  /** @returns null while it has work in progress, or if it never sleeps */
  async consentToSleep(): Promise<SleepConsent | null> {
    const problems = await this.problems()
    const metrics = await this.metrics()
    const { sleep } = this.#role
    const isSettled = this.#reconciling === null && this.#timer === null && this.#reconciled === this.#view
    if (sleep === undefined || this.#input === null || !isSettled || this.#timetable.isRunning) return null
    const ownMs = sleep.until(this.#context(this.#input, this.signal))
    const untilMs = Math.min(ownMs, this.#alarm.atMs, Number.MAX_SAFE_INTEGER) // JSON has no infinity.
    return untilMs > Date.now() ? { untilMs, problems, metrics, saved: sleep.save?.() } : null
  }

  async #collect<Result>(collect: (context: Context<never, never>) => Promise<Result>): Promise<Result | null> {
    if (this.#input === null || this.#view === null) return null
    return await collect(this.#context(this.#input, this.signal) as Context<never, never>)
  }

  async #check(): Promise<void> {
    if (this.#input === null || this.#role.health === null) return
    const { signal } = this.#abortController
    this.#unansweredChecks++
    const found = await checkHealth(this.#role.health, this.#context(this.#input, signal))
    this.#unansweredChecks = 0
    if (!signal.aborted && this.#selectFailure === null) this.#host.emit(found)
  }

  /** Timed runs share a context while nothing changes, because making one costs more than most of them do. */
  #timedContexts(first: RunnerInput, signal: AbortSignal): () => Context<unknown> {
    let last: { input: RunnerInput; view: View | null; context: Context<unknown> } | undefined
    return () => {
      const input = this.#input ?? first
      const view = this.#view
      if (last?.input !== input || last.view !== view) last = { input, view, context: this.#context(input, signal) }
      return last.context
    }
  }

  /** @param view - the one that the call is about; by default the present one */
  #context(
    input: RunnerInput,
    signal: AbortSignal,
    { view = this.#view, host = this.#host, ...call }: CallOptions = {}
  ): Context<unknown> {
    const newest = (): View | null => this.#view ?? view
    const before = (): View | null => this.#before
    return makeContext(this.#role, host, {
      ...call,
      input,
      signal,
      again: atMs => this.#alarm.set(atMs),
      fence: () => (this.#outlastsFences && !signal.aborted ? (this.#input ?? input) : input).fence,
      views: {
        get view() {
          return newest()?.value
        },
        get before() {
          return before()?.value ?? null
        },
        get stale() {
          return newest() !== view
        }
      }
    })
  }
}
