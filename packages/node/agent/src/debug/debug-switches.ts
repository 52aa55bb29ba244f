/**
 * The log level and the Raft trace of a running agent. A change is in memory only, so it needs no quorum, and it ends
 * with its time or with the agent.
 */
import { join } from 'node:path'
import type { DebugChange, DebugSettings } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { TraceRow } from '@hivemind/raft'
import type { NodeProblem } from '../monitoring/finding.ts'
import { finding } from '../monitoring/problem-types/index.ts'
import type { Logger } from '../os/logging.ts'
import { TraceFile } from '../runtime/trace-file.ts'

/** How long a change lasts. The times are by the wall clock, because they are shown to people. */
interface Period {
  readonly since: number
  readonly until: number | null
  readonly timer?: NodeJS.Timeout
}

/** Callers do not choose the file, since the agent may run as root. */
const TRACE_FILE = 'trace.ndjson'
/** A trace that is switched on leaves this much of the disk to the log. */
const FREE_BYTES_MIN = 256 * 1024 * 1024

export class DebugSwitches {
  readonly #log: Logger
  readonly #configured: string
  readonly #path: string
  #level: Period | null = null
  #trace: { readonly file: TraceFile; readonly period: Period } | null = null
  #traceProblem = ''
  /** Tells the kernel whether to trace. */
  onTracing: (on: boolean) => void = () => {}

  /**
   * @param tracePath - the file of `agent run --trace`; null without it
   * @throws {HivemindError} HIVE_AGENT_TRACE
   */
  constructor(log: Logger, dataDirectory: string, tracePath: string | null) {
    this.#log = log
    this.#configured = log.level
    this.#path = tracePath ?? join(dataDirectory, TRACE_FILE)
    if (tracePath !== null) this.#trace = { file: this.#open(0), period: { since: Date.now(), until: null } }
  }

  write(rows: readonly TraceRow[]): void {
    this.#trace?.file.write(rows)
  }

  /** @throws {HivemindError} HIVE_AGENT_TRACE; nothing was changed */
  change({ logLevel, trace, forMs }: DebugChange): void {
    if (trace === true) this.#startTrace(forMs)
    if (trace === false) this.#stopTrace()
    if (logLevel !== undefined) this.#setLevel(logLevel === 'reset' ? this.#configured : logLevel, forMs)
  }

  settings(node: string, inRaft: boolean): DebugSettings {
    const on = this.#trace !== null
    const until = untilOf(this.#trace?.period)
    return {
      node,
      log: { level: this.#log.level, configured: this.#configured, until: untilOf(this.#level) },
      trace: { on, file: this.#path, until, inRaft, problem: this.#traceProblem }
    }
  }

  /** Report an active trace or a changed log level as a problem, so that nobody forgets to switch it off. */
  notices(node: string): readonly NodeProblem[] {
    const { level } = this.#log
    const notice = (type: 'log-level-changed' | 'trace-on', period: Period | null | undefined): NodeProblem[] =>
      period ? [{ ...finding(type, `node/${node}`, { node, level, until: untilOf(period) }), since: period.since }] : []
    return [...notice('log-level-changed', this.#level), ...notice('trace-on', this.#trace?.period)]
  }

  close(): void {
    clearTimeout(this.#level?.timer)
    this.#closeTrace()
  }

  #setLevel(level: string, forMs: number): void {
    clearTimeout(this.#level?.timer)
    this.#level = level === this.#configured ? null : periodOf(forMs, () => this.#setLevel(this.#configured, 0))
    if (level === this.#log.level) return
    const before = this.#log.level
    this.#log.level = 'warn' // Log the change at any level, since it explains why lines appear or stop.
    this.#log.warn({ before, now: level }, 'the log level has changed')
    this.#log.level = level
  }

  #startTrace(forMs: number): void {
    const running = this.#trace
    const file = running?.file ?? this.#openOnRequest()
    clearTimeout(running?.period.timer)
    this.#trace = { file, period: periodOf(forMs, () => this.#stopTrace()) }
    if (running !== null) return
    this.#traceProblem = ''
    this.#log.warn({ path: this.#path }, 'the trace begins')
    this.onTracing(true)
  }

  #stopTrace(): void {
    if (this.#trace === null) return
    this.onTracing(false)
    this.#closeTrace()
    this.#log.warn({ path: this.#path }, 'the trace ends')
  }

  #closeTrace(): void {
    const trace = this.#trace
    this.#trace = null
    clearTimeout(trace?.period.timer)
    trace?.file.close()
  }

  #openOnRequest(): TraceFile {
    try {
      return this.#open(FREE_BYTES_MIN)
    } catch (cause) {
      if (!(cause instanceof HivemindError)) throw cause
      const hint = "Free some space on that node, or correct the file's permissions."
      throw new HivemindError({ ...cause.details, hint }, { cause })
    }
  }

  #open(freeBytesMin: number): TraceFile {
    const onFailure = (error: unknown): void => {
      this.#traceProblem = error instanceof Error ? error.message : String(error)
      this.#log.warn({ path: this.#path, error: String(error) }, 'the trace file cannot be written; tracing stops')
      this.#stopTrace()
    }
    return new TraceFile({ path: this.#path, freeBytesMin, onFailure })
  }
}

function periodOf(forMs: number, end: () => void): Period {
  const since = Date.now()
  return forMs === 0 ? { since, until: null } : { since, until: since + forMs, timer: setTimeout(end, forMs).unref() }
}

const untilOf = (period: Period | null | undefined): string | null =>
  period?.until ? new Date(period.until).toISOString() : null
