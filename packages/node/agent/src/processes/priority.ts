/**
 * CPU priorities of child processes (nice values), so that work on a busy node does not delay the agent's heartbeats.
 *
 * On Linux the priority of disk access follows from the same value (ioprio_set(2)).
 */
import { constants, getPriority, setPriority } from 'node:os'

/**
 * `background`: below the agent and other services. `normal`: as any service, even if the agent is above that. `nice`:
 * so much below that.
 */
export type ChildPriority = 'background' | 'normal' | { readonly nice: number }

const BACKGROUND_NICE = 5

/** The nice value of a child whose agent has the value `own`. A child never gets a higher priority than its agent. */
export const niceOf = (priority: ChildPriority, own: number): number =>
  Math.min(constants.priority.PRIORITY_LOW, Math.max(constants.priority.PRIORITY_NORMAL, own) +
    (typeof priority === 'object' ? priority.nice : priority === 'background' ? BACKGROUND_NICE : 0))

/** Call it right after the start, before the process has threads or children of its own: they inherit its priority. */
export function setChildPriority (pid: number | undefined, priority: ChildPriority): void {
  if (pid === undefined) return
  try {
    setPriority(pid, niceOf(priority, getPriority()))
  } catch {} // It has already ended.
}
