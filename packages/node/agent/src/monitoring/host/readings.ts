/**
 * Runs named checks side by side, and keeps what each has found. A check that throws or hangs holds up no other, and
 * its result is unknown, which is not the same as finding nothing.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Logger } from '../../os/logging.ts'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'

export type Reading<Found = readonly Finding[]> = { readonly found: Found } | { readonly unknown: string }

/** Each name completes "the check of ...". */
export type Checks = Readonly<Record<string, () => readonly Finding[] | Promise<readonly Finding[]>>>

const HANGS_MS = 60_000

/** Whether the system lacks a file, or keeps it from the agent. There is then nothing to check. */
export const isWithheld = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')

/** All that was found, and one finding for all that is unknown. */
export function findingsOf(node: string, readings: readonly Reading[]): readonly Finding[] {
  const found = readings.flatMap(one => ('found' in one ? one.found : []))
  const why = readings.flatMap(one => ('unknown' in one ? [one.unknown] : [])).join('; ')
  return why === '' ? found : [...found, finding('problems-unknown', `node/${node}`, { node, why })]
}

export class Readings {
  readonly #checks: Checks
  readonly #log: Pick<Logger, 'warn'>
  readonly #found = new Map<string, readonly Finding[]>()
  readonly #failures = new Map<string, string>()
  /** When each check began that is still running. */
  readonly #running = new Map<string, number>()

  constructor(checks: Checks, log: Pick<Logger, 'warn'>) {
    this.#checks = checks
    this.#log = log
  }

  /**
   * Begin the checks, and wait for them for at most `waitMs`. One that still runs is not begun again, because each
   * hanging read occupies one of Node's few threads. Never rejects.
   */
  async refresh(waitMs = 0): Promise<void> {
    const begun = Object.entries(this.#checks)
      .filter(([name]) => !this.#running.has(name))
      .map(([name, check]) => this.#run(name, check))
    const ended = new AbortController()
    await Promise.race([Promise.all(begun), delay(waitMs, null, { signal: ended.signal })])
    ended.abort()
  }

  /** A check without a result also keeps its last findings, because nothing shows that they are solved. */
  latest(nowMs = performance.now()): readonly Reading[] {
    return Object.keys(this.#checks).flatMap(name => {
      const hangs = nowMs - (this.#running.get(name) ?? nowMs) >= HANGS_MS
      const fault = hangs ? 'has not finished after a minute' : this.#failures.get(name)
      const last = { found: this.#found.get(name) ?? [] }
      return fault === undefined ? [last] : [last, { unknown: `the check of ${name} ${fault}` }]
    })
  }

  async #run(name: string, check: Checks[string]): Promise<void> {
    this.#running.set(name, performance.now())
    try {
      this.#found.set(name, await check())
      this.#failures.delete(name)
    } catch (error) {
      this.#failures.set(name, `fails (${error instanceof Error ? error.message : String(error)})`)
      this.#log.warn({ check: name, error: String(error) }, 'a check of this node fails; trying again later')
    }
    this.#running.delete(name)
  }
}
