/**
 * A test harness for one role: set states, grant and revoke the role, crash it, restart it, and see what it writes.
 * Resources that it writes are in its state afterwards.
 *
 * There is no process and no agent, but the runner is the one that runs in production.
 */

import './node-features.ts'
import { HivemindError, type Impact, type Numbering } from '@hivemind/base'
import { FOLLOW_UP_REQUEST, SEQUENCE_REQUEST } from './context/appends.ts'
import { MEMBERSHIP_REQUEST, type MembershipAnswer, type MembershipRequest } from './context/membership.ts'
import {
  ADDRESSES_REQUEST,
  type ClusterProblems,
  EVENTS_REQUEST,
  PROBLEMS_REQUEST,
  REFRESH_REQUEST,
  SILENCE_REQUEST,
  silenceRequest
} from './context/queries.ts'
import type { LocalHandlers } from './context/requests.ts'
import { SECRET_REQUEST, SECRET_WRITE_REQUEST } from './context/secrets.ts'
import { BATCH_REQUEST, type BatchAnswer, type BatchInput, CHECK_REQUEST } from './context/writes.ts'
import { receiveAsk } from './definition/asks.ts'
import type { LoggedEvent } from './definition/consumers.ts'
import type { Role } from './definition/definition.ts'
import type { ReleaseReason } from './definition/hooks.ts'
import { LOSSES_ASK, type ProposedChange, readImpacts } from './definition/losses.ts'
import type { DueTimes } from './definition/timed-work.ts'
import { errorFrom, errorOf } from './errors.ts'
import { traceErrors } from './failures/tracing.ts'
import {
  AgentDouble,
  answerMembership,
  type CauseAndReason,
  causeAndReason,
  eventsIn,
  SecretsDouble,
  withoutReadiness
} from './harness/agent-double.ts'
import { ContractsDouble } from './harness/contracts-double.ts'
import { FailureWatch, keepStack } from './harness/failure-watch.ts'
import { type Delivered, LogDouble } from './harness/log-double.ts'
import { RegistryDouble } from './harness/registry-double.ts'
import { SentRows } from './harness/sent-rows.ts'
import type { EventType, NewPayloadOf } from './kinds/event-type.ts'
import type { Kind } from './kinds/kind.ts'
import { type ResourceOf, typedRow } from './kinds/typed-rows.ts'
import type { Metric } from './monitoring/metrics.ts'
import type { CheckedProblem } from './monitoring/problems.ts'
import type { AskTerms, StateAge } from './protocol/messages.ts'
import { SILENT_MS } from './protocol/state-age.ts'
import type { ActionRequest, ActionResult } from './runner/actions.ts'
import { isStream } from './runner/ask-checks.ts'
import type { RunnerEvent } from './runner/host.ts'
import { Runner } from './runner/runner.ts'
import type { Cluster, LogPosition, RoleFact, RoleState, Self } from './state/state.ts'

export interface HarnessOptions {
  readonly config?: Readonly<Record<string, unknown>>
  readonly self?: Self
  /** Values of secrets by name, as `context.secret` returns them. */
  readonly secrets?: Readonly<Record<string, string | Uint8Array>>
  readonly cluster?: Cluster
}

/** A write of the role, with the fence that it used, and the cause and reason if it has them. */
export interface Written extends CauseAndReason {
  readonly fence: number
  readonly fact: RoleFact
}

