/** The time for decisions that lose data if a clock is ahead. */
import { steadyNow } from '@hivemind/role'

/** After a step of the system clock, it is not known for a while whether the old time or the new one is right. */
export const earliestNow = (): number => Math.min(Date.now(), steadyNow())
