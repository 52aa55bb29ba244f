/**
 * Log entries about processes, and the templates that roles have for them.
 *
 * Pure. A process is a resource of kind `process` below its member. The log has its desired state only; its member
 * publishes the actual state as a fact in a feed.
 */
import type { NodeId } from '@hivemind/base'
import type { RoleEnabled } from './envelope.ts'

/** The actual state of a process, as its member reports it. */
export type ProcessState = 'STARTING' | 'ONLINE' | 'STOPPING' | 'OFFLINE' | 'FAILED'

/** The health check of a process. A pid file is written by the process itself. */
export type HealthCheck =
  | { readonly type: 'none' }
  | { readonly type: 'tcp'; readonly endpoint: string }
  | { readonly type: 'pid-file'; readonly path: string }

/** How to stop a process: a signal, a grace period, and whether to kill it after that. */
export interface StopPolicy {
  readonly signal: string
  readonly ms: number
  readonly kills: boolean
}

/**
 * A template for the processes of a role. `command`, `environment` and the path of a pid file may have the placeholders
 * `{{name}}`, `{{instance}}`, `{{member}}`, `{{port.NAME}}` and every setting.
 */
export interface ProcessTemplate {
  readonly name: string
  readonly about: string
  /** Default number of processes for one `process add`. */
  readonly multiplicity: number
  /** Settings that `process add` may change; `instances` is the number of processes. */
  readonly opens: readonly string[]
  /** Defaults of the settings. */
  readonly settings: Readonly<Record<string, string>>
  /** Whether hivemind starts and stops it, or only monitors it. */
  readonly managed: boolean
  /** Program and arguments; empty when it is not managed. */
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Each gets the first free port of the `most` ports from `port` on. */
  readonly endpoints: ReadonlyArray<{ readonly name: string; readonly port: number; readonly most: number }>
  readonly check: HealthCheck
  /** Crashes in a row after which it is not restarted any more. */
  readonly restarts: number
  readonly stop: StopPolicy
  /** The user account that its processes run as; by default that of the role, or the agent's own. */
  readonly user?: string | undefined
}

/** The desired state of a process: its template with all placeholders filled in. */
export interface ProcessDefinition {
  readonly role: string
  readonly template: string
  /** From 1, unique for its member and template. */
  readonly instance: number
  readonly managed: boolean
  readonly wanted: 'online' | 'offline' | 'watched'
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly endpoints: ReadonlyArray<{ readonly name: string; readonly port: number }>
  readonly check:
    | { readonly type: 'none' }
    | { readonly type: 'tcp'; readonly port: number }
    | { readonly type: 'pid-file'; readonly path: string }
  readonly restarts: number
  readonly stop: StopPolicy
  readonly settings: Readonly<Record<string, string>>
  /** Version of the last requested restart: a process that was started before it is stopped. Absent for none. */
  readonly restarted?: number
  /** The user account that it runs as; absent for the agent's own. */
  readonly user?: string | undefined
}

/** Add processes of a role: of one template, or of all when `template` is empty. */
export interface ProcessRequest {
  readonly role: string
  readonly template: string
  readonly settings: Readonly<Record<string, string>>
}

export interface ProcessBodies {
  /** Enable roles on a member and add processes of them: everything, or nothing. */
  'processes-added': {
    readonly member: NodeId
    readonly enables: readonly RoleEnabled[]
    readonly adds: readonly ProcessRequest[]
  }
  /**
   * `from` is the version that the change is based on. `online` also retries a failed process; `restarted` is `online`
   * after a stop.
   */
  'process-wanted': { readonly id: string; readonly from: number; readonly wanted: 'online' | 'offline' | 'restarted' }
  /** Give a process the template that its role has at `revision`. It is restarted if it runs. */
  'process-updated': { readonly id: string; readonly from: number; readonly revision: number }
  /** `state` is the last one that its member reported, `UNKNOWN` for none. `forced` needs a reason. */
  'process-removed': {
    readonly id: string
    readonly from: number
    readonly state: ProcessState | 'UNKNOWN'
    readonly forced: boolean
  }
  /** Drain a member, or end the drain. */
  'member-drained': { readonly member: NodeId; readonly draining: boolean }
}