export class Harness {
  readonly #role: Role
  readonly #config: Readonly<Record<string, unknown>>
  readonly #self: Self
  readonly #cluster: Cluster
  readonly written: Written[] = []
  /** Refused writes, because their fence was not valid. */
  readonly refused: Written[] = []
  readonly said: RunnerEvent[] = []
  /** Its present facts, by topic. */
  readonly published = new Map<string, Readonly<Record<string, unknown>>>()
  /** Its present observations, by resource id. */
  observed: Readonly<Record<string, unknown>> = {}
  /** Broadcasts that it has sent. */
  readonly broadcasts: Array<{ readonly topic: string; readonly value: unknown }> = []
  /** What `silentMs` returns, by the id of a node; null for others. */
  readonly silentMs = new Map<string, number>()
  /** What `context.problems` returns. */
  clusterProblems: ClusterProblems = { problems: [], complete: true }
  readonly #agent = new AgentDouble()
  readonly #failures = new FailureWatch()
  #state: RoleState
  #sent = new SentRows(true)
  #index = 1
  #fence: number | null = null
  #degraded = false
  #age: StateAge = { ms: 0, behind: false }
  #runner: Runner
  readonly #registry: RegistryDouble
  readonly #secrets: SecretsDouble
  readonly #contracts: ContractsDouble
  readonly #log: LogDouble
  #writeError: { readonly code: string; readonly message: string } | null = null
  #isWritten = false
  #isPrepared = false
  /** Whether the role still has its fence only for its teardown. */
  #isLeaving = false

  /** @throws {HivemindError} HIVE_ROLE_CONFIG when the configuration is invalid */
  constructor(
    role: Role,
    {
      config = {},
      self = { id: '12D3KooWa', name: 'a' },
      cluster = { id: 'C1', name: 'test' },
      secrets = {}
    }: HarnessOptions = {}
  ) {
    const read = role.readConfig(config)
    if ('refusal' in read) throw new HivemindError(read.refusal)
    traceErrors()
    this.#role = role
    this.#config = read.config
    this.#self = self
    this.#cluster = cluster
    this.#state = { self, members: [], resources: [], feeds: [], degraded: false, capabilities: role.manifest.performs }
    this.#registry = new RegistryDouble(role)
    this.#secrets = new SecretsDouble(secrets)
    this.#contracts = new ContractsDouble(role)
    this.#log = new LogDouble(role.consumers ?? {}, this.#contracts.restrictions)
    this.#runner = this.#start()
  }

  /** How often `reconcile` succeeded. */
  get reconciled(): number {
    return this.said.filter(({ type }) => type === 'reconciled').length
  }
  /** Whether `ready` has returned true since the start or the last `leave`, so that a preparing node would serve. */
  get isPrepared(): boolean {
    return this.#isPrepared
  }
  get failures(): readonly string[] {
    return this.said.flatMap(one => (one.type === 'failed' ? [one.message] : []))
  }
  /** Programs that the role has started. No real ones run, and each is ready at once. */
  get processes(): AgentDouble['processes'] {
    return this.#agent.processes
  }
  /** Instances that the role offers, by service. */
  get served(): AgentDouble['served'] {
    return this.#agent.served
  }
  get config(): Readonly<Record<string, unknown>> {
    return this.#config
  }
  /** The members of the cluster, without those that the role has removed. */
  get members(): RoleState['members'] {
    return this.#state.members
  }
  /** All resources, also those that the role wrote. */
  get resources(): RoleState['resources'] {
    return this.#state.resources
  }

  /** The resources of a kind with their types and defaults, also those that the role wrote and does not watch. */
  resourcesOf<Of extends Kind>(kind: Of): ReadonlyArray<ResourceOf<Of>> {
    const rows = this.#registry.all(this.#state.resources).filter(row => row.kind === kind.name)
    return rows.map(row => typedRow(kind, row))
  }

  /** Change the state. Fields that are left out keep their value; resources replace those that the role wrote. */
  apply(change: Partial<Omit<RoleState, 'self'>>): this {
    this.#state = { ...this.#state, ...change }
    this.#index++
    this.#update()
    return this
  }

  /** Grant the role, with a new fence. */
  grant(): this {
    this.#fence = ++this.#index
    this.#isLeaving = false
    this.#log.restart()
    this.#update()
    return this
  }

