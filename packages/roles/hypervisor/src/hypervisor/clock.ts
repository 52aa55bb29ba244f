/** The time for decisions that lose data if a clock is wrong. */
import { steadyNow } from '@hivemind/role'

/** After a step of the system clock, it is not known for a while whether the old time or the new one is right. */
export const earliestNow = (): number => Math.min(Date.now(), steadyNow())

/** Where a period begins after which something is deleted, so that it is not cut short whichever time is right. */
export const latestNow = (): number => Math.max(Date.now(), steadyNow())
