/** How the programs of the model use memory. */

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE

export interface Service {
  readonly name: string
  readonly sizeMiB: number
  /** How long a healthy program takes to reach its size. */
  readonly warmMs: number
  /** If set, a later program loads what the last one had within this time, as Redis does. */
  readonly reloadMs?: number
  /** Its use wavers by this much. */
  readonly jitterMiB?: number
  readonly limitMiB?: number | undefined
  readonly hasVolume?: boolean
  readonly stopsFirst?: boolean
}

export interface Leak {
  readonly mibPerMinute: number
  /** It leaks for a time, and then pauses for a time. */
  readonly rhythm?: readonly [leakMs: number, pauseMs: number] | undefined
}

export interface Spike {
  readonly mib: number
  readonly untilMs: number
}

/** A program needs this share of its size to start, and the rest while it warms up. */
const FIRST_SHARE = 0.1

export class Program {
  readonly service: Service
  readonly startedAt: number
  readonly #dumpMiB: number
  leak: Leak | undefined
  spike: Spike | undefined
  leakedMiB = 0
  healthyMiB = 0
  usedMiB = 0
  killScore = 1_000

  /** @param dumpMiB - what the last program of its service had */
  constructor(service: Service, now: number, dumpMiB: number) {
    this.service = service
    this.startedAt = now
    this.#dumpMiB = dumpMiB
  }

  get isFaulty(): boolean {
    return this.leak !== undefined || this.spike !== undefined
  }

  isLeaking(now: number): boolean {
    const [leakMs, pauseMs] = this.leak?.rhythm ?? [1, 0]
    return this.leak !== undefined && now % (leakMs + pauseMs) < leakMs
  }

  run(now: number, elapsedMs: number, chance: number): void {
    const { sizeMiB, warmMs, reloadMs, jitterMiB = 0 } = this.service
    const ageMs = now - this.startedAt
    const warmedMiB = sizeMiB * (FIRST_SHARE + ageMs / warmMs)
    const loadedMiB = reloadMs === undefined ? 0 : this.#dumpMiB * Math.min(1, ageMs / reloadMs)
    this.healthyMiB = Math.min(sizeMiB, Math.max(warmedMiB, loadedMiB))
    if (this.isLeaking(now)) this.leakedMiB += ((this.leak?.mibPerMinute ?? 0) * elapsedMs) / MINUTE
    if (this.spike !== undefined && now > this.spike.untilMs) this.spike = undefined
    this.usedMiB = this.healthyMiB + this.leakedMiB + (this.spike?.mib ?? 0) + jitterMiB * chance
  }
}
