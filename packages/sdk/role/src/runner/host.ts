/**
 * The host of a runner is its link to the agent; main.ts and the test harness each implement one. For an ask the host
 * is wrapped: writes carry the caller's name and reason, a dry run only checks them, and a standby process refuses
 * them.
 */

import { HivemindError, type Impact } from '@hivemind/base'
import {
  intercept,
  type LocalHandlers,
  type ReplacedInDryRun,
  requestNamed,
  type SendRequest
} from '../context/requests.ts'
import type { ResourceQuery } from '../context/resources.ts'
import { BATCH_REQUEST, type BatchAnswer, type BatchInput, CHECK_REQUEST } from '../context/writes.ts'
import type { Ask } from '../definition/asks.ts'
import type { ProposedChange } from '../definition/losses.ts'
import { errorFrom, roleError } from '../errors.ts'
import type { Trace } from '../failures/error-report.ts'
import type { LogEvent } from '../failures/log-entry.ts'
import type { WithDefaults } from '../kinds/defaults.ts'
import type { ScheduleTerms, StateAge } from '../protocol/messages.ts'
import { type AskTerms, AUDITED_MAX, type Origin } from '../protocol/messages.ts'
import type { Cluster, LogPosition, ResourceRow, RoleFact, Self } from '../state/state.ts'
import type { Lease } from './lease.ts'
import type { FailedRuns } from './timers/failed-runs.ts'
import type { LastRuns } from './timers/last-runs.ts'

export type RunnerEvent =
  | { readonly type: 'reconciled'; readonly index: number; readonly ready: boolean }
  | (Trace & { readonly type: 'failed'; readonly message: string; readonly tries: number })
  | (Trace & { readonly type: 'health'; readonly problem: string | null })
  /** An interval or a schedule has failed, or has succeeded after a failure. */
  | (Trace & { readonly type: 'ran'; readonly name: string; readonly problem: string | null })
  /** An ask that changes something begins. */
  | (Origin & { readonly type: 'asked'; readonly ask: string; readonly about: string })
  | { readonly type: 'report'; readonly text: string }
  /** The teardown of a preparing role begins, which may take longer than any other `release`. */
  | { readonly type: 'tearing-down' }
  | LogEvent

type RequestTerms = [fence: number, origin?: Origin]

export interface RunnerHost {
  readonly self: Self
  readonly cluster: Cluster
  readonly config: unknown
  readonly lease: Pick<Lease, 'leftMs' | 'waitFor'>
  /** Without it, the state is always current. */
  readonly age?: () => StateAge
  /** Write to the log. @returns when `apply` and `update` were called with what was written */
  readonly propose: (fact: RoleFact, fence: number, cause: string, origin?: Origin) => Promise<LogPosition>
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  readonly observe: (seen: Readonly<Record<string, unknown>>) => void
  /** Send a request to the agent. @throws {HivemindError} the error that it answers with */
  readonly request: SendRequest<RequestTerms>
  readonly emit: (event: RunnerEvent) => void
  /** Gets the error itself when `select` or `reconcile` has thrown, and how often in a row they have. */
  readonly failed?: (error: unknown, tries: number) => void
  /** Absent in the test harness, where intervals and schedules run only on request. */
  readonly lastRuns?: LastRuns
  readonly failedRuns?: FailedRuns
  /** Backoff: the first retry comes after this time, each further one after twice as long, up to `retryMsMax`. */
  readonly retryMs?: number
  readonly retryMsMax?: number
}

/** Which state is complete, and the fence of the role. */
export interface RunnerInput {
  readonly index: number
  readonly fence: number
  readonly degraded: boolean
  /** Absent where schedules run only on request. */
  readonly schedules?: ScheduleTerms | undefined
}

/** Who sends a request to the role. */
export interface AskCaller extends AskTerms {
  /** Aborted when the caller does not wait any more. */
  readonly signal: AbortSignal
  /** Gets the position of each write that the ask makes. */
  readonly wrote?: (position: LogPosition) => void
  /** Set by the harness, to find all losses of a dry run. */
  readonly acceptsAll?: true
  /** Gets what a dry run has found that the ask takes away. */
  readonly announced?: (impacts: readonly Impact[]) => void
}

type ResourceChange = ProposedChange & { readonly type: 'resource' }
type Tried = (change: ResourceChange) => void

/** @param tried - gets each change of a resource that a dry run would make */
export const hostForAsk = (host: RunnerHost, caller: AskCaller, tried?: Tried): RunnerHost =>
  caller.standby === true
    ? standbyHost(host)
    : caller.dryRun === true
      ? dryRunHost(host, tried)
      : attributingHost(host, caller)

/** Wrap the host so that a resource which the role asks for has its defaults. */
export const defaultingHost = (host: RunnerHost, withDefaults: WithDefaults): RunnerHost => ({
  ...host,
  request: intercept(host.request, {
    async resource(...request) {
      const row = await host.request('resource', ...request)
      return row === null ? null : withDefaults(row)
    }
  })
})