  /**
   * Append an event, as an author with the needed permission does, or as the cluster does for a node. Consumers get it
   * with the next `deliver`, like the role's own events.
   *
   * @throws {HivemindError} HIVE_EVENT_INVALID if the payload fails the schema of a type from `defineEvent`
   */
  append<Of extends EventType>(type: Of, payload: NewPayloadOf<Of>): LoggedEvent
  append(type: string, payload?: unknown): LoggedEvent
  append(of: EventType | string, payload: unknown = null): LoggedEvent {
    const type = typeof of === 'string' ? of : of.type
    this.#contracts.checkPayload(type, payload)
    return this.#log.append(++this.#index, type, payload, `person:test@${this.#self.name}`)
  }

  /** The payloads of all events of a type that have taken effect, in order. */
  appended<Of extends EventType>({ type }: Of): ReadonlyArray<NewPayloadOf<Of>> {
    return this.#log.payloadsOf(type) as Array<NewPayloadOf<Of>>
  }

  /**
   * Give each consumer the events that it lacks, as one batch. After `grant`, `crash` or `restart`, it continues from
   * its `resume`, or else gets its last batch again.
   *
   * @throws when a payload is invalid, or `resume` or `apply` fails; the next call tries again
   */
  async deliver(): Promise<Delivered> {
    await this.settled()
    return await this.#log.deliver(this.#runner, this.#state.lineage ?? 'test')
  }

  /** Run an action, as a task does. */
  async act(
    action: string,
    input: ActionRequest['input'] = {},
    over: Partial<ActionRequest> = {}
  ): Promise<ActionResult> {
    const act = { task: `T${++this.#index}`, attempt: 1, action, input, ...over }
    return await this.#runner.act(act, new AbortController().signal)
  }

  /**
   * Run an entry of `every` or `schedules` now, by a name such as `schedules.noon`. A harness never starts them by
   * itself.
   *
   * @param due - the times that a schedule gets; by default it is due now
   * @throws what it throws
   */
  async run(name: string, due?: Partial<DueTimes>): Promise<void> {
    await this.#runner.run(name, due)
  }

