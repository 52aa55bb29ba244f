/** The limits of a role's process: memory, CPU priority, and time without progress. */
import * as z from 'zod'
import { checkMs, checkNumber } from './manifest.ts'

export interface ProcessLimits {
  /** Memory that the process may use, in MiB. Half of it is for JavaScript objects. */
  readonly memoryMiB: number
  /** How far its CPU priority is below that of the agent: a nice value. */
  readonly nice: number
}

export const DEFAULT_LIMITS: ProcessLimits = { memoryMiB: 512, nice: 5 }
/** A process without work needs about 90 MiB. */
const MEMORY_MIB = { min: 128, max: 65_536 }
/** No role has a higher priority than the agent, whose heartbeats keep the node in the cluster. */
const NICE = { min: 0, max: 19 }

export const processLimits = z.object({
  memoryMiB: z.int().min(MEMORY_MIB.min).max(MEMORY_MIB.max),
  nice: z.int().min(NICE.min).max(NICE.max)
})

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when one is out of range */
export function limitsOf({
  memoryMiB = DEFAULT_LIMITS.memoryMiB,
  nice = DEFAULT_LIMITS.nice
}: {
  readonly memoryMiB?: number | undefined
  readonly nice?: number | undefined
}): ProcessLimits {
  checkNumber('memoryMiB', memoryMiB, MEMORY_MIB.min, MEMORY_MIB.max)
  checkNumber('nice', nice, NICE.min, NICE.max)
  return { memoryMiB, nice }
}

/** The agent hears of progress every two seconds, so it cannot judge a much shorter time. */
const STALL_MS = { min: 5_000, max: 86_400_000 }

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when it is out of range */
export function stallLimitOf(stallMs: number | undefined): { readonly stallMs?: number } {
  if (stallMs === undefined) return {}
  checkMs('stallMs', stallMs, STALL_MS.max, STALL_MS.min)
  return { stallMs }
}
