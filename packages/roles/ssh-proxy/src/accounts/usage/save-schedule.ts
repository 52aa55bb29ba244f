/**
 * Decides which unsaved usage is written now. Pure.
 *
 * Each part is saved hourly while the budget allows it. Otherwise the largest amounts go first, except in the last
 * quarter of each hour, when the oldest do. So small users are not starved, and no holder has to remember a turn.
 */
import type { RoleFact } from '@hivemind/role'
import type { OwnPeriods } from '../../shared/quota.ts'
import { type Budget, costOf, HOUR_BYTES, isTooLarge } from './save-budget.ts'
import type { UnsavedPart } from './usage-log.ts'

const HOUR_MS = 3_600_000
/** Less than an hour, because a report and a write take some seconds too. */
export const SAVE_MS = 59 * 60_000
/** The interval for a node that may be gone soon. */
export const LEAVING_MS = 5 * 60_000
const OLDEST_FIRST_MS = HOUR_MS / 4
/** A node that is being drained is saved early only while this much is left, so that it delays no hourly save. */
const SPARE_ABOVE_BYTES = HOUR_BYTES * 0.95

/** A `silent` node adds nothing to its last report for now: it is unreachable, or drained and empty. */
export type NodeState = 'staying' | 'draining' | 'silent' | 'gone'

export interface Candidate extends UnsavedPart {
  readonly state: NodeState
  /** Whether it has something that the next holder of the role might not learn again. */
  readonly isUrgent: boolean
  /** Whether it has the last counts of a month that has ended. */
  readonly endsMonth: boolean
}

/** Why a part is to be saved, from the most pressing reason on. */
const REASONS = ['gone', 'endangered', 'due', 'month', 'spare'] as const
type Reason = (typeof REASONS)[number]

function reasonOf({ state, isUrgent, endsMonth, isNew, since }: Candidate, now: number): Reason | null {
  const ageMs = isNew ? Infinity : Math.abs(now - since)
  if (state === 'gone') return 'gone'
  if (isUrgent || (state === 'silent' && ageMs >= LEAVING_MS)) return 'endangered'
  if (ageMs >= SAVE_MS) return 'due'
  if (endsMonth) return 'month'
  return state === 'draining' && ageMs >= LEAVING_MS ? 'spare' : null
}

function* inOrder(candidates: readonly Candidate[], now: number): Generator<readonly [Reason, Candidate]> {
  const isTurnOfOldest = now % HOUR_MS >= HOUR_MS - OLDEST_FIRST_MS
  const byReason = Map.groupBy(candidates, one => {
    const reason = reasonOf(one, now)
    return isTurnOfOldest && reason === 'endangered' ? 'due' : reason
  })
  for (const reason of REASONS) {
    // Parts that are saved early go by age too, since the oldest of them is the next to be due.
    const isByAge = isTurnOfOldest || reason === 'month' || reason === 'spare'
    const sorted = byReason
      .get(reason)
      ?.sort((one, other) => (isByAge ? one.since - other.since : other.bytes - one.bytes))
    for (const candidate of sorted ?? []) yield [reason, candidate]
  }
}

export interface Schedule {
  readonly writes: readonly RoleFact[]
  /** The parts that the writes leave out. */
  readonly waiting: readonly Candidate[]
}

/** The counts of a node that is gone exist nowhere else, so they are written even if that overdraws the budget. */
export function scheduleSaves(
  candidates: readonly Candidate[],
  budget: Budget,
  now: number,
  periods?: OwnPeriods
): Schedule {
  const writes = [] as RoleFact[]
  const waiting = new Set(candidates)
  for (const [reason, candidate] of inOrder(candidates, now)) {
    const fact = candidate.write(now, periods)
    const cost = costOf(fact)
    const marked = budget.mark(fact)
    // Only a forged report makes a write too large. It fails with an error, and must not hold up those behind it.
    const isRefused = isTooLarge(marked)
    if (!isRefused && reason !== 'gone' && budget.bytesLeft - cost < (reason === 'spare' ? SPARE_ABOVE_BYTES : 0)) break
    writes.push(isRefused ? marked : budget.spend(fact))
    waiting.delete(candidate)
  }
  return { writes, waiting: [...waiting] }
}
