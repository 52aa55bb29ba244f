/**
 * Judges whether a program of a role keeps exiting. The count of its supervisor will not do, because that begins again
 * whenever the role starts a program that waits for its restart. Pure.
 */
import { countExits, hasRecovered } from '../../processes/restart-backoff.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'
import { EXITS_MAX } from '../supervision/role-restarts.ts'

/** Its texts lack the program's output, which viewers may not read. */
export type CrashLoop = Pick<LocalRoleStatus, 'crashes' | 'lastEnd' | 'problem'>

export class ProgramExits {
  #count = 0
  #reason = ''
  #lastRunMs = 0
  /** Null while it is not online. */
  #onlineAt: number | null = null

  online(nowMs: number): void {
    this.#onlineAt ??= nowMs
  }

  /** @returns how often it has exited in a row */
  exited(reason: string, nowMs: number): number {
    this.#lastRunMs = this.#runMs(nowMs)
    this.#onlineAt = null
    this.#reason = reason
    this.#count = countExits(this.#count, this.#lastRunMs)
    return this.#count
  }

  reset(): void {
    this.#count = 0
  }

  crashLoop(name: string, nowMs: number): CrashLoop | null {
    return this.#count < EXITS_MAX || hasRecovered(this.#runMs(nowMs), this.#lastRunMs)
      ? null
      : {
          crashes: this.#count,
          lastEnd: `program ${name}: ${this.#reason}`,
          problem: `its program ${name} keeps exiting: ${this.#reason}`
        }
  }

  #runMs(nowMs: number): number {
    return nowMs - (this.#onlineAt ?? nowMs)
  }
}

/** A role that fails by itself keeps its own explanation. */
export const withCrashLoop = (status: LocalRoleStatus, loop: CrashLoop | null): LocalRoleStatus =>
  loop !== null && (status.state === 'ready' || status.state === 'working')
    ? { ...status, ...loop, state: 'failing' }
    : status
