/**
 * The role supervisor: while this node holds a role, keeps one process of it running and sends it the applied state;
 * otherwise makes sure that none works. A role that sleeps has no process until it is needed (role-sleep.ts).
 *
 * It is level-triggered: each call compares the desired state with what is so, and takes the next step.
 */
import type { Role, RoleSpec } from '@hivemind/control'
import {
  type ActionResult,
  type AskTerms,
  type FromRole,
  type HeldRoleProgress,
  LIST_METRICS,
  LIST_PROBLEMS,
  OFFER_SLEEP,
  type ReleaseReason
} from '@hivemind/role/protocol'
import { RunningTime, StepWatch } from '../../os/time.ts'
import { LaunchPreparation } from '../code/role-sources.ts'
import { ConsumerLoader } from '../consumers/loader.ts'
import { LastChange } from '../convergence/last-change.ts'
import { ViewProgressQuery } from '../convergence/view-progress.ts'
import { descriptionOf, versionProblem } from '../inspection/role-inspection.ts'
import { failureFields } from '../process/failure-fields.ts'
import { type LocalRoleStatus, type Phase, RoleProgress, stateOf } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import { PendingCalls, RunningActions } from '../process/pending-calls.ts'
import type { RoleProcess } from '../process/role-process.ts'
import { type DesiredState, mayRun, mayWork, StateSender } from '../process/state-updates.ts'
import { isOfTeam, withoutErrors, withoutOutput } from '../process/withheld-errors.ts'
import { BroadcastDelivery } from '../requests/broadcast-delivery.ts'
import { ProgressWatch } from './progress-watch.ts'
import { launchRole } from './role-launch.ts'
import { RoleMessages, type RoleSupervisorOptions } from './role-messages.ts'
import { RoleRestarts } from './role-restarts.ts'
import { RoleSleep } from './role-sleep.ts'
import { LastGoodSettings, RememberedLimits } from './saved-settings.ts'

const OFFER_MS = 5_000
/** `update` is called more often than this, unless the agent itself is paused. */
const UPDATE_MS = 1_000
/** Discards the rows of a sleeping role. They are computed only to notice changes that must wake it. */
const NO_PROCESS = { keepsUp: true, send(): void {} }

export class RoleSupervisor {
  readonly #options: RoleSupervisorOptions
  readonly #stateAge: NodeServices['stateAge']
  #desired: DesiredState
  #process: RoleProcess | null = null
  #phase: Phase = 'off'
  #state = this.#newSender()
  readonly #sleep: RoleSleep
  readonly #clocks: StepWatch
  #revision = 0
  #lastLines: readonly string[] = []
  #refused = ''
  readonly #restarts = new RoleRestarts(() => this.#reconcile())
  readonly #progress = new RoleProgress()
  readonly #time = new RunningTime(UPDATE_MS)
  #watch = new ProgressWatch(0)
  readonly #messages: RoleMessages
  readonly #launch: LaunchPreparation
  readonly settings: LastGoodSettings
  readonly #limits: RememberedLimits
  readonly #calls = new PendingCalls()
  readonly #broadcasts: BroadcastDelivery
  readonly #consumers: ConsumerLoader
  readonly #lastChange = new LastChange()
  readonly #viewProgress = new ViewProgressQuery((ask, ms) => this.#call(ask, null, true, ms))
  #onStopped: (() => void) | null = null
  #stopReason: ReleaseReason | null = null
  /** The reason for which the process last ran `release`; null once it works again. */
  releasedFor: ReleaseReason | null = null
  /** Why the process that has exited could not clean up for good; empty if it did not fail in that. */
  releaseProblem = ''
  /** The manifest of the code that its process has loaded last. */
  manifest: RoleSpec | null = null
  readonly #actions = new RunningActions(message => this.#process?.send(message))

