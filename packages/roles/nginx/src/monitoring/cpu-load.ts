/** The load of all processors of this machine, by which the role `fleet` can scale a pool of balancers. */
import { cpus } from 'node:os'

const WINDOW_MS = 30_000

export interface CpuTimes { readonly idle: number, readonly all: number }

function readTimes (): CpuTimes {
  const times = cpus().map(({ times }) => times)
  const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap(one => Object.values(one))) }
}

export class CpuLoad {
  #readings: ReadonlyArray<CpuTimes & { readonly ms: number }> = []

  /** @returns the average since the calls of the last half minute; null at the first one */
  percent (times = readTimes(), ms = performance.now()): number | null {
    this.#readings = [...this.#readings.filter(reading => ms - reading.ms <= WINDOW_MS), { ...times, ms }]
    const [first = times] = this.#readings
    const all = times.all - first.all
    return all > 0 ? Math.min(100, Math.max(0, Math.round(100 - 100 * (times.idle - first.idle) / all))) : null
  }
}
