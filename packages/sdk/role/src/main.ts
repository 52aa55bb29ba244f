/**
 * The role process: loads the code of one role, runs it, and exchanges messages with the agent over file descriptor 3.
 *
 * It exits when the agent is gone, sends an invalid message, or when the role has an uncaught error.
 */

import { flushCompileCache } from 'node:module'
import { Socket, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ADDRESS_ATTEMPT_MS, type ErrorDetails } from '@hivemind/base'
import type { RequestInput, RequestName, RequestOutput } from './context/requests.ts'
import { receivedTopics } from './definition/asks.ts'
import type { Role } from './definition/definition.ts'
import { disagreementsIn } from './definition/disagreements.ts'
import { varyingDefaultIn } from './definition/varying-defaults.ts'
import { refusalError } from './errors.ts'
import { logEntry } from './failures/log-entry.ts'
import { traced, traceErrors } from './failures/tracing.ts'
import { missingPackages, needsOf, type SystemPackages } from './manifest/node-needs.ts'
import { followAgentClock } from './protocol/agent-clock.ts'
import {
  AGENT_LINE_MAX,
  type FromAgent,
  type FromRole,
  type Origin,
  PROTOCOL,
  readFromAgent
} from './protocol/messages.ts'
import { NdjsonStream } from './protocol/ndjson.ts'
import { ToldAge } from './protocol/state-age.ts'
import { interrupted } from './runner/actions.ts'
import { undeclaredIn } from './runner/ask-checks.ts'
import { AskServer } from './runner/ask-server.ts'
import { Lease } from './runner/lease.ts'
import { loadRole, provideSdk } from './runner/module-loader.ts'
import { Runner } from './runner/runner.ts'
import { chooseSettings, waitUntilUsable } from './runner/settings-check.ts'
import { failedRunsOf } from './runner/timers/failed-runs.ts'
import { lastRunsOf } from './runner/timers/last-runs.ts'
import type { Cluster, LogPosition, RoleFact, Self } from './state/state.ts'
import { useStrippedCode } from './stripped-code.ts'

/** Exit code after an invalid message of the agent. */
const EXIT_PROTOCOL = 76
/** The agent gets at most one sign of a consumer's progress in this time. */
const PROGRESS_MS = 1_000

class RoleMain {
  readonly #lines: NdjsonStream
  readonly #proposals = new Map<
    number,
    { readonly resolve: (place: LogPosition) => void; readonly reject: (error: Error) => void }
  >()
  readonly #requests = new Map<
    number,
    { readonly resolve: (value: unknown) => void; readonly reject: (error: Error) => void }
  >()
  readonly #runningActions = new Map<number, AbortController>()
  readonly #lease = new Lease()
  readonly #age = new ToldAge()
  #self: Self = { id: '', name: '' }
  #cluster: Cluster = { id: '', name: '' }
  #runner: Runner | null = null
  #asks: AskServer | null = null
  #nextId = 1
  /** System packages of the role, until all of them are installed. */
  #awaited: SystemPackages = {}

