/**
 * Turns the reports on a service into its demand: the requests that arrive, what a machine carries, a forecast. Pure.
 */
import type { RouteReport } from '@hivemind/contracts'
import * as z from 'zod'
import {
  type Demand,
  hasHelped,
  isUnanswered,
  REPORTED_MS,
  type Target,
  targetMsOf,
  type Waits
} from '../policy/wait-policy.ts'
import {
  capacityOf,
  doubt,
  type LearnedCapacity,
  learnedCapacity,
  learnFast,
  learnSlow,
  type Mix,
  RouteMix,
  UNLEARNED
} from './capacity.ts'
import { type Forecast, Forecaster, highestOf, scores } from './forecast.ts'
import { type LoadHistory, MINUTE_MS, meanOf, medianOf, rounded } from './load-history.ts'

/** What a meter has learned. It is saved in the log, so that the next holder of the role can continue with it. */
export const learned = z.object({ capacity: learnedCapacity, scores })
export type Learned = z.output<typeof learned>

export interface Reading {
  readonly waits: Waits
  readonly routes: readonly RouteReport[]
  /** Requests a second that other clusters answer: they arrive here, and no machine carries them. */
  readonly sentAway?: number
  /** The calibrated requests a second of one instance, by route. */
  readonly capacities: ReadonlyMap<string, number>
  /**
   * `machines` is the total weight of the pool's serving machines, and `outside` the number of other nodes that serve.
   */
  readonly machines: number
  readonly outside: number
  /** From the order of a machine until it is ready. */
  readonly startMs: number
}

interface Times extends Target {
  readonly slowSeconds: number
  readonly idleSeconds: number
}

interface Sample extends Mix {
  readonly at: number
  readonly open: number
  /** Requests a second that arrive, and that each machine answers. */
  readonly arriving: number
  readonly each: number
  readonly isSlow: boolean
  readonly hasAbandoned: boolean
}

/** The least time between samples. More frequent samples would only repeat the same reports. */
const SAMPLE_MS = 1_000
/**
 * A machine must be busy for this much of each second, at the target response time, for load to explain that it is
 * slow.
 */
const BUSY_MS_MIN = 500
/** Machines that answer less than this part of what they did before an overload work for clients that have left. */
const USEFUL_PART_MIN = 0.8

export class DemandMeter {
  readonly #history: LoadHistory
  readonly #forecaster: Forecaster
  readonly #mix = new RouteMix()
  #capacity: LearnedCapacity
  #samples: readonly Sample[] = []
  #minute: Sample[] = []
  /** A sliding maximum of the load over the pool's idle time. The loads descend, so the first is the peak. */
  readonly #peaks: Array<{ readonly at: number; readonly load: number }> = []
  #serving = { machines: 0, since: 0 }
  #perSecond = 0
  #demand: Demand | undefined

  constructor(history: LoadHistory, known?: Learned) {
    this.#history = history
    this.#forecaster = new Forecaster(history, known?.scores)
    this.#capacity = known?.capacity ?? UNLEARNED
  }

