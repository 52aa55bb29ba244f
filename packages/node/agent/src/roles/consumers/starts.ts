/** Asks the log what the decisions about a consumer's start need to know (decisions.ts). */
import type { Index } from '@hivemind/base'
import type { Events } from '../../events/event-reader.ts'
import { positionStatusOf } from './checkpoints.ts'
import {
  type ConsumerPositions,
  lostFollowUps,
  type Obstacle,
  positionToCheck,
  reliesOnStore,
  startAtOldest,
  startOf
} from './decisions.ts'

export interface StartTerms {
  readonly events: Pick<Events, 'check' | 'first'>
  readonly isLatecomer: boolean
  /** The position of the last follow-up, as the store has it. */
  readonly followUp?: string | null | undefined
}

/** The entry after which a consumer goes on, or why it cannot. */
export async function findStart(
  positions: ConsumerPositions,
  { events, isLatecomer, followUp = null }: StartTerms
): Promise<Index | Obstacle> {
  const position = positionToCheck(positions)
  const start = startOf(positions, position === null ? null : await positionStatusOf(events, position))
  if (start === 'oldest') return startAtOldest(positions, (await events.first()).index, isLatecomer)
  if (typeof start === 'object' || followUp === null || !reliesOnStore(positions)) return start
  return (await positionStatusOf(events, followUp)).state === 'lost' ? lostFollowUps(start, followUp) : start
}
