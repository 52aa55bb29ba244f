/** Makes the failures of a role fail its test soon, and with their stacks. */
import { errorReport } from '../failures/error-report.ts'
import type { RunnerEvent } from '../runner/host.ts'
import type { Runner } from '../runner/runner.ts'

/** A test may let `reconcile` fail for a moment, to see that it is retried. */
const PATIENCE = { tries: 5, ms: 1_000 } as const
const REPORTS_MAX = 5

/** The last errors that reach no test as an exception, such as those of actions and of `select`. */
const reports = new Set<string>()

function printIfFailed (exitCode: number): void {
  if (exitCode !== 0) for (const report of reports) process.stderr.write(`an error of the role: ${report}\n`)
}

function keep (report: string): void {
  if (!process.listeners('exit').includes(printIfFailed)) process.on('exit', printIfFailed)
  reports.add(report)
  for (const oldest of [...reports].slice(0, -REPORTS_MAX)) reports.delete(oldest)
}

/** Keep the stack of an event, to print it if the tests of this process fail. */
export function keepStack (event: RunnerEvent): void {
  if (!('stack' in event) || event.stack === undefined) return
  keep(event.type === 'log' ? `${event.message}\n${event.stack}` : event.stack)
}

const keepUnhandled = (error: unknown): void => keep(`nothing handled this:\n${errorReport(error)}`)

/**
 * Of an unhandled error, `node:test` may tell only the message. Where no test runner listens, a listener of ours would
 * keep the error from ending the process.
 */
function watchUnhandled (): void {
  const listeners = process.listeners('unhandledRejection')
  if (listeners.length === 0 || listeners.includes(keepUnhandled)) return
  process.on('unhandledRejection', keepUnhandled).on('uncaughtExceptionMonitor', keepUnhandled)
}

export class FailureWatch {
  /** One for each call of `until`. */
  readonly #listeners = new Set<(error: unknown, tries: number) => void>()

  constructor () { watchUnhandled() }

  /** `select` or `reconcile` has thrown. @param tries - how often in a row */
  readonly failed = (error: unknown, tries: number): void => {
    for (const listener of this.#listeners) listener(error, tries)
  }

  /**
   * Wait until the role has settled.
   *
   * @throws what the role keeps throwing
   */
  async until (runner: Pick<Runner, 'settled'>): Promise<void> {
    const giveUp = new AbortController()
    let sinceMs: number | null = null
    const listener = (error: unknown, tries: number): void => {
      if (sinceMs === null || tries === 1) sinceMs = performance.now()
      if (tries >= PATIENCE.tries && performance.now() - sinceMs >= PATIENCE.ms)
        giveUp.abort(error instanceof Error ? error : new Error(`the role threw ${errorReport(error)}`))
    }
    this.#listeners.add(listener)
    await runner.settled(giveUp.signal).finally(() => this.#listeners.delete(listener))
    if (!giveUp.signal.aborted) return
    reports.delete(errorReport(giveUp.signal.reason))
    throw giveUp.signal.reason
  }
}
