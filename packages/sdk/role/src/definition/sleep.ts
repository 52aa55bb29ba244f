/**
 * A role that declares `sleep` gives up its process, and so its memory, while it has nothing to do. It stays the
 * holder, and the agent starts a new process as soon as its state changes or somebody asks it.
 */
import { HivemindError } from '@hivemind/base'
import type { Context } from '../context/context.ts'
import { manifestError } from './definition-check.ts'

export interface Sleep<Config = unknown, View = unknown> {
  /**
   * Until when it has nothing to do if its state stays the same, in milliseconds since 1970: `Infinity` for no limit,
   * and 0 to stay awake. Until then `every` does not run, and its problems and metrics stay as they are.
   */
  until (context: Context<Config, View>): number
  /** JSON that the next process needs. A crash loses it, like everything else in memory. */
  save? (): unknown
  /** Takes what was saved, before the first `reconcile` after the sleep. */
  restore? (saved: unknown): void
  /** By topic, the fields of its facts that change all the time and are no reason to wake, such as counters. */
  readonly ignores?: Readonly<Record<string, readonly string[]>>
}

/**
 * @param parts - the parts of the definition that need a process all the time, by name
 * @throws {HivemindError} HIVE_ROLE_MANIFEST if the role has one of them
 */
export function sleepOf (
  sleep: Sleep | undefined, parts: Readonly<Record<string, object | undefined>>
): { readonly sleep?: Sleep } {
  if (sleep === undefined) return {}
  if (typeof sleep.until !== 'function') throw new HivemindError(manifestError('sleep.until: expected a function'))
  for (const [name, part = {}] of Object.entries(parts)) {
    if (typeof part === 'function' || Object.keys(part).length > 0)
      throw new HivemindError(manifestError(`sleep: a role with "${name}" needs its process all the time`))
  }
  return { sleep }
}
