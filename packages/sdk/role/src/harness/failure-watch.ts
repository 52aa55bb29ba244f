/** Makes the failures of a role fail its test soon, and with their stacks. */
import { chainOf, codeOf, errorReport } from '../failures/error-report.ts'
import { logEntry } from '../failures/log-entry.ts'
import type { RunnerEvent } from '../runner/host.ts'
import type { Runner } from '../runner/runner.ts'
import { isProgrammingError, messageOf } from '../source-location.ts'

/** A test may let `reconcile` fail for a moment, to see that it is retried, or start a server that takes a while. */
const PATIENCE = { tries: 5, incurableMs: 1_000, ms: 10_000 } as const
const REPORTS_MAX = 5

/** The last errors that reach no test as an exception, such as those of actions and of `select`. */
const reports = new Set<string>()

function printIfFailed(exitCode: number): void {
  if (exitCode !== 0) for (const report of reports) process.stderr.write(`an error of the role: ${report}\n`)
}

function keep(report: string): void {
  if (!process.listeners('exit').includes(printIfFailed)) process.on('exit', printIfFailed)
  reports.add(report)
  for (const oldest of [...reports].slice(0, -REPORTS_MAX)) reports.delete(oldest)
}

/** Keep the stack of an event, to print it if the tests of this process fail. */
export function keepStack(event: RunnerEvent): void {
  if (event.type === 'log') {
    const { message, stack = event.stack } = logEntry(event.message, event.fields)
    if (stack !== undefined) keep(`${message}\n${stack}`)
  } else if ('stack' in event && event.stack !== undefined) keep(event.stack)
}

/** Whether waiting cannot help: the error is a mistake in the code, or repeats the last one and has no code. */
function isIncurable(error: unknown, last: unknown): boolean {
  const codes = chainOf(error)
    .map(codeOf)
    .filter(code => code !== undefined)
  // Node gives codes such as ERR_INVALID_ARG_TYPE to mistakes, and `fetch` wraps a network error in a TypeError.
  if (isProgrammingError(error)) return codes.every(code => String(code).startsWith('ERR_INVALID_'))
  return codes.length === 0 && messageOf(error) === messageOf(last)
}

const keepUnhandled = (error: unknown): void => keep(`nothing handled this:\n${errorReport(error)}`)

/**
 * Of an unhandled error, `node:test` may tell only the message. Where no test runner listens, a listener of ours would
 * keep the error from ending the process.
 */
function watchUnhandled(): void {
  const listeners = process.listeners('unhandledRejection')
  if (listeners.length === 0 || listeners.includes(keepUnhandled)) return
  process.on('unhandledRejection', keepUnhandled).on('uncaughtExceptionMonitor', keepUnhandled)
}

export class FailureWatch {
  /** One for each call of `until`. */
  readonly #listeners = new Set<(error: unknown, tries: number) => void>()

  constructor() {
    watchUnhandled()
  }

  /** `select` or `reconcile` has thrown. @param tries - how often in a row */
  readonly failed = (error: unknown, tries: number): void => {
    for (const listener of this.#listeners) listener(error, tries)
  }

  /**
   * Wait until the role has settled.
   *
   * @throws what the role keeps throwing
   */
  async until(runner: Pick<Runner, 'settled'>): Promise<void> {
    const giveUp = new AbortController()
    /** Since when it fails, and since when waiting has seemed useless. */
    let streak: { readonly error: unknown; readonly sinceMs: number; readonly incurableSinceMs: number } | null = null
    const listener = (error: unknown, tries: number): void => {
      const nowMs = performance.now()
      if (streak === null || tries === 1) streak = { error, sinceMs: nowMs, incurableSinceMs: nowMs }
      const incurableSinceMs = isIncurable(error, streak.error) ? streak.incurableSinceMs : nowMs
      streak = { ...streak, error, incurableSinceMs }
      const isLate = nowMs - streak.sinceMs >= PATIENCE.ms || nowMs - incurableSinceMs >= PATIENCE.incurableMs
      if (tries >= PATIENCE.tries && isLate)
        giveUp.abort(error instanceof Error ? error : new Error(`the role threw ${errorReport(error)}`))
    }
    this.#listeners.add(listener)
    await runner.settled(giveUp.signal).finally(() => this.#listeners.delete(listener))
    if (!giveUp.signal.aborted) return
    reports.delete(errorReport(giveUp.signal.reason))
    throw giveUp.signal.reason
  }
}
