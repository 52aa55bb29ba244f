/** Closed-loop load: a fixed number of operations is in flight, and each one that ends starts the next. */
import type { StartOperation } from './operations.ts'

export interface LoadResult {
  readonly count: number
  /** Also counts the operations before and after the time of the measurement. */
  readonly started: number
  readonly failed: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** CPU time of this process. */
  readonly cpuMs: number
}

/**
 * @param callers - each has one operation in flight
 * @param warmMs - time before the measurement
 * @param ms - time of the measurement
 */
export async function runLoad(callers: readonly StartOperation[], warmMs: number, ms: number): Promise<LoadResult> {
  const latencies: number[] = []
  let started = 0
  let failed = 0
  let running = 0
  const measureFrom = performance.now() + warmMs
  const endAt = measureFrom + ms
  let cpu = process.cpuUsage()
  setTimeout(() => {
    cpu = process.cpuUsage()
  }, warmMs)
  await new Promise<void>(resolve => {
    const next = (start: StartOperation): void => {
      const startedAt = performance.now()
      started++
      running++
      start(succeeded => {
        const now = performance.now()
        running--
        if (!succeeded) failed++
        else if (startedAt >= measureFrom && now <= endAt) latencies.push(now - startedAt)
        if (now < endAt) next(start)
        else if (running === 0) resolve()
      })
    }
    for (const start of callers) next(start)
  })
  const { user, system } = process.cpuUsage(cpu)
  latencies.sort((a, b) => a - b)
  const quantile = (share: number): number => latencies[Math.ceil(latencies.length * share) - 1] ?? Number.NaN
  return {
    count: latencies.length,
    started,
    failed,
    p50Ms: quantile(0.5),
    p99Ms: quantile(0.99),
    cpuMs: (user + system) / 1_000
  }
}
