/** Finds the highest load that an instance carries: doubles the load, and then halves the gap. Pure. */
import type { Calibration, CalibrationStep, StepVerdict } from '@hivemind/contracts'

/** The measurements of one step, in which the load is constant. */
export interface StepFigures {
  readonly sent: number
  readonly failed: number
  readonly medianMs: number | null
  /** Whether the step was ended early, because open requests piled up. */
  readonly hasPiledUp: boolean
  /** The median of how late requests were sent. Their answers are read about as late. */
  readonly lateMs: number
  /** The part of the time in which the sender worked. */
  readonly busy: number
  /** The node had no more connections or memory to give. */
  readonly isExhausted: boolean
}

const BUSY_MAX = 0.8
const FAILED_MAX = 0.01

/**
 * Judge one step. `sender` means that this node was the bottleneck, so the step says nothing about the instance.
 *
 * @param slowMs - the median above which the instance is slow
 */
export function verdictOf(figures: StepFigures, baselineMs: number, slowMs: number): StepVerdict {
  const { sent, failed, medianMs, hasPiledUp, lateMs, busy, isExhausted } = figures
  if (isExhausted || busy > BUSY_MAX || lateMs > (slowMs - baselineMs) / 2) return 'sender'
  if (failed > Math.max(1, sent * FAILED_MAX)) return 'errors'
  return hasPiledUp || medianMs === null || medianMs > slowMs ? 'slow' : 'carried'
}

/** The search ends when the lowest load that failed is within this factor of the highest load that was carried. */
const GAP = 1.1
/** An instance that does not carry this part of the first load carries none. */
const LOWEST_PART = 1 / 4

type Found = Pick<Calibration, 'carried' | 'limit'>

const rounded = (rate: number): number => Number(rate.toPrecision(3))

/** Yields each load in requests a second, and gets its verdict. */
export function* searchCapacity(first: number, maxRate: number): Generator<number, Found, StepVerdict> {
  let carried: number | null = null
  let tooMuch: (Pick<CalibrationStep, 'perSecond'> & { readonly limit: Found['limit'] }) | null = null
  for (let rate = Math.min(rounded(first), maxRate); ;) {
    let verdict = yield rate
    // A failed load is tried again, because the cause may have been a garbage collection or a cold cache.
    if (verdict !== 'carried') verdict = yield rate
    if (verdict === 'carried') carried = rate
    else tooMuch = { perSecond: rate, limit: verdict }
    if (tooMuch === null) {
      if (rate >= maxRate) return { carried, limit: 'max-rate' }
      rate = Math.min(rounded(rate * 2), maxRate)
    } else if (carried === null) {
      if (rate <= rounded(first * LOWEST_PART)) return { carried, limit: tooMuch.limit }
      rate = rounded(rate / 2)
    } else if (tooMuch.perSecond <= carried * GAP) return { carried, limit: tooMuch.limit }
    else rate = rounded(Math.sqrt(carried * tooMuch.perSecond))
  }
}