  constructor(node: NodeServices, options: RoleSupervisorOptions, desired: DesiredState) {
    this.#options = options
    this.#stateAge = node.stateAge
    this.#sleep = new RoleSleep(options.quietMs)
    this.#clocks = new StepWatch(options.now)
    this.#messages = new RoleMessages(options, this.#calls, this.#actions, () => this.#consumers.isBusy)
    this.#launch = new LaunchPreparation({
      locate: options.locate,
      prepare: options.prepare,
      changed: () => this.#reconcile(),
      warn: message => this.#warn(message)
    })
    this.#broadcasts = new BroadcastDelivery(options.broadcasts, options.log, async (...ask) => await this.ask(...ask))
    this.settings = new LastGoodSettings(options.settingsFile)
    this.#limits = new RememberedLimits(options.limitsFile)
    this.#consumers = new ConsumerLoader(node, {
      nowMs: () => this.#time.ms,
      isAsleep: () => this.#phase === 'asleep' && !this.#sleep.mustWake,
      wake: () => this.wake(),
      keepAwake: work => this.#sleep.during(work),
      send: message => this.#process?.send(message),
      kill: reason => this.#process?.kill(reason)
    })
    this.#desired = desired
    this.#reconcile()
    this.#updateConsumers()
  }

  update(desired: DesiredState): void {
    if (desired.role.revision !== this.#desired.role.revision) {
      this.#forgetFailures()
      this.#lastChange.touch()
    }
    this.#desired = desired
    if (this.#clocks.takeStep()) {
      this.#sleep.disturb() // The role has computed the end of its sleep from the old time.
      this.#process?.tellClockStep()
    }
    this.#checkProgress()
    this.#reconcile()
    this.#updateConsumers()
  }

  #updateConsumers(): void {
    const { role, fence } = this.#desired
    if (fence !== null) this.#consumers.update({ role, fence, mayWait: this.#mayWait, limitMs: this.#watch.limitMs })
  }

  /** Whether the role owes no progress, because it may be waiting for a quorum, for space or at a breakpoint. */
  get #mayWait(): boolean {
    return this.#desired.degraded || this.#process?.mayRest === true || this.#consumers.mayAwaitSpace
  }

  #checkProgress(): void {
    const nowMs = this.#time.ms
    const { step = null, writingCalls = 0 } = this.#process?.activity ?? {}
    this.#messages.writes.observe(nowMs, writingCalls)
    this.#watch.observe(nowMs, { phase: this.#phase, step, mayWait: this.#mayWait })
    if (this.#watch.isOverdue) this.#process?.kill(this.#watch.problem)
  }

  /** Why another node should try the role; empty if none should. */
  get failure(): string {
    return this.#restarts.failure || this.#watch.failure
  }

  get keepsExiting(): boolean {
    return this.#restarts.keepsExiting
  }

  /** How the role writes without end; empty if it does not. */
  get writeLoop(): string {
    return this.#messages.writes.loop
  }

  /** Replace its process as an update does, without a backoff. It is not ready until the next process is. */
  restart(): void {
    this.#forgetFailures()
    this.#abandonSleep()
    this.#replaceProcess()
  }

  #newSender(): StateSender {
    return new StateSender(rows => {
      this.#sleep.notice(rows)
      this.#lastChange.notice(rows)
    })
  }

  /** The settings in use; null while the role is not ready. */
  get presentSettings(): Role['config'] | null {
    return this.#progress.ready ? this.settings.used : null
  }

  get pid(): number {
    return this.#process?.pid ?? 0
  }

  /** The role was disabled. */
  forget(): void {
    for (const remembered of [this.settings, this.#limits]) remembered.forget()
  }

  /** The role's revision that the process runs, or the last one ran. */
  get revision(): number {
    return this.#revision
  }

  /** Failures of one revision say nothing about the next one. */
  #forgetFailures(): void {
    this.#refused = ''
    this.#restarts.reset()
    this.#launch.reset()
    this.#progress.forgetFailures()
    this.#watch = new ProgressWatch(this.#time.ms)
  }

  /** Whether its process works or cleans up. */
  get isActive(): boolean {
    return this.#phase === 'working' || this.#phase === 'revoking'
  }

  get isAsleep(): boolean {
    return this.#phase === 'asleep' && this.#process === null
  }

  /** Whether it can run an action now. */
  get canAct(): boolean {
    return this.#phase === 'working' && this.#process?.keepsUp === true
  }

  /** Run an action. @param cancel - aborted when the result is no longer wanted. @returns its result; never rejects */
  act(...given: Parameters<RunningActions['run']>): Promise<ActionResult> {
    return this.#sleep.during(() => this.#actions.run(...given))
  }

  /** Reconcile again. A role that does not work now reconciles when it starts. */
  again(): void {
    this.#lastChange.touch()
    this.wake()
    if (this.#phase === 'working') this.#process?.send({ type: 'again' })
  }

  /** Start the process of a role that sleeps, or keep the role from falling asleep. */
  wake(): void {
    this.#sleep.disturb()
    if (this.#phase === 'asleep') this.#reconcile()
  }

  /** Stop the role and its process. */
  async stop(reason: ReleaseReason): Promise<void> {
    this.#stopReason = reason
    this.#desired = { ...this.#desired, fence: null }
    const stopped = new Promise<void>(resolve => {
      this.#onStopped = resolve
    })
    this.#reconcile()
    if (this.#process === null) this.#onStopped?.()
    await stopped
    await this.stopConsumers()
  }

  async stopConsumers(): Promise<void> {
    await this.#consumers.stop()
  }

  /**
   * Send a request to the role.
   *
   * @throws {HivemindError} HIVE_ROLE_ELSEWHERE, HIVE_ROLE_ASK, HIVE_ROLE_DECLINED, HIVE_BUSY, HIVE_TIMEOUT
   */
  async ask(
    ask: string,
    input: unknown,
    readsOnly: boolean,
    deadlineMs: number,
    terms: Partial<AskTerms> = {}
  ): Promise<unknown> {
    const send = async (): Promise<unknown> => await this.#call(ask, input, readsOnly, deadlineMs, terms)
    const isDormant = this.#sleep.isDormant && mayRun(this.#desired)
    if (ask === LIST_PROBLEMS || ask === LIST_METRICS) return isDormant ? this.#sleep.lastAnswer(ask) : await send()
    return await this.#sleep.during(async () => {
      this.wake()
      if (isDormant) await this.#sleep.awake(deadlineMs, readsOnly)
      return await send()
    })
  }

  async #call(
    ask: string,
    input: unknown,
    readsOnly: boolean,
    deadlineMs: number,
    terms: Partial<AskTerms> = {}
  ): Promise<unknown> {
    const process = this.#process
    const send =
      process === null || this.#phase !== 'working'
        ? null
        : (id: number): void => process.send({ type: 'ask', id, ask, input, ...terms, readsOnly })
    return await this.#calls.call(`role ${this.#desired.role.id}`, send, deadlineMs, !readsOnly && !terms.dryRun)
  }

  /** Whether rows are held back from its process, which has not read the earlier ones yet. */
  get isLagging(): boolean {
    return this.#process?.keepsUp === false
  }

  /** How far it has followed the applied state. The question wakes no role, and keeps none awake. */
  async progress(): Promise<HeldRoleProgress> {
    const isAsleep = this.#phase === 'asleep' && !this.#sleep.mustWake
    const works = this.#phase === 'working'
    this.#lastChange.watch(isAsleep || this.canAct ? null : this.#desired, this.#options.topics)
    const about = { role: this.#desired.role.id, changedAgoMs: this.#lastChange.agoMs }
    if (isAsleep) return { ...about, views: 'asleep' }
    const fails =
      this.#refused + this.#launch.problem !== '' || (this.#restarts.isWaiting && this.#restarts.status.crashes > 1)
    if (this.#watch.problem !== '') return { ...about, views: 'failing' }
    if (!works) return { ...about, views: fails ? 'failing' : 'starting' }
    return { ...about, views: this.canAct ? await this.#viewProgress.ask() : 'working' }
  }

  /** @param withErrors - whether it may have the role's output, and what the code of a team's role has thrown */
  localStatus(withErrors = false): LocalRoleStatus {
    const isWhole = withErrors || !isOfTeam(this.#desired.role)
    const { problem, summary } = this.#progress
    const status = isWhole ? this.#statusWith(problem) : withoutErrors(this.#statusWith(summary))
    return withErrors ? status : { ...status, words: withoutOutput(status.words) }
  }

  #statusWith(reported: string): LocalRoleStatus {
    const { reconciledIndex, report, ready } = this.#progress
    const problem = this.#watch.problem || reported
    const { lastLines = [], reconcilingMs = 0, missingPackages = [] } = this.#process ?? {}
    const consumers = this.#consumers.loaded?.status() ?? []
    const refused = this.#refused || this.#launch.problem
    // A role that wakes answers requests, so it does not show as one that starts.
    const phase = !this.#sleep.isDormant ? this.#phase : mayRun(this.#desired) ? 'asleep' : 'idle'
    return {
      state: refused === '' ? stateOf(phase, problem !== '', ready) : 'refused',
      ...(this.isAsleep && { asleep: true }),
      stalled: this.#watch.problem !== '',
      pid: this.#process?.pid ?? null,
      fence: this.#desired.fence,
      ...this.#restarts.status,
      reconciledIndex,
      report,
      reconcilingMs,
      missingPackages,
      ...(consumers.length > 0 && { consumers }),
      revision: refused === '' && this.#process !== null ? this.#revision : this.#desired.role.revision,
      problem: refused || problem || this.settings.problem,
      rssBytes: this.#process?.rssBytes() ?? 0,
      words: lastLines.length > 0 ? lastLines : this.#lastLines
    }
  }

  #reconcile(): void {
    const { role, fence } = this.#desired
    const isOutdated = this.#process !== null && this.#revision !== role.revision
    const isUnwanted = fence === null || isOutdated
    const isWaking = this.#sleep.isDormant && this.#phase !== 'asleep'
    if (isWaking && (!mayRun(this.#desired) || this.#sleep.isStuck)) this.#abandonSleep()
    switch (this.#phase) {
      case 'off':
        return mayRun(this.#desired) && this.#refused === '' ? this.#start() : undefined
      case 'starting':
        return isUnwanted ? this.#process?.dismiss() : undefined
      case 'idle':
        // A role that was released as `degraded` expects to resume. Once it is removed, it must clean up for good.
        if (this.#process?.revokedFor === 'degraded' && this.#stopReason === 'removed') return this.#revoke('removed')
        if (isUnwanted) return this.#process?.dismiss()
        return mayWork(this.#desired) ? this.#sendUpdates() : undefined
      case 'working':
        if (this.#stopReason !== null) return this.#revoke(this.#stopReason)
        if (isOutdated) return this.#revoke('updating')
        if (!mayWork(this.#desired)) return this.#revoke('degraded')
        this.#sendUpdates()
        return this.#offerSleep()
      case 'revoking':
        return
      case 'asleep':
        return this.#process === null ? this.#wakeIfNeeded() : undefined
    }
  }

  #offerSleep(): void {
    if (this.#process?.mayRest === true) return // Its debugger would lose it.
    if (!this.#sleep.isQuiet || !this.#progress.ready || this.#progress.problem + this.settings.problem !== '') return
    void this.#sleep.offer(
      async () => await this.#call(OFFER_SLEEP, null, true, OFFER_MS),
      () => {
        this.#phase = 'asleep'
        this.#consumers.endSession()
        this.#process?.dismiss()
      }
    )
  }

  #wakeIfNeeded(): void {
    const { role, fence } = this.#desired
    if (fence !== this.#state.fence || role.revision !== this.#revision) {
      this.#abandonSleep()
    } else {
      this.#state.sendRows(NO_PROCESS, this.#options.topics, this.#desired)
      if (!mayRun(this.#desired) || (!this.#sleep.mustWake && this.#state.wasTold(this.#desired))) return
      this.#sleep.beginWaking()
    }
    this.#phase = 'off'
    this.#state = this.#newSender()
    this.#reconcile()
  }

  /** The role cannot go on where it fell asleep, so requests stop waiting for it, and it shows as one that starts. */
  #abandonSleep(): void {
    this.#sleep.end()
    this.#progress.ready = false
  }

  #start(): void {
    if (this.#restarts.isWaiting || this.#onStopped !== null) return
    const { role } = this.#desired
    const launch = this.#launch.take(role)
    if (launch === undefined) return
    this.#phase = 'starting'
    this.#restarts.started()
    this.#revision = role.revision
    const terms = {
      stateAge: this.#stateAge,
      limits: this.#limits.present,
      drained: () => {
        if (this.#process === started) this.#reconcile()
      },
      received: (message: FromRole) => {
        if (this.#process === started) this.#receive(message)
      },
      exited: (reason: string) => {
        if (this.#process === started) this.#handleExit(reason)
      }
    }
    const start = { saved: this.#sleep.saved, ...this.settings.begin(role) }
    let started: RoleProcess
    try {
      started = launchRole(this.#options, this.#desired, launch, terms, start)
    } catch (error) {
      return this.#handleExit(`it could not be started: ${(error as Error).message}`)
    }
    this.#process = started
  }

  /** Send what is new. While the process lags nothing is sent; it continues when the process has read the rest. */
  #sendUpdates(): void {
    const { role, fence, leaseMs, degraded, control } = this.#desired
    const process = this.#process
    if (process === null || fence === null) return
    process.renewLease(leaseMs)
    if (!this.#state.sendRows(process, this.#options.topics, this.#desired)) return
    if (!this.#state.wasTold(this.#desired)) this.#sleep.disturb()
    if (this.#state.isNew(this.#desired)) {
      const asUsed = { ...role, config: this.settings.used }
      const mustAsk = this.#phase !== 'working' && process.cleansUp
      if (mustAsk && !this.#options.mayBegin(asUsed, fence, () => this.#reconcile())) return
      this.releasedFor = null
      this.#state.sendNow(process, this.#desired)
      this.#phase = 'working'
    }
    this.#messages.proposals.sent(control.appliedIndex, degraded)
  }

  #revoke(reason: ReleaseReason): void {
    const process = this.#process
    if (process === null) return
    this.#phase = 'revoking'
    this.#consumers.endSession()
    this.#sleep.end()
    const { fence } = this.#state
    this.#state.forget()
    this.#progress.ready = false
    this.#messages.proposals.sent(Infinity)
    process.revoke(reason, fence ?? undefined, this.#options.isNodeRemoved?.())
  }

  #receive(message: FromRole): void {
    if (this.#phase === 'asleep') return
    this.#options.development?.received(this.#desired.role, this.#revision, message)
    if (message.type === 'reconciled' || message.type === 'failed') {
      this.#watch.ended(message.type)
      if (this.#sleep.isDormant) this.#sleep.end()
    }
    if (message.type === 'reconciled' && this.#phase === 'working') this.#consumers.beginSession()
    switch (message.type) {
      case 'hello':
        return this.#greet(message)
      case 'unfit':
        return this.#refuse(`${message.refusal.code}: ${message.refusal.message}`)
      case 'usable':
        return this.#replaceProcess() // The next one uses the new settings.
      case 'reconciled':
      case 'failed':
      case 'health':
      case 'ran':
      case 'report': {
        const warning = this.#progress.receive(message)
        if (this.#progress.ready && this.#revision === this.#desired.role.revision)
          void this.settings.record(this.#desired.role)
        return warning === null ? undefined : this.#warn(warning, 'stack' in message ? message.stack : undefined)
      }
      case 'revoked':
        if (this.#phase === 'revoking') [this.#phase, this.releasedFor] = ['idle', this.#process?.revokedFor ?? null]
        return this.#reconcile()
      case 'consumed':
      case 'consuming':
        return this.#consumers.loaded?.receive(message)
      case 'pong':
      case 'tearing-down':
        return
      default: {
        const process = this.#process
        const caller = { ...this.#desired, isWorking: this.#phase === 'working' }
        const violation = this.#messages.receive(message, caller, answer => process?.send(answer))
        if (violation !== null) process?.kill(violation)
      }
    }
  }

  #replaceProcess(): void {
    this.#revision = 0
    this.#reconcile()
  }

  #greet(hello: FromRole & { type: 'hello' }): void {
    const { unusable, limits, receives = [] } = hello
    const { role } = this.#desired
    if (this.#phase !== 'starting') return this.#process?.kill('it sent a second hello')
    const problem = versionProblem(hello, role)
    if (problem !== null) return this.#refuse(problem)
    if (this.#limits.declare(limits)) return this.#replaceProcess()
    if (unusable !== undefined) this.#warn(this.settings.refuse(unusable))
    this.#phase = 'idle'
    this.manifest = descriptionOf(hello)
    this.#messages.proposals.importedKinds = hello.importedKinds ?? []
    this.#sleep.declare(hello.sleep)
    this.#watch.limitMs = hello.stallMs ?? Infinity
    this.#broadcasts.start(role.id, receives)
    this.#reconcile()
  }

  /** Code that does not fit is not restarted; the next revision of the role is tried again. */
  #refuse(reason: string): void {
    this.#refused = reason
    this.#warn(reason)
    this.#process?.kill(reason)
  }

  #warn(message: string, stack?: string): void {
    this.#options.log.warn({ role: this.#desired.role.id, ...failureFields({ stack }) }, message)
  }

  #handleExit(reason: string): void {
    const { role } = this.#desired
    const {
      hasLapsed = false,
      isDismissed = false,
      lastLines = [],
      revokedFor,
      releaseProblem = ''
    } = this.#process ?? {}
    this.releaseProblem = revokedFor === 'removed' ? releaseProblem : ''
    ;[this.#process, this.#lastLines] = [null, lastLines]
    const isCrash = mayRun(this.#desired) && !hasLapsed && this.#revision === role.revision
    this.#consumers.endSession()
    this.#consumers.loaded?.exited(reason, isCrash)
    this.#actions.interruptAll(reason)
    this.#calls.failAll(reason)
    this.#broadcasts.stop()
    this.#messages.proposals.sent(Infinity)
    this.#onStopped?.()
    if (this.#phase === 'asleep') return this.#reconcile()
    this.#phase = 'off'
    this.#state = this.#newSender()
    this.#progress.ready = false
    this.#sleep.end()
    if (!isDismissed || isCrash) this.#restarts.exited(reason, isCrash, this.#watch.stalledMs)
    if (isCrash) return this.#refused === '' ? this.#warn(this.#restarts.schedule()) : undefined
    if (!isDismissed) this.#warn(`role process exited: ${reason}`)
    this.#reconcile()
  }
}