  /** Undefined while the capacity of a machine is not known. */
  get demand(): Demand | undefined {
    return this.#demand
  }
  /** Requests that arrive a second. */
  get perSecond(): number {
    return this.#perSecond
  }
  get learned(): Learned {
    return { capacity: this.#capacity, scores: { ...this.#forecaster.scores } }
  }
  forecasts(now: number): readonly Forecast[] {
    return this.#forecaster.forecasts(now)
  }

  /** Call it when the pool gets another size of machines, for which the learned capacity does not hold. */
  forgetCapacity(): void {
    this.#capacity = UNLEARNED
  }

  observe(reading: Reading, times: Times, now: number): void {
    const { waits, machines, outside } = reading
    if (Math.abs(now - (this.#samples.at(-1)?.at ?? 0)) < SAMPLE_MS) return
    const mix = this.#mix.of(reading.routes, reading.capacities, now)
    if (mix === null || machines + outside === 0) return
    if (machines + outside !== this.#serving.machines) this.#serving = { machines: machines + outside, since: now }
    const slowMs = times.slowSeconds * 1_000
    const sample = this.#sample(reading, mix, slowMs, now)
    this.#addToMinute(sample, reading.startMs, slowMs)
    const window = this.#samples.filter(({ at }) => now - at <= slowMs)
    const usual = usualMix(window)
    const isLasting = waits.slowSince !== null && now - waits.slowSince >= slowMs
    const each = medianOf(window.map(({ each }) => each))
    if (isLasting && now - this.#serving.since >= slowMs + REPORTED_MS && !hidesCapacity(waits, each)) {
      const isBusy = each * targetMsOf(usual.baselineMs, times) >= BUSY_MS_MIN
      this.#capacity =
        isBusy && hasHelped(waits, machines, this.#serving.since)
          ? learnSlow(this.#capacity, each, usual, now)
          : doubt(this.#capacity, now)
    }
    // Unless the reports count the clients that give up, the demand on a slow service shows only while its queue grows.
    this.#perSecond = rounded(
      isLasting && !this.#samples.some(({ hasAbandoned }) => hasAbandoned)
        ? Math.max(...this.#samples.map(({ arriving }) => arriving))
        : medianOf(window.map(({ arriving }) => arriving))
    )
    this.#conclude(reading, usual, this.#peak(times.idleSeconds * 1_000, now), now)
    const capacity = this.#demand === undefined ? null : this.#demand.capacity * (machines + outside)
    this.#history.add({ load: sample.arriving, capacity, forecast: this.#forecaster.expected(now), machines }, now)
  }

  /**
   * Take a sample. The arrival rate is the sum of answers, abandoned requests, requests sent to other clusters, and
   * the growth of the queue.
   */
  #sample(
    { waits: { perSecond, abandoned, open, slowSince }, sentAway = 0 }: Reading,
    mix: Mix,
    slowMs: number,
    now: number
  ): Sample {
    const kept = this.#samples.filter(({ at }) => at < now && now - at <= slowMs + 2 * REPORTED_MS)
    const before = kept.findLast(({ at }) => now - at >= REPORTED_MS)
    const queued = before === undefined ? 0 : ((open - before.open) * 1_000) / (now - before.at)
    const { baselineMs, calibrated } = mix
    const sample = {
      at: now,
      open,
      baselineMs,
      calibrated,
      arriving: Math.max(0, perSecond + (abandoned?.perSecond ?? 0) + sentAway + queued),
      each: perSecond / this.#serving.machines,
      isSlow: slowSince !== null,
      hasAbandoned: abandoned !== undefined
    }
    this.#samples = [...kept, sample]
    return sample
  }

  #addToMinute(sample: Sample, startMs: number, slowMs: number): void {
    const ended = this.#minute
    const minute = Math.floor((ended[0] ?? sample).at / MINUTE_MS)
    if (minute !== Math.floor(sample.at / MINUTE_MS)) {
      // A pool with a long `slowSeconds` is meant to ignore short peaks, so its forecast gets the smoothed load.
      const load = slowMs > MINUTE_MS ? this.#perSecond : meanOf(ended.map(({ arriving }) => arriving))
      // A forecast is made once a minute, so it looks one minute further ahead than a machine takes to start.
      this.#forecaster.add(minute, load, Math.ceil(startMs / MINUTE_MS) + 1)
      // Just after a machine has left, its answers would be credited to the remaining machines.
      const isSettled = this.#serving.since + REPORTED_MS <= minute * MINUTE_MS
      if (isSettled && !ended.some(({ isSlow }) => isSlow))
        this.#capacity = learnFast(this.#capacity, medianOf(ended.map(one => one.each * one.baselineMs)), sample.at)
      this.#minute = []
    }
    this.#minute.push(sample)
  }

  #peak(idleMs: number, now: number): number {
    const peaks = this.#peaks
    while ((peaks.at(-1)?.load ?? Infinity) <= this.#perSecond) peaks.pop()
    peaks.push({ at: now, load: this.#perSecond })
    while (now - (peaks[0]?.at ?? now) > idleMs) peaks.shift()
    return peaks[0]?.load ?? 0
  }

  #conclude({ outside }: Reading, mix: Mix, peak: number, now: number): void {
    const capacity = capacityOf(this.#capacity, mix, now)
    const forecast = highestOf(this.forecasts(now))
    this.#demand =
      capacity === null
        ? undefined
        : {
            perSecond: this.#perSecond,
            peak,
            capacity: Math.max(0.01, rounded(capacity.perSecond)),
            origin: capacity.origin,
            outside,
            ...(forecast && { forecast })
          }
  }
}

/** Whether abandoned requests keep the machines so busy that `each`, their answers, understates the capacity. */
function hidesCapacity(waits: Waits, each: number): boolean {
  const { beforeOverload: before, abandoned } = waits
  if (before === undefined || abandoned === undefined) return false
  return isUnanswered(waits) || each < (USEFUL_PART_MIN * before.perSecond) / before.machines
}

function usualMix(samples: readonly Sample[]): Mix {
  const calibrated = samples.flatMap(({ calibrated }) => calibrated ?? [])
  return {
    baselineMs: medianOf(samples.map(({ baselineMs }) => baselineMs)),
    calibrated: calibrated.length === 0 ? null : medianOf(calibrated)
  }
}
