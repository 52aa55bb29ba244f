/**
 * What a node saves to start a role's next process. The last good settings are those with which the role was last
 * ready; it keeps them while it cannot use new ones.
 *
 * The limits of memory and priority are declared by the role's code, but must be known before that code is loaded. So
 * the agent remembers them, and restarts the process when they have changed.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { backoffMs, canonical } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import {
  DEFAULT_LIMITS,
  type FromAgent,
  type FromRole,
  type ProcessLimits,
  processLimits
} from '@hivemind/role/protocol'
import { removeFile, replaceFile, replaceFileSync } from '@hivemind/system'

type Settings = Pick<Role, 'revision' | 'config'>
type Begin = FromAgent & { readonly type: 'begin' }

/** Unusable settings are checked again after this time; if a restart does not help then, after twice as long. */
const CHECK_AGAIN_MS = 10_000
const CHECK_AGAIN_MS_MAX = 600_000

export class LastGoodSettings {
  readonly #path: string
  #good: Settings | null
  #used: Settings['config'] = {}
  #problem = ''
  /** How often in a row the process has fallen back to the last good settings. */
  #refusals = 0

  constructor(path: string) {
    this.#path = path
    this.#good = readSettings(path)
  }

  /** Why the role uses its last good settings instead of the new ones; empty when it does not. */
  get problem(): string {
    return this.#problem
  }

  /** Settings of the present process, or the last one. */
  get used(): Settings['config'] {
    return this.#used
  }

  /** The settings with which the role was last ready on this node; null if it never was. */
  get good(): Settings['config'] | null {
    return this.#good?.config ?? null
  }

  /** Settings for a new process of the role. After it was disabled its revisions start again, and old ones are void. */
  begin({ revision, config }: Settings): Pick<Begin, 'config' | 'lastGood'> {
    this.#problem = ''
    this.#used = config
    const good = this.#good
    if (good === null || good.revision >= revision || canonical(good.config) === canonical(config))
      return { config: { ...config } }
    const checkAgainMs = backoffMs(this.#refusals + 1, CHECK_AGAIN_MS, CHECK_AGAIN_MS_MAX)
    return { config: { ...config }, lastGood: { config: { ...good.config }, checkAgainMs } }
  }

  /** The process uses the last good settings. @returns the problem, for the log */
  refuse({ code, message }: NonNullable<(FromRole & { readonly type: 'hello' })['unusable']>): string {
    this.#refusals++
    this.#used = this.#good?.config ?? {}
    this.#problem = `${code}: the new settings cannot be used, so the previous settings stay in effect: ${message}`
    return this.#problem
  }

  /** The role is ready. Never rejects. */
  async record({ revision, config }: Settings): Promise<void> {
    if (this.#problem !== '') return
    this.#refusals = 0
    if (this.#good?.revision === revision) return
    this.#good = { revision, config }
    try {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 })
      await replaceFile(this.#path, JSON.stringify(this.#good))
    } catch {
      /* On a full disk, they are kept until the agent restarts. */
    }
  }

  forget(): void {
    this.#good = null
    removeFile(this.#path)
  }
}

function readSettings(path: string): Settings | null {
  try {
    const { revision, config } = JSON.parse(readFileSync(path, 'utf8')) as Settings
    return Number.isSafeInteger(revision) && typeof config === 'object' && config !== null ? { revision, config } : null
  } catch {
    return null
  }
}

export class RememberedLimits {
  readonly #path: string
  #limits: ProcessLimits
  /**
   * Whether the process was already restarted for new limits. This prevents a restart loop if the code declares other
   * limits each time.
   */
  #restarted = false

  constructor(path: string) {
    this.#path = path
    this.#limits = readLimits(path)
  }

  /** The limits with which the next process starts. */
  get present(): ProcessLimits {
    return this.#limits
  }

  /** Take the limits that the loaded code declares. @returns whether the process must be started again */
  declare(limits: ProcessLimits = DEFAULT_LIMITS): boolean {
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

  forget(): void {
    rmSync(this.#path, { force: true })
  }

  #save(): void {
    try {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 })
      replaceFileSync(this.#path, JSON.stringify(this.#limits), { durable: false }) // Losing them costs a restart.
    } catch {
      /* On a full disk, they are kept until the agent restarts. */
    }
  }
}

function readLimits(path: string): ProcessLimits {
  try {
    return processLimits.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    return DEFAULT_LIMITS
  }
}
