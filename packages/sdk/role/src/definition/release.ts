/** Why a role stops its work on a node, and the function in which it cleans up. */
import * as z from 'zod'
import type { Context } from '../context/context.ts'
import { checkMs } from './definition-check.ts'

/**
 * - `removed`: the role was disabled, or this node is none of its nodes any more.
 * - `moved`: another node holds the role now.
 * - `updating`: another version or other settings follow at once.
 * - `stopping`: the agent stops, and will start the role again.
 * - `degraded`: there is no quorum, and the role declares `degraded: 'stop'`.
 */
export const RELEASE_REASONS = ['removed', 'moved', 'updating', 'stopping', 'degraded'] as const
export type ReleaseReason = typeof RELEASE_REASONS[number]
export const releaseReason = z.enum(RELEASE_REASONS)

/** Default and highest time limit of `release`. systemd ends an agent that needs longer than 30 s to stop. */
const RELEASE_MS = 5_000
const RELEASE_MS_MAX = 20_000

export interface Release {
  readonly timeoutMs: number
  readonly run: (reason: ReleaseReason, context: Context<unknown>) => Promise<void>
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when the time limit is invalid */
export function releaseOf<Config, View> (
  run: ((reason: ReleaseReason, context: Context<Config, View>) => Promise<void> | void) | undefined,
  timeoutMs = RELEASE_MS
): { readonly release?: Release } {
  checkMs('releaseMs', timeoutMs, RELEASE_MS_MAX)
  if (run === undefined) return {}
  return {
    release: { timeoutMs, run: async (reason, context) => { await run(reason, context as Context<Config, View>) } }
  }
}
