/**
 * The members of `context` that read from the agent: `refresh`, `silentMs`, `addresses`, `history`, `problems` and
 * `backup`. Each sends one request, whose name is a constant here. context.ts describes them for authors.
 */
import { HivemindError, NAMES, type Severity } from '@hivemind/base'
import * as z from 'zod'
import { errorFrom } from '../errors.ts'
import type { Manifest } from '../manifest/manifest.ts'
import { named } from '../manifest/named.ts'
import type { Problem } from '../monitoring/problems.ts'
import { addressesOf } from '../state/services.ts'
import type { MemberRow } from '../state/state.ts'
import type { SendRequest } from './requests.ts'

export const REFRESH_REQUEST = 'refresh'
export type Refresh = () => Promise<void>

export const makeRefresh =
  (request: SendRequest, signal: AbortSignal): Refresh =>
  async () => {
    signal.throwIfAborted()
    await request(REFRESH_REQUEST, {})
    signal.throwIfAborted()
  }

export type Silence = (node: Pick<MemberRow, 'id'>) => Promise<number | null>

export const SILENCE_REQUEST = 'silence'
export const silenceRequest = z.strictObject({ member: named(NAMES.reference) })

export const makeSilence =
  (request: SendRequest, signal: AbortSignal): Silence =>
  async ({ id: member }) => {
    signal.throwIfAborted()
    return await request(SILENCE_REQUEST, { member })
  }

/** Name of the request to the agent, which answers with the addresses of its member. */
export const ADDRESSES_REQUEST = 'addresses'

export const makeAddresses = (request: SendRequest) => async (): Promise<readonly string[]> =>
  addressesOf({ addresses: await request(ADDRESSES_REQUEST, null) })

export interface RoleEvent {
  /** Its place in the log. */
  readonly index: number
  /** When it was written, in milliseconds since 1970. */
  readonly at: number
  readonly payload: unknown
}

/**
 * Read the latest events of a type that this role has written, the oldest of them first, as far back as the log of this
 * node reaches. One that was written within the last seconds may be missing.
 *
 * @param limit - at most 1,000; of large events, only the newest 8 MiB are returned
 * @throws {HivemindError} HIVE_ROLE_UNDECLARED when the type is not in `proposes.events`
 */
export type EventHistory = (event: string, limit: number) => Promise<readonly RoleEvent[]>

export const EVENTS_REQUEST = 'events'
export const HISTORY_BYTES_MAX = 8 * 1024 * 1024

export const eventsRequest = z.strictObject({ event: named(NAMES.event), limit: z.int().min(1).max(1_000) })

export const makeEventHistory =
  ({ name: role, proposes: { events } }: Pick<Manifest, 'name' | 'proposes'>, request: SendRequest): EventHistory =>
  async (event, limit) => {
    if (events.includes(event) || events.includes('*')) return await request(EVENTS_REQUEST, { event, limit })
    const message = `role ${role} does not declare ${event} in "proposes.events"`
    throw new HivemindError(errorFrom('HIVE_ROLE_UNDECLARED', message))
  }

export interface ClusterProblem extends Omit<Problem, 'afterMs'> {
  /** The role that reports it; empty for a problem that an agent has found. */
  readonly role: string
  readonly since: number
  /** Names of the nodes that report it, at most 16; none for a problem that follows from the log. */
  readonly nodes: readonly string[]
  readonly nodeCount: number
  /** The listed problem from which this one follows. */
  readonly causedBy?: { readonly role: string; readonly type: string; readonly object: string }
  /** The cause follows from what the object needs, and not from `dependsOn`. Its mute does not cover this problem. */
  readonly isCauseInferred?: boolean
  /** A muted problem sends no notices. Its severity is `info`, unless it is critical and follows from a drain. */
  readonly muted?: {
    /** The severity that it would have. */
    readonly severity: Severity
    /** In RFC 3339. */
    readonly until: string
    readonly reason: string
    /** Whether somebody has muted this problem, has muted its cause, or has drained the node that it misses. */
    readonly by: 'order' | 'cause' | 'drain'
  }
}

export interface ClusterProblems {
  /** Worst first, and then oldest first. */
  readonly problems: readonly ClusterProblem[]
  /** False when no voter answered. Then the problems that other nodes report are missing. */
  readonly complete: boolean
}

export const PROBLEMS_REQUEST = 'problems'

/** Names of the requests to the agent. */
export const BACKUP_REQUESTS = { save: 'backup-save', recoveryKeys: 'recovery-keys' } as const

/**
 * Only for a role that runs on a voter under the agent's own account, which can read the log and the keys on the disk
 * anyway. Any other role gets HIVE_SECRET_DENIED.
 */
export interface ClusterBackup {
  /** Write a file for `hivemind backup restore`. @param file - an absolute path that does not exist */
  readonly save: (file: string) => Promise<void>
  /**
   * The recovery keys that a backup needs now: one, or during a rotation several, with the new one last.
   *
   * @throws {HivemindError} HIVE_SECRET_LOCKED when this voter lacks the present key
   */
  readonly recoveryKeys: () => Promise<readonly string[]>
}

export const makeClusterBackup = (request: SendRequest): ClusterBackup => ({
  save: async file => {
    await request(BACKUP_REQUESTS.save, file)
  },
  recoveryKeys: async () => await request(BACKUP_REQUESTS.recoveryKeys, null)
})
