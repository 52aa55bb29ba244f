/**
 * The task runner starts the attempts that the applied state assigns to this node, lets the role run them, and reports
 * the results to the log.
 *
 * Assignments are read from the applied state after each change, so there is no queue that could be lost. An attempt
 * that an earlier process of this agent started counts as interrupted, unless its result is on disk. If the holder that
 * was chosen for a task with `--any` does not start it within two seconds, another holder does. A failed try is
 * followed by an exponential backoff, which each node measures from the moment at which it sees the failure.
 */

import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { backoffMs, type ErrorDetails, type Index } from '@hivemind/base'
import {
  beginsOnce,
  type Control,
  type EntryBodies,
  fenceOf,
  type LedgerRow,
  type RunnableTask,
  rowKey,
  type Target,
  type Task,
  type TaskTables,
  taskAssignments,
  taskResult
} from '@hivemind/control'
import type { ActionRequest, ActionResult, Origin } from '@hivemind/role/protocol'
import { replaceFileSync, syncFile } from '@hivemind/system'
import { decodeEnvelope } from '@hivemind/wire'
import { draftOf, proposeDraft } from '../calls/drafts.ts'
import type { Logger } from '../os/logging.ts'
import type { NodeServices } from './process/node-services.ts'
import { FAILED_ACTION, taskSubject, type Withhold } from './process/withheld-errors.ts'

/** The part of a role supervisor that runs actions. */
export interface ActionRunner {
  readonly canAct: boolean
  /** Wake a role that sleeps, so that it can act soon, or keep it from falling asleep. */
  wake(): void
  act(action: ActionRequest, cancel: AbortSignal): Promise<ActionResult>
}

type VersionedTables = TaskTables & Pick<Control, 'taskTablesVersion'>

interface TaskRunnerOptions extends Pick<NodeServices, 'self' | 'degraded' | 'request'> {
  /** Directory of saved results. */
  readonly directory: string
  readonly control: () => VersionedTables
  readonly actionRunner: (role: string) => ActionRunner | undefined
  /** Who ordered a task, and why. Never rejects. */
  readonly originOf: (task: Task) => Promise<Origin>
  readonly log: Pick<Logger, 'warn'>
  readonly withhold: Withhold
}

/** Attempts that run on this node at once; more wait. */
const CONCURRENT_MAX = 16
/** A task for any one holder is taken over when the holder whose turn it is has not started it by then. */
const TAKE_OVER_MS = 2_000
/** Three tries span 15 seconds, in which a database can restart. */
const BACKOFF_MS = { first: 5_000, max: 60_000 } as const
const WRITE_MS = 10_000
/** A report that found no leader is retried after this pause. */
const RETRY_MS = 500

/** The assignments of this node in one version of the state. A snapshot brings new tables, with their own versions. */
interface Assigned {
  readonly tables: TaskTables['tasks']
  readonly version: number
  readonly next: readonly RunnableTask[]
  readonly running: readonly LedgerRow[]
}

/** An attempt of this process of the agent. */
interface Attempt {
  readonly task: string
  readonly target: Target
  readonly attempt: number
  /** `reported` attempts are kept until the report is applied here. */
  phase: 'requested' | 'running' | 'reporting' | 'reported'
  readonly cancel: AbortController
}

const keyOf = (task: string, attempt: number): string => `${task}#${attempt}`

/** Whether a time has passed since the first call for this key. */
function hasWaited(starts: Map<string, number>, key: string, waitMs: number): boolean {
  const since = starts.get(key) ?? performance.now()
  starts.set(key, since)
  return performance.now() - since >= waitMs
}

export class TaskRunner {
  readonly #options: TaskRunnerOptions
  readonly #outcomes: Outcomes
  readonly #attempts = new Map<string, Attempt>()
  /** Entries that started the attempts of this process. An attempt that another entry started is not run. */
  readonly #granted = new Map<string, Index>()
  /** When a task whose turn is another holder's was first seen waiting. */
  readonly #waitingSince = new Map<string, number>()
  /** When an attempt that follows a failed try was first seen waiting. */
  readonly #backoffSince = new Map<string, number>()
  #assigned: Assigned | null = null
  #stopped = false

  constructor(options: TaskRunnerOptions) {
    this.#options = options
    this.#outcomes = new Outcomes(options.directory)
  }