  /** Until when it would sleep if nothing disturbed it; 0 if it would stay awake. */
  async sleepsUntil(): Promise<number> {
    return (await this.#runner.consentToSleep())?.untilMs ?? 0
  }

  /** The problems that it reports now, worst first; none while it is not held. @throws when one is invalid */
  async problems(): Promise<readonly CheckedProblem[]> {
    return (await this.#runner.problems()) ?? []
  }

  /** Its metrics, as a scrape gets them. @throws when one is invalid */
  async metrics(): Promise<readonly Metric[]> {
    return (await this.#runner.metrics())?.metrics ?? []
  }

  /** Revoke the role. Resolves when its work has ended, and it has cleaned up. */
  async revoke(reason: ReleaseReason = 'moved'): Promise<void> {
    this.#fence = null
    await this.#runner.revoke(reason)
  }

  /**
   * Tear the node down, as `hivemind leave` does. `grant` brings it back.
   *
   * @throws what `release` throws; the next call tries again
   */
  async leave(): Promise<void> {
    this.#isLeaving = true
    this.#isPrepared = false
    const failure = await this.#runner.revoke('removed', this.#fence ?? undefined, true)
    if (failure === null) return
    this.restart() // An agent tries again in a new process.
    throw failure.error
  }

  /**
   * Lose the quorum, or get it back. A role with `degraded: 'stop'` is revoked and granted again, as the agent does.
   */
  async degrade(degraded: boolean): Promise<void> {
    this.#degraded = degraded
    if (degraded && this.#role.manifest.degraded === 'stop') return void (await this.#runner.revoke('degraded'))
    this.#update()
  }

  /** Let the state of the node be so old, as `context.ageMs` tells. Above five seconds, the node is behind. */
  fallBehind(ageMs: number): this {
    this.#age = { ms: ageMs, behind: ageMs > SILENT_MS }
    return this
  }

  /** End it without cleaning up, like a killed process. */
  crash(): void {
    void this.#runner.stop(null)
    this.#runner = this.#start()
  }

  /** Crash it, and start it again with the present state and fence. */
  restart(): this {
    this.crash()
    this.#update()
    return this
  }

  /**
   * Refuse all further writes with an error; null to accept them again.
   *
   * @param isWritten - whether they reach the log nevertheless, as when only the answer is lost
   */
  refuseWith(error: { readonly code: string; readonly message: string } | null, isWritten = false): this {
    this.#writeError = error
    this.#isWritten = isWritten
    return this
  }

  /** Names of all secrets, also those that the role wrote. */
  get secrets(): readonly string[] {
    return this.#secrets.names
  }

  /** Change a secret; null removes it. The role reconciles again. */
  setSecret(name: string, value: string | Uint8Array | null): this {
    this.#secrets.set(name, value)
    this.#runner.again()
    return this
  }

  /**
   * Send it a request, as `hivemind role ask` does for root on its node.
   *
   * @param terms - true for a caller with read access; or such as `{ dryRun: true }`,
   *   `{ asker: { permission: 'operator' } }`, and `{ standby: true }` to ask a process that does not hold the role
   * @throws {HivemindError} as `Runner.ask`
   */
  async ask(name: string, input: unknown = {}, terms: boolean | Partial<AskTerms> = false): Promise<unknown> {
    const given = typeof terms === 'boolean' ? { readsOnly: terms } : terms
    if (given.standby === true) this.#runner.apply(this.#sent.changesTo(structuredClone(this.#state)))
    return await this.#runner.ask(name, input, { readsOnly: false, ...given, signal: new AbortController().signal })
  }

  /** What the role says that a change would take away. */
  async losses(change: ProposedChange): Promise<readonly Impact[]> {
    return (await this.ask(LOSSES_ASK, { changes: [change], named: true })) as readonly Impact[]
  }

  /** What the dry run of a request finds that it would take away, if all its losses are accepted. */
  async lossesOfAsk(name: string, input: unknown = {}): Promise<readonly Impact[]> {
    const found: Array<readonly Impact[]> = []
    const answer = await this.#runner.ask(name, input, {
      readsOnly: false,
      dryRun: true,
      acceptsAll: true,
      signal: new AbortController().signal,
      announced: impacts => found.push(impacts)
    })
    if (isStream(answer)) for await (const _value of answer);
    return readImpacts(found.flat())
  }

  /** Let it receive a broadcast. @throws what its function throws, as `ask` does */
  async receive(topic: string, value: unknown, from: Self = this.#self): Promise<void> {
    await this.ask(receiveAsk(topic), structuredClone({ value, from }))
  }

  /**
   * Resolves when `reconcile` has succeeded for the present view, or the role is not held.
   *
   * @throws the error of `reconcile`, when it has kept failing for ten seconds, or for one if waiting cannot help
   */
  async settled(): Promise<void> {
    await this.#failures.until(this.#runner)
  }

  async stop(): Promise<void> {
    await this.#runner.stop()
  }

  #start(): Runner {
    this.#log.restart()
    this.#sent = new SentRows(this.#role.track === undefined)
    return new Runner(withoutReadiness(this.#role), {
      age: () => this.#age,
      self: this.#self,
      cluster: this.#cluster,
      config: this.#config,
      lease: NO_LEASE,
      emit: event => {
        this.said.push(event)
        this.#isPrepared ||= event.type === 'reconciled' && event.ready
        keepStack(event)
      },
      failed: this.#failures.failed,
      propose: async (fact, fence, cause, { reason } = {}) => {
        await null // As with an agent, nothing is written while the role's code runs.
        return this.#propose({ fence, fact, ...causeAndReason(cause, reason) })
      },
      publish: (topic, facts) => {
        this.published.set(topic, structuredClone(facts))
      },
      observe: seen => {
        this.observed = structuredClone(seen)
      },
      request: async (name, input) => await this.#handlers[name](input),
      retryMs: 1,
      retryMsMax: 20
    })
  }

  readonly #handlers: LocalHandlers = {
    ...this.#agent.handlers,
    resource: query => this.#registry.read(query, this.#state.resources),
    [BATCH_REQUEST]: batch => this.#proposeAll(batch, BATCH_REQUEST),
    [CHECK_REQUEST]: batch => this.#proposeAll(batch, CHECK_REQUEST),
    [REFRESH_REQUEST]: () => this.#refresh(),
    [SILENCE_REQUEST]: input => this.silentMs.get(silenceRequest.parse(input).member) ?? null,
    [PROBLEMS_REQUEST]: () => structuredClone(this.clusterProblems),
    [ADDRESSES_REQUEST]: () => this.members.find(({ id }) => id === this.#self.id)?.addresses ?? [],
    [SECRET_REQUEST]: input => this.#secrets.read(input),
    [SECRET_WRITE_REQUEST]: input => this.#secrets.write(input),
    [EVENTS_REQUEST]: input => eventsIn(this.written, input),
    [SEQUENCE_REQUEST]: input => this.#contracts.lastSequence(input),
    [FOLLOW_UP_REQUEST]: input => this.#contracts.lastFollowUp(input),
    [MEMBERSHIP_REQUEST]: input => this.#changeMembers(input),
    broadcast: input => {
      this.broadcasts.push(structuredClone(input))
    }
  }

  #update(): void {
    if (this.#fence === null || (this.#degraded && this.#role.manifest.degraded === 'stop')) return
    this.#runner.apply(this.#sent.changesTo(structuredClone(this.#state)))
    if (!this.#isLeaving) this.#runner.update({ index: this.#index, fence: this.#fence, degraded: this.#degraded })
  }

  #changeMembers(input: MembershipRequest): MembershipAnswer {
    const { members, answer } = answerMembership(input, this.#state)
    if (members !== this.#state.members) this.apply({ members })
    return answer
  }

  #refresh(): void {
    if (this.#degraded) throw new HivemindError(errorFrom('HIVE_TIMEOUT', 'there is no quorum'))
  }

  #proposeAll(input: BatchInput, request: string): BatchAnswer {
    const fence = this.#fence ?? 0
    return input.facts.map(({ cause = input.cause, reason, once, ...fact }) => {
      try {
        if (request === BATCH_REQUEST) return this.#propose({ fence, fact, ...causeAndReason(cause, reason) }, once)
        this.#registry.copy().write(structuredClone(fact), this.#state.resources)
        return { index: this.#index, term: 0, epoch: 0 }
      } catch (error) {
        if (error instanceof HivemindError) return { code: error.code, message: error.message }
        throw error
      }
    })
  }

  #propose(one: Written, once?: Numbering): LogPosition & { readonly repeated?: true } {
    const { fence, fact } = one
    if (fence !== this.#fence) {
      this.refused.push(one)
      throw new HivemindError(errorOf('HIVE_ROLE_REVOKED', `fence ${fence} is not valid`))
    }
    if (this.#degraded) throw new HivemindError(errorFrom('HIVE_DEGRADED', 'no leader has a quorum'))
    const error = this.#writeError === null ? null : errorFrom(this.#writeError.code, this.#writeError.message)
    if (error !== null && !this.#isWritten) throw new HivemindError(error)
    const resources = this.#registry.write(structuredClone(fact), this.#state.resources)
    if (fact.type === 'event-appended' && !this.#contracts.admit(fact.body.event, fact.body.payload, once))
      return { index: this.#index, term: 1, epoch: 1, repeated: true }
    this.written.push(one)
    const place = { index: ++this.#index, term: 1, epoch: 1 }
    if (fact.type === 'event-appended') {
      const actor = `role:${this.#role.manifest.name}@${this.#self.name}`
      this.#contracts.advance(this.#log.append(place.index, fact.body.event, fact.body.payload ?? null, actor), once)
    }
    if (resources !== this.#state.resources) {
      this.#state = { ...this.#state, resources }
      this.#update()
    }
    if (error !== null) throw new HivemindError(error)
    return place
  }
}

/** A harness has one holder at a time. */
const NO_LEASE = { leftMs: () => Infinity, waitFor: () => Promise.resolve() }

export const harness = (role: Role, options?: HarnessOptions): Harness => new Harness(role, options)
