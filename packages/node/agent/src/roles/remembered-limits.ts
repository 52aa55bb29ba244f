/**
 * Memory and priority of a role's process. Its code declares them, and they must be known before it is loaded; so the
 * agent remembers them, and starts the process again when they have changed.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { DEFAULT_LIMITS, type ProcessLimits, processLimits } from '@hivemind/role/protocol'
import { replaceFileSync } from '@hivemind/system'

export class RememberedLimits {
  readonly #path: string
  #limits: ProcessLimits
  /** Whether the process was started again for them. Code that declares others each time is not started for ever. */
  #restarted = false

  constructor (path: string) {
    this.#path = path
    this.#limits = readLimits(path)
  }

  /** For the next process. */
  get present (): ProcessLimits { return this.#limits }

  /** The code declares them. @returns whether the process must be started again */
  declare (limits: ProcessLimits = DEFAULT_LIMITS): boolean {
    const { memoryMiB, nice } = this.#limits
    if (limits.memoryMiB === memoryMiB && limits.nice === nice) this.#restarted = false
    else if (!this.#restarted) {
      this.#limits = limits
      this.#restarted = true
      this.#save()
      return true
    }
    return false
  }

  forget (): void { rmSync(this.#path, { force: true }) }

  #save (): void {
    try {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 })
      replaceFileSync(this.#path, JSON.stringify(this.#limits))
    } catch { /* On a full disk, they are kept until the agent restarts. */ }
  }
}

function readLimits (path: string): ProcessLimits {
  try {
    return processLimits.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch { return DEFAULT_LIMITS }
}
