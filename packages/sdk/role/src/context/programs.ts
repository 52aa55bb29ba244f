/**
 * `context.process(name)`: how a role controls one of its programs, and the requests to the agent behind that.
 *
 * The agent is the parent of the programs, so a crash of the role's process does not stop them.
 */
import { LIMITS } from '@hivemind/base'
import * as z from 'zod'
import { processName } from '../manifest/process-template.ts'

/** A program of a role on this node. */
export interface ProcessControl {
  /**
   * Make sure that it runs with the command of this version, and resolve when it is ready. A program that runs already
   * is only restarted if its command, environment or ports have changed.
   *
   * @throws {HivemindError} HIVE_ROLE_PROCESS when it exits instead; the agent starts it again with backoff
   */
  readonly start: () => Promise<ProcessStatus>
  /** Stop and start it, and resolve when it is ready. @throws {HivemindError} as `start` */
  readonly restart: () => Promise<ProcessStatus>
  /** Stop it, and resolve when it has exited. */
  readonly stop: () => Promise<ProcessStatus>
  /** Send a signal to the program itself, not to its child processes. For example SIGHUP to reload its settings. */
  readonly signal: (name: NodeJS.Signals) => Promise<void>
  readonly status: () => Promise<ProcessStatus>
}

/** The status of a program, as `context.process(name)` returns it. */
export interface ProcessStatus {
  readonly state: 'STARTING' | 'ONLINE' | 'STOPPING' | 'OFFLINE' | 'FAILED'
  readonly pid: number | null
  readonly ports: Readonly<Record<string, number>>
  /** Exits in a row, since it last ran for a minute. The agent starts it again after each, with backoff. */
  readonly exits: number
  /** Why it exited last, with its last line of output; empty if it never did. */
  readonly lastExit: string
}

const text = z.string().max(4_096)
const port = z.int().min(0).max(65_535)

const STOP_MS_MAX = 20_000

/** Programs of one role. */
export const PROGRAMS_MAX = 16

export const stop = z
  .strictObject({
    signal: z.enum(['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP']).default('SIGTERM'),
    ms: z.int().min(0).max(STOP_MS_MAX).default(10_000)
  })
  .prefault({})

/** Reasons of a release that a program can outlive. */
export const outlives = z.array(z.enum(['updating', 'stopping', 'degraded'])).default([])

/** What the agent needs to run a program. */
export const programSpec = z.strictObject({
  command: z.array(text).min(1).max(LIMITS.roleWordsMax),
  environment: z.record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]{0,63}$/), text),
  ports: z.record(processName, port.min(1)),
  /** Port that accepts connections once it is ready; null for a program that is ready after running for a moment. */
  readyPort: port.nullable(),
  outlives,
  stop
})
export type ProgramSpec = z.output<typeof programSpec>

/** A request of a role about one of its programs. */
export const programRequest = z.discriminatedUnion('action', [
  z.strictObject({ action: z.literal('status'), name: processName }),
  /** Resolves when it is ready. `declared`: names of all programs of this version; others are stopped first. */
  z.strictObject({ action: z.literal('start'), name: processName, spec: programSpec, declared: z.array(processName) }),
  z.strictObject({ action: z.enum(['restart', 'stop']), name: processName }),
  z.strictObject({ action: z.literal('signal'), name: processName, signal: z.string().regex(/^SIG[A-Z0-9]{2,12}$/) }),
  /** Resolves when another pid runs than that one, or after a while. */
  z.strictObject({ action: z.literal('watch'), name: processName, pid: z.int().nullable() })
])
export type ProgramRequest = z.output<typeof programRequest>
