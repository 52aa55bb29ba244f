/**
 * Finds out whether an update has made a role worse on this node, by comparing its critical problems before and after.
 * A problem that the old version had too stops no update, because the update may be part of the repair.
 */
import type { Problem } from '@hivemind/role'

type Found = Pick<Problem, 'type' | 'object' | 'severity' | 'cause'>
/** Resolves with null if the role does not answer. Never rejects. */
export type AskProblems = () => Promise<readonly Found[] | null>

/** A new process may have a problem while it starts. The monitor waits as long before it shows one. */
export const LASTING_MS = 10_000
const PAUSE_MS = 500

const keyOf = ({ type, object }: Found): string => `${type} ${object}`
const isCritical = ({ severity }: Found): boolean => severity === 'critical'

export class RegressionCheck {
  readonly #ask: AskProblems
  /** The critical problems of the old version: undefined until it has answered, and null if it could not. */
  #before: ReadonlySet<string> | null | undefined
  /** What is worse by the last answer: empty for nothing, and null before the first answer. */
  #worse: string | null = null
  #beganMs: number | undefined
  #nextMs = 0

  /** Asks the old version at once. */
  constructor(ask: AskProblems) {
    this.#ask = ask
    void ask().then(found => {
      this.#before = found && new Set(found.filter(isCritical).map(keyOf))
    })
  }

  get needsOldVersion(): boolean {
    return this.#before === undefined
  }

  /** Call it once the new version is ready. @returns what is worse; empty for nothing, null while unknown */
  problem(nowMs: number): string | null {
    if (this.#before === null || this.#worse === '') return ''
    this.#beganMs ??= nowMs
    if (nowMs - this.#beganMs >= LASTING_MS) return this.#worse ?? 'it no longer tells its problems'
    if (nowMs >= this.#nextMs) void this.#repeat(nowMs)
    return null
  }

  async #repeat(nowMs: number): Promise<void> {
    this.#nextMs = Number.POSITIVE_INFINITY
    const found = await this.#ask()
    this.#nextMs = nowMs + PAUSE_MS
    if (found === null) return
    const added = found.find(one => isCritical(one) && !this.#before?.has(keyOf(one)))
    this.#worse = added === undefined ? '' : `it has a new problem with ${added.object}: ${added.cause}`
  }
}
