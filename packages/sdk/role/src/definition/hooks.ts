/**
 * The optional hooks of a role, with their types and checks: `actions` for tasks, `checkResource` before a write,
 * `release` to clean up, and `sleep`.
 */
import { HivemindError } from '@hivemind/base'
import * as z from 'zod'
import type { ActionContext, Context } from '../context/context.ts'
import { errorOf } from '../errors.ts'
import { checkMs, describeIssue, type Manifest, manifestError } from '../manifest/manifest.ts'
import type { ResourceRow } from '../state/state.ts'

/** An action that tasks can run: `hivemind task run ROLE ACTION`. */
export interface Action<Config, Input extends z.ZodType<Readonly<Record<string, unknown>>>, View = unknown> {
  readonly about?: string
  readonly input: Input
  /**
   * Whether it can be run again after an interrupted attempt; true by default. Such an action must find out what is
   * done, and do the rest. One that is not repeatable waits for `hivemind task retry`.
   */
  readonly repeatable?: boolean
  /**
   * Who may run or schedule it; `admin` if it runs a program or reads a path. Without it operators may, with a warning.
   */
  readonly needs?: 'operator' | 'admin'
  /** @returns the result for the ledger: at most 1 KiB of JSON. @throws when the action failed */
  run(input: z.output<Input>, context: ActionContext<Config, View>): unknown
}

export type AnyAction = Action<never, z.ZodType<Readonly<Record<string, unknown>>>>

type ManifestAction = Manifest['actions'][number]
export const manifestAction = ([name, { about = '', repeatable = true, needs }]: readonly [
  string,
  AnyAction
]): ManifestAction => ({ name, about, repeatable, ...(needs !== undefined && { needs }) })

export async function runAction(
  action: AnyAction | undefined,
  name: string,
  input: unknown,
  context: ActionContext<unknown>
): Promise<unknown> {
  if (action === undefined) throw new HivemindError(errorOf('HIVE_ROLE_ACTION', `there is no action "${name}"`))
  const read = action.input.safeParse(input)
  if (!read.success) throw new HivemindError(errorOf('HIVE_ROLE_ACTION', `${name}: ${describeIssue(read.error)}`))
  return await action.run(read.data, context as ActionContext<never>)
}

/** What `checkResource` learns about a write. */
export interface ResourceWrite {
  /** Whether an admin writes the resource. The log does not keep that. */
  readonly isAdmin?: boolean | undefined
  /** Whether the resource is to be removed. Only shipped roles are asked about that. */
  readonly isRemoval?: boolean | undefined
  /** The definition that it replaces; absent for a new resource. */
  readonly before?: ResourceRow['definition'] | undefined
}

/**
 * A reason to refuse the write, null to accept it, or the definition to write instead, with the rights of the caller.
 * The latter counts only from a role that has the kind in `kinds` and in `proposes`.
 */
export type ResourceVerdict = string | null | Pick<ResourceRow, 'definition'>

/**
 * - `removed`: the role was disabled, or this node is none of its nodes any more.
 * - `moved`: another node holds the role now.
 * - `updating`: another version or other settings follow at once.
 * - `stopping`: the agent stops, and will start the role again.
 * - `degraded`: there is no quorum, and the role declares `degraded: 'stop'`.
 */
const RELEASE_REASONS = ['removed', 'moved', 'updating', 'stopping', 'degraded'] as const
export type ReleaseReason = (typeof RELEASE_REASONS)[number]
export const releaseReason = z.enum(RELEASE_REASONS)

/** Default and highest time limit of `release`. systemd ends an agent that needs longer than 30 s to stop. */
const RELEASE_MS = 5_000
const RELEASE_MS_MAX = 20_000
/** The time limit for the teardown of a role that prepares nodes. */
export const TEARDOWN_MS = 300_000

export interface ReleaseDetails {
  /** Whether the node is leaving the cluster, or was removed from it. The reason is then `removed`. */
  readonly isNodeRemoved: boolean
}

export interface Release {
  readonly timeoutMs: number
  readonly run: (reason: ReleaseReason, context: Context<unknown>, details?: ReleaseDetails) => Promise<void>
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when the time limit is invalid */
export function releaseOf<Config, View>(
  run: ((reason: ReleaseReason, context: Context<Config, View>, details: ReleaseDetails) => unknown) | undefined,
  timeoutMs = RELEASE_MS
): { readonly release?: Release } {
  checkMs('releaseMs', timeoutMs, RELEASE_MS_MAX)
  if (run === undefined) return {}
  return {
    release: {
      timeoutMs,
      async run(reason, context, details = { isNodeRemoved: false }) {
        await run(reason, context as Context<Config, View>, details)
      }
    }
  }
}

/** Nothing else may prompt a preparing role to look again, and its node waits for it. */
const NOT_READY_MS = 5_000

type Ready = (context: Context<unknown>) => Promise<boolean>

/** The readiness check of a preparing role, which reconciles again by itself while it is not ready. */
export const persistently =
  (ready: Ready): Ready =>
  async context => {
    const isReady = await ready(context)
    if (!isReady) context.again(Date.now() + NOT_READY_MS)
    return isReady
  }

/**
 * A role that declares `sleep` gives up its process, and so its memory, while it has nothing to do. It stays the
 * holder, and the agent starts a new process as soon as its state changes or somebody asks it.
 */
export interface Sleep<Config = unknown, View = unknown> {
  /**
   * Until when it has nothing to do if its state stays the same, in milliseconds since 1970: `Infinity` for no limit,
   * and 0 to stay awake. Until then `every` does not run, and its problems and metrics stay as they are.
   */
  until(context: Context<Config, View>): number
  /** JSON that the next process needs. A crash loses it, like everything else in memory. */
  save?(): unknown
  /** Takes what was saved, before the first `reconcile` after the sleep. */
  restore?(saved: unknown): void
  /** By topic, the fields of its facts that change all the time and are no reason to wake, such as counters. */
  readonly ignores?: Readonly<Record<string, readonly string[]>>
}

/**
 * @param parts - the parts of the definition that need a process all the time, by name
 * @throws {HivemindError} HIVE_ROLE_MANIFEST if the role has one of them
 */
export function sleepOf(
  sleep: Sleep | undefined,
  parts: Readonly<Record<string, object | undefined>>
): { readonly sleep?: Sleep } {
  if (sleep === undefined) return {}
  if (typeof sleep.until !== 'function') throw new HivemindError(manifestError('sleep.until: expected a function'))
  for (const [name, part = {}] of Object.entries(parts)) {
    if (typeof part === 'function' || Object.keys(part).length > 0)
      throw new HivemindError(manifestError(`sleep: a role with "${name}" must keep its process running`))
  }
  return { sleep }
}
