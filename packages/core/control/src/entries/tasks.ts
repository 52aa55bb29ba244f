/**
 * Log entries about tasks: actions of roles, the attempts at them, and their results.
 *
 * Pure.
 */
import type { Index, NodeId } from '@hivemind/base'

/** An action that a role offers. */
export interface ActionSpec {
  readonly name: string
  readonly about: string
  /** Whether an interrupted attempt, whose outcome is unknown, may be repeated automatically. */
  readonly repeatable: boolean
  /** Since 0.1.2; absent if operators may run it. */
  readonly needs?: 'admin'
}

/** The target of a task for any one holder of the role. No member has this id. */
export const ANY_HOLDER = '*'

export type Target = NodeId | typeof ANY_HOLDER

export interface TaskBodies {
  /**
   * Add a task. Empty `members` means all current holders of the role; `any` means one holder, at the time when it
   * runs.
   */
  'task-added': {
    readonly id: string
    readonly role: string
    readonly action: string
    readonly input: Readonly<Record<string, unknown>>
    readonly members: readonly NodeId[]
    readonly any: boolean
    /** The queue that orders it, or empty. */
    readonly queue: string
    /** Whether its failure blocks the queue until it is retried or cancelled. */
    readonly holds: boolean
    /** Failed attempts after which it has failed at a target. */
    readonly triesMax: number
  }
  /** A member starts an attempt. Attempts of a target count from 1. */
  'task-begun': {
    readonly task: string
    readonly target: Target
    readonly attempt: number
    readonly member: NodeId
    /** The fencing token with which the member holds the role. */
    readonly fence: Index
    /** Since 0.1.6: if the attempt is interrupted, the task fails at this target, whatever becomes of the role. */
    readonly once?: true
  }
  /** An attempt has ended. `interrupted`: its outcome is unknown. */
  'task-reported': {
    readonly task: string
    readonly target: Target
    readonly attempt: number
    readonly member: NodeId
    readonly outcome: 'done' | 'failed' | 'interrupted'
    /** The return value of the action; null when it failed. */
    readonly result: unknown
    /** Why it failed; otherwise empty. */
    readonly problem: string
  }
  'task-cancelled': {
    readonly task: string
    /** Since 0.1.6: also give up a task that has ended without a result. */
    readonly lost?: true
  }
  /** Repeat a finished task at all targets where it was not done. */
  'task-retried': {
    readonly task: string
    /** Since 0.1.6: if its role has one holder and has left the target, the task follows the role from now on. */
    readonly any?: true
  }
  /** Drop tasks that ended at or before an index. */
  'tasks-forgotten': { readonly through: Index }
}