  constructor(socket: Socket) {
    socket.on('close', () => process.exit(0)) // The agent exited.
    this.#lines = new NdjsonStream({
      stream: socket,
      lineMax: AGENT_LINE_MAX,
      read: value => this.#read(value),
      broken: reason => this.#exit(reason)
    })
  }

  #send(message: FromRole): void {
    this.#lines.write(message)
  }

  #exit(reason: string): void {
    process.stderr.write(`the agent sent an invalid message: ${reason}\n`)
    process.exit(EXIT_PROTOCOL)
  }

  #read(value: unknown): void {
    const message = readFromAgent(value)
    if (message === null) return this.#exit(JSON.stringify(value)?.slice(0, 200) ?? 'nothing')
    switch (message.type) {
      case 'begin':
        this.#age.take(message.age)
        return void this.#start(message)
      case 'rows':
        return this.#runner?.apply(message)
      case 'now':
        return this.#runner?.update(message)
      case 'again':
        return this.#runner?.again()
      case 'clock':
        followAgentClock(message.offsetMs)
        return this.#runner?.followClock()
      case 'lease':
        return this.#lease.renew(message.untilMs)
      case 'revoke':
        return void this.#revoke(message)
      case 'answer':
        return this.#answer(message)
      case 'reply':
        return this.#takeReply(message)
      case 'ask':
        return void this.#asks?.answer(message).then(answered => this.#send(answered))
      case 'act':
        return void this.#act(message)
      case 'consume':
        return void this.#consume(message)
      case 'cease':
        return this.#runningActions.get(message.id)?.abort(new Error('the action was cancelled'))
      case 'ping':
        this.#age.take(message.age)
        return this.#send({
          type: 'pong',
          id: message.id,
          rssBytes: process.memoryUsage.rss(),
          activity: this.#runner?.activity,
          reconcilingMs: this.#runner?.reconcilingMs ?? 0,
          missingPackages: this.#missingPackages()
        })
    }
  }

  #missingPackages(): string[] {
    const missing = missingPackages(this.#awaited)
    if (missing.length === 0) this.#awaited = {}
    return missing
  }

  async #start(begin: FromAgent & { type: 'begin' }): Promise<void> {
    this.#self = begin.self
    this.#cluster = begin.cluster ?? this.#cluster
    if (begin.strippedPath !== undefined) useStrippedCode(begin.strippedPath)
    const role = await loadRole(begin.path)
    if ('code' in role) return this.#unfit(role)
    flushCompileCache() // Node saves compiled code at the exit otherwise, which a killed process does not reach.
    const chosen = await chooseSettings(role, begin)
    if ('refusal' in chosen) return this.#unfit(chosen.refusal)
    const { config, unusable } = chosen
    const needs = begin.proposed === undefined ? undefined : needsOf(role, config)
    if (needs !== undefined && 'code' in needs) return this.#unfit(needs)
    const flaw = begin.proposed === undefined ? undefined : await varyingDefaultIn(role)
    if (begin.saved !== undefined) role.sleep?.restore?.(begin.saved)
    this.#runner = this.#makeRunner(role, config)
    this.#asks = new AskServer(this.#runner)
    const { manifest, limits } = role
    const rssBytes = process.memoryUsage.rss()
    const releaseMs = role.release?.timeoutMs ?? 0
    const receives = receivedTopics(role.asks)
    const reason = unusable === null ? {} : { unusable: { code: unusable.code, message: unusable.message } }
    this.#awaited = role.systemPackages ?? {}
    const hasLease = manifest.holders !== 'every' && manifest.degraded === 'stop'
    const needed = {
      endsChildren: role.endsChildren ?? hasLease,
      releaseMs,
      limits,
      receives,
      needs,
      undeclared: undeclaredIn(role),
      missingPackages: this.#missingPackages(),
      flaw,
      disagreements: begin.proposed && disagreementsIn(role),
      stallMs: role.stallMs,
      importedKinds: role.importedKinds,
      sleep: role.sleep && { ignores: role.sleep.ignores ?? {} }
    }
    this.#send({ type: 'hello', protocol: PROTOCOL, manifest, config, rssBytes, ...needed, ...reason })
    if (unusable !== null) void waitUntilUsable(role, begin, config).then(() => this.#send({ type: 'usable' }))
  }

  #unfit({ code, message }: ErrorDetails): void {
    this.#send({ type: 'unfit', refusal: { code, message } })
  }

  #makeRunner(role: Role, config: unknown): Runner {
    return new Runner(role, {
      self: this.#self,
      cluster: this.#cluster,
      config,
      lease: this.#lease,
      age: () => this.#age.present,
      emit: event => this.#send(event.type === 'log' ? { ...event, ...logEntry(event.message, event.fields) } : event),
      propose: async (...write) => await traced(this.#propose(...write)),
      publish: (topic, facts) => this.#send({ type: 'publish', topic, facts: { ...facts } }),
      observe: seen => this.#send({ type: 'observe', seen: { ...seen } }),
      request: async (...request) => await traced(this.#request(...request)),
      lastRuns: lastRunsOf(role.manifest, process.cwd()),
      failedRuns: failedRunsOf(role.manifest, process.cwd())
    })
  }

  #propose(fact: RoleFact, fence: number, cause: string, origin?: Origin): Promise<LogPosition> {
    const id = this.#nextId++
    return new Promise((resolve, reject) => {
      this.#proposals.set(id, { resolve, reject })
      this.#send({ type: 'propose', id, fence, fact: { type: fact.type, body: { ...fact.body } }, cause, ...origin })
    })
  }

  #answer({ id, place, refusal: error }: FromAgent & { type: 'answer' }): void {
    const proposal = this.#proposals.get(id)
    this.#proposals.delete(id)
    if (place !== null) proposal?.resolve(place)
    else proposal?.reject(refusalError(error ?? { code: '', message: 'no reason was given' }))
  }

  /** The agent is trusted, and its handlers are compiled against the same table, so its answer is not validated. */
  #request<Name extends RequestName>(
    name: Name,
    input: RequestInput<Name>,
    fence: number,
    origin?: Origin
  ): Promise<RequestOutput<Name>> {
    const id = this.#nextId++
    return new Promise((resolve, reject) => {
      this.#requests.set(id, { resolve: value => resolve(value as RequestOutput<Name>), reject })
      this.#send({ type: 'request', id, fence, name, input, ...origin })
    })
  }

  #takeReply({ id, value, refusal }: FromAgent & { type: 'reply' }): void {
    const request = this.#requests.get(id)
    this.#requests.delete(id)
    if (refusal === null) request?.resolve(value)
    else request?.reject(refusalError(refusal))
  }

  async #act({ id, type: _type, ...act }: FromAgent & { type: 'act' }): Promise<void> {
    const cancel = new AbortController()
    this.#runningActions.set(id, cancel)
    const actionResult = (await this.#runner?.act(act, cancel.signal)) ?? interrupted('the role has not started yet')
    const { outcome, result, problem } = actionResult
    this.#runningActions.delete(id)
    this.#send({ type: 'acted', id, outcome, result: result as (FromRole & { type: 'acted' })['result'], problem })
  }

  async #consume({ call }: FromAgent & { type: 'consume' }): Promise<void> {
    const { consumer } = call
    let toldMs = performance.now()
    const progress = (): void => {
      if (performance.now() - toldMs < PROGRESS_MS) return
      toldMs = performance.now()
      this.#send({ type: 'consuming', consumer })
    }
    const outcome = (await this.#runner?.consume(call, progress)) ?? { type: 'interrupted' }
    toldMs = Infinity // A timer that this call has left behind says nothing about the next call.
    this.#send({ type: 'consumed', consumer, outcome })
  }

  async #revoke({ reason, after, isNodeRemoved }: FromAgent & { type: 'revoke' }): Promise<void> {
    const failure = await this.#runner?.revoke(reason, after, isNodeRemoved)
    await nextTurn() // The agent may kill this process at `revoked`, so the outcomes of its last calls go first.
    this.#send({ type: 'revoked', problem: failure?.problem })
  }
}

setDefaultAutoSelectFamilyAttemptTimeout(ADDRESS_ATTEMPT_MS)
provideSdk()
traceErrors()
new RoleMain(new Socket({ fd: 3, readable: true, writable: true }))
