/** Autoscaling by CPU load: a pool grows while the average of its machines is above a limit. Pure. */
import type { Proposal } from './wait-policy.ts'

export const CPU_PERCENT = 70
/**
 * After a machine gets ready, the pool does not grow for this time. Reports cover half a minute, and clients need as
 * long to find the new machine.
 */
const SETTLE_MS = 60_000
/** A pool shrinks if the load of the other machines stays below this part of the limit. */
const SHRINK_AT = 0.7

export interface CpuLoad {
  readonly name: string
  readonly percent: number | undefined
}

/** @param ageMs - since the newest machine got ready */
export function proposeByCpu(
  loads: readonly CpuLoad[],
  arriving: number,
  ageMs: number,
  limit = CPU_PERCENT
): Proposal {
  const unknown = loads.filter(({ percent }) => percent === undefined).map(({ name }) => name)
  if (unknown.length > 0) return { more: 0, why: `no CPU load from ${unknown.join(', ')}; the role nginx reports it` }
  if (loads.length === 0) return { more: 0, why: 'no machine is ready' }
  const sum = loads.reduce((all, { percent = 0 }) => all + percent, 0)
  const why = `CPU load ${Math.round(sum / loads.length)} %`
  const more = Math.ceil(sum / limit) - loads.length
  if (more <= 0) {
    const hasSurplus = loads.length > 1 && sum / (loads.length - 1) <= limit * SHRINK_AT
    return hasSurplus ? { more: -1, why: `${why}, which fewer machines carry` } : { more: 0, why }
  }
  const high = `${why}, above ${limit} %`
  if (arriving > 0) return { more: 0, why: `${high}; ${arriving} machines are on their way` }
  return ageMs < SETTLE_MS ? { more: 0, why: `${high}; the newest machine has just begun` } : { more, why: high }
}