  /** Start, cancel and report attempts as the applied state requires. */
  reconcile(): void {
    const control = this.#options.control()
    if (this.#stopped || (control.pending.size === 0 && this.#attempts.size === 0)) return
    this.#dropObsolete(control)
    this.#keepAwake(control)
    const { next, running: begun } = this.#assignedIn(control)
    for (const row of begun) this.#continue(control, row)
    if (this.#options.degraded()) return
    // Thousands of tasks may wait, and this runs after every write.
    const unable = new Set<string>()
    for (const runnable of next) {
      const { role } = runnable.task
      if (this.#attempts.size >= CONCURRENT_MAX) break
      if (unable.has(role) || !this.#isDue(control, runnable)) continue
      if (this.#attempts.has(keyOf(runnable.task.id, runnable.attempt))) continue
      const runner = this.#options.actionRunner(role)
      runner?.wake()
      if (runner?.canAct !== true) unable.add(role)
      else if (this.#isOwnTurn(runnable)) void this.#start(control, runnable)
    }
  }

  #assignedIn(control: VersionedTables): Assigned {
    const { tasks: tables, taskTablesVersion: version } = control
    if (this.#assigned?.tables === tables && this.#assigned.version === version) return this.#assigned
    const { next, running } = taskAssignments(control, this.#options.self.id)
    // A backoff begins now, also if the task must then wait for others.
    for (const runnable of next) if (runnable.attempt > 1) this.#isDue(control, runnable)
    if (this.#waitingSince.size + this.#backoffSince.size > 0) {
      const keys = new Set(next.map(({ task, attempt }) => keyOf(task.id, attempt)))
      for (const starts of [this.#waitingSince, this.#backoffSince])
        for (const key of starts.keys()) if (!keys.has(key)) starts.delete(key)
    }
    this.#assigned = { tables, version, next, running }
    return this.#assigned
  }

  /** Start nothing more. Running attempts end with their role. */
  stop(): void {
    this.#stopped = true
  }

  /** Cancel attempts that the applied state does not list any more, and forget those whose report is applied. */
  #dropObsolete({ ledger, tasks }: TaskTables): void {
    const { id: self } = this.#options.self
    for (const [key, { task, phase, attempt, target, cancel }] of this.#attempts) {
      const row = ledger.get(rowKey(task, target))
      const granted = this.#granted.get(key)
      if (granted !== undefined && (!tasks.has(task) || (row?.index ?? granted) > granted)) {
        // It started and ended before this node applied the start, for example because the task was cancelled.
        this.#granted.delete(key)
        this.#attempts.delete(key)
        continue
      }
      if (phase === 'requested' || phase === 'reporting') continue
      if (row?.state === 'begun' && row.attempt === attempt && row.member === self) continue
      if (phase === 'running') cancel.abort()
      else this.#attempts.delete(key)
    }
  }

  /** A node that lags or is cut off applies a start late. If the role slept by then, the attempt would be lost. */
  #keepAwake({ tasks }: TaskTables): void {
    for (const { task, phase } of this.#attempts.values()) {
      const role = tasks.get(task)?.role
      if (phase === 'requested' && role !== undefined) this.#options.actionRunner(role)?.wake()
    }
  }

  #isDue({ ledger }: TaskTables, { task, target, attempt }: RunnableTask): boolean {
    const tries = ledger.get(rowKey(task.id, target))?.tries ?? 0
    if (tries === 0) return true
    return hasWaited(this.#backoffSince, keyOf(task.id, attempt), backoffMs(tries, BACKOFF_MS.first, BACKOFF_MS.max))
  }

  #isOwnTurn({ task, attempt, turn }: RunnableTask): boolean {
    return turn || hasWaited(this.#waitingSince, keyOf(task.id, attempt), TAKE_OVER_MS)
  }

  /** Write the start to the log. The action runs when the entry is applied here. */
  async #start(control: TaskTables, { task, target, attempt }: RunnableTask): Promise<void> {
    const fence = fenceOf(control, task.role, this.#options.self.id)
    if (fence === null) return
    const key = keyOf(task.id, attempt)
    this.#attempts.set(key, { task: task.id, target, attempt, phase: 'requested', cancel: new AbortController() })
    const body = { task: task.id, target, attempt, member: this.#options.self.id, fence }
    const written = await this.#write('task-begun', { ...body, ...(beginsOnce(control, task) && { once: true }) })
    // The next periodic call tries again. A busy node refuses at once, so a retry from here would block the event loop.
    if (typeof written !== 'number') return void this.#attempts.delete(key)
    this.#granted.set(key, written)
    this.reconcile()
  }

  /** Run an attempt whose start is applied, or report how one of an earlier process ended. */
  #continue(control: TaskTables, row: LedgerRow): void {
    const { task: id, attempt, target } = row
    const key = keyOf(id, attempt)
    const known = this.#attempts.get(key)
    const granted = this.#granted.get(key)
    if (known !== undefined && (known.phase !== 'requested' || granted === undefined)) return
    const task = control.tasks.get(id)
    if (task === undefined) return
    const current: Attempt = known ?? { task: id, target, attempt, phase: 'reporting', cancel: new AbortController() }
    this.#attempts.set(key, current)
    this.#granted.delete(key)
    if (granted !== row.index) return void this.#report(row, current, this.#outcomes.read(id, attempt) ?? AGENT_EXITED)
    current.phase = 'running'
    void this.#run(row, current, task)
  }

  async #run(row: LedgerRow, current: Attempt, task: Task): Promise<void> {
    const origin = await this.#options.originOf(task)
    const action = { task: task.id, attempt: row.attempt, action: task.action, input: task.input, ...origin }
    const runner = this.#options.actionRunner(task.role)
    const { signal } = current.cancel
    const ending = signal.aborted
      ? CANCELLED
      : runner?.canAct === true
        ? storable(await runner.act(action, signal))
        : ROLE_STOPPED
    const result = ending.outcome === 'failed' ? this.#withoutError(task, row, ending) : ending
    if (this.#stopped && result.outcome === 'interrupted') return // The next process of the agent reports it.
    current.phase = 'reporting'
    if (result.outcome !== 'interrupted') this.#save(action, result)
    await this.#report(row, current, result)
  }

  #withoutError({ id, role }: Task, { attempt }: LedgerRow, result: ActionResult): ActionResult {
    return { ...result, problem: this.#options.withhold(role, taskSubject(id, attempt), result.problem, FAILED_ACTION) }
  }

  #save({ task, attempt }: ActionRequest, result: ActionResult): void {
    try {
      this.#outcomes.write(task, attempt, result)
    } catch (error) {
      this.#options.log.warn({ task, attempt, error: String(error) }, 'cannot save the result of a task')
    }
  }

  /** Retry until the log has the result, or refuses it for good. */
  async #report({ task, target, attempt }: LedgerRow, current: Attempt, actionResult: ActionResult): Promise<void> {
    const { outcome, result, problem } = actionResult
    const body = { task, target, attempt, member: this.#options.self.id, outcome, result, problem }
    for (;;) {
      const written = await this.#write('task-reported', body)
      if (typeof written === 'number') break
      if (written.changed === 'no' && written.retry === 'no' && written.code !== 'HIVE_LOW_SPACE') break
      if (this.#stopped) return
      await new Promise(resolve => setTimeout(resolve, RETRY_MS).unref())
    }
    this.#outcomes.forget(task, attempt)
    current.phase = 'reported'
    this.reconcile()
  }

  /** @returns the index where it was applied, or the error */
  async #write<Type extends 'task-begun' | 'task-reported'>(
    type: Type,
    body: EntryBodies[Type]
  ): Promise<Index | ErrorDetails> {
    const { self, request } = this.#options
    const draft = draftOf(type, body, { actor: `node:${self.name}`, reason: '' })
    const result = await proposeDraft(request, draft, WRITE_MS)
    return result.type === 'applied' ? result.index : result.error
  }
}

/** The leader would refuse such a report for good, and the task would never end. */
const storable = (ended: ActionResult): ActionResult =>
  taskResult.holds(ended.result)
    ? ended
    : { outcome: 'failed', result: null, problem: `it succeeded, but its result is not ${taskResult.expected}` }

const AGENT_EXITED: ActionResult = { outcome: 'interrupted', result: null, problem: 'the agent ended while it ran' }
const CANCELLED: ActionResult = { outcome: 'interrupted', result: null, problem: 'it was cancelled before it ran' }
const ROLE_STOPPED: ActionResult = { outcome: 'interrupted', result: null, problem: 'the role stopped before it ran' }

/** Who ordered a task, and why: for a tick, who added its cron job. The reason is unknown once the log is cut. */
export async function originOfTask(
  { storage: { wal } }: NodeServices,
  { jobs }: Pick<Control, 'jobs'>,
  task: Task
): Promise<Origin> {
  const isTick = /^leader(@|$)/.test(task.actor) && task.cause.startsWith('cron ')
  const { actor: author, addedIndex } = (isTick ? jobs.get(task.cause.slice('cron '.length)) : undefined) ?? task
  const reasonAt = async (index: Index): Promise<string | undefined> => {
    const [entry] = index < wal.first() ? [] : await wal.read(index, index, 1)
    return entry === undefined ? undefined : decodeEnvelope(entry.payload)?.reason
  }
  return { author: author || undefined, reason: await reasonAt(addedIndex).catch(() => undefined) }
}

/**
 * Keeps the result of each attempt in a file until the log has it, so that an agent that is killed in between can still
 * report it. An unreadable file counts as missing.
 */
export class Outcomes {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  #path(task: string, attempt: number): string {
    return join(this.#directory, `${task}.${attempt}.json`)
  }

  write(task: string, attempt: number, outcome: ActionResult): void {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    const path = this.#path(task, attempt)
    replaceFileSync(path, JSON.stringify(outcome), { durable: false })
    // On a slow disk, a flush on this thread would depose a leader. The file may be gone before the flush begins.
    Promise.all([path, this.#directory].map(syncFile)).catch(() => {})
  }

  /** The result of an attempt; null when it is unknown. */
  read(task: string, attempt: number): ActionResult | null {
    try {
      const text = readFileSync(this.#path(task, attempt), 'utf8')
      const { outcome, result, problem } = JSON.parse(text) as Partial<ActionResult>
      if (outcome !== 'done' && outcome !== 'failed' && outcome !== 'interrupted') return null
      return { outcome, result: result ?? null, problem: typeof problem === 'string' ? problem : '' }
    } catch {
      return null
    }
  }

  /** Delete a result that the log has, or does not want. */
  forget(task: string, attempt: number): void {
    rmSync(this.#path(task, attempt), { force: true })
  }
}