/** Wrap the host so that every write carries the caller's name and reason. */
export function attributingHost(
  host: RunnerHost,
  { author, reason, wrote }: Origin & Pick<AskCaller, 'wrote'>
): RunnerHost {
  const request: RunnerHost['request'] = (name, input, fence) => host.request(name, input, fence, { author, reason })
  return {
    ...host,
    async propose(fact, fence, cause, own) {
      const position = await host.propose(fact, fence, cause, { author, reason: reason || own?.reason })
      wrote?.(position)
      return position
    },
    request: intercept(request, {
      async [BATCH_REQUEST](batch, fence) {
        const answer = await request(BATCH_REQUEST, batch, fence)
        const last = answer.findLast(result => 'index' in result)
        if (last !== undefined) wrote?.(last)
        return answer
      }
    })
  }
}

/** Tell the agent, for its audit log, that an ask begins. Nothing of the input is told unless the ask says what. */
export function auditAsk(
  { emit }: RunnerHost,
  name: string,
  { reads, audit }: Ask,
  input: never,
  { author, reason, dryRun }: AskCaller,
  context: { readonly view: unknown }
): void {
  if (reads || audit === false || author === undefined || dryRun === true) return
  const about = String(audit?.(input, context as never) ?? '').slice(0, AUDITED_MAX)
  emit({ type: 'asked', ask: name, about, author, reason })
}

/** A dry run reads the resources that it has written. The log has none of them, so only the first write is checked. */
function dryRunHost(host: RunnerHost, tried: Tried | undefined): RunnerHost {
  /** By id; null for one that is removed. */
  const pretended = new Map<string, ResourceRow | null>()
  async function read(query: ResourceQuery, fence: number): Promise<ResourceRow | null> {
    const own = [...pretended.values()].find(row => row?.kind === query.kind && row?.name === query.name)
    const found = own ?? (await host.request('resource', query, fence))
    const id = query.id ?? found?.id ?? ''
    return pretended.has(id) ? (pretended.get(id) ?? null) : found
  }
  async function check(fact: RoleFact, fence: number, cause: string): Promise<LogPosition> {
    if ('id' in fact.body && pretended.has(fact.body.id)) return { index: 0, term: 0, epoch: 0 }
    const [result] = await host.request(CHECK_REQUEST, { facts: [fact], cause }, fence)
    if (result !== undefined && 'index' in result) return result
    throw new HivemindError(errorFrom(result?.code ?? '', result?.message ?? 'the agent did not answer'))
  }
  async function changeBy({ type, body }: RoleFact, fence: number): Promise<ResourceChange | null> {
    if (type === 'resource-created') return { type: 'resource', before: null, after: { ...body, version: 1 } }
    if (type !== 'resource-changed' && type !== 'resource-removed') return null
    const before = await read({ id: body.id }, fence)
    if (type === 'resource-removed') return { type: 'resource', before, after: null }
    const { from, ...fields } = body
    return { type: 'resource', before, after: { ...fields, kind: before?.kind ?? '', version: from + 1 } }
  }
  async function checkAll(batch: BatchInput, fence: number): Promise<BatchAnswer> {
    const results = await host.request(CHECK_REQUEST, batch, fence)
    if (tried === undefined) return results
    for (const fact of batch.facts.filter((_fact, at) => 'index' in (results[at] ?? {}))) {
      const change = await changeBy(fact, fence)
      if (change !== null) tried(change)
    }
    return results
  }
  const replaced: Pick<LocalHandlers<RequestTerms>, ReplacedInDryRun> = {
    resource: read,
    [BATCH_REQUEST]: checkAll,
    'secret-write'() {},
    broadcast() {}
  }
  const sendIfHarmless: RunnerHost['request'] = async (name, input, fence) => {
    if (requestNamed(name).dryRun === 'sent') return await host.request(name, input, fence)
    throw roleError('HIVE_ROLE_ASK', `the request "${name}" to the agent cannot be part of a dry run`)
  }
  return {
    ...host,
    publish() {},
    observe() {},
    async propose(fact, fence, cause) {
      const position = await check(fact, fence, cause)
      const change = await changeBy(fact, fence)
      if (change === null || !('id' in fact.body)) return position
      pretended.set(fact.body.id, change.after)
      tried?.(change)
      return position
    },
    request: intercept(sendIfHarmless, replaced)
  }
}

function standbyHost(host: RunnerHost): RunnerHost {
  const refuse = (): never => {
    throw roleError('HIVE_ROLE_ELSEWHERE', 'this node does not hold the role')
  }
  return {
    ...host,
    publish: refuse,
    observe: refuse,
    propose: refuse,
    request: async (name, input, fence) =>
      requestNamed(name).standby ? await host.request(name, input, fence) : refuse()
  }
}
