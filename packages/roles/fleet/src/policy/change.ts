/**
 * The result of the scaling policy: a change of a pool, with the reasons for it. `pool-policy.ts` decides it, and
 * `scaler.ts` performs it. Pure.
 */

/** What to do: create so many machines, drain some, and keep some that are being drained. */
export interface Change {
  readonly create: number
  readonly drain: readonly string[]
  readonly keep: readonly string[]
  /** The size of each new machine; absent for that of the pool. */
  readonly sizes?: readonly string[] | undefined
  /** Spares that get traffic from now on, and machines that become spares in their place. */
  readonly promote?: readonly string[] | undefined
  readonly demote?: readonly string[] | undefined
  /** The new machines are spares. */
  readonly spare?: true | undefined
  /** The machine for which a refresh orders the new one. */
  readonly replaces?: string | undefined
  /** The drained machines must be deleted, even if the pool needs to grow again meanwhile. */
  readonly retire?: true | undefined
  /** Why the refresh stops. */
  readonly failure?: string | undefined
}

/** What the policy wants, and only an operator can make possible. */
export interface Obstacles {
  /** Why spares are missing, and why the refresh does not go on. */
  readonly spares?: string
  readonly refresh?: string
  /** Machines that stay for their data, although they are not needed, or are to be replaced. */
  readonly surplus?: readonly string[]
  readonly outdated?: readonly string[]
}

export interface Decision {
  readonly change: Change
  readonly reasons: readonly string[]
  /** A machine is needed, and a budget forbids it. */
  readonly isOverBudget?: true
  readonly obstacles?: Obstacles
}

export const NO_CHANGE: Change = { create: 0, drain: [], keep: [] }

export function changeText({ create, drain, keep, promote = [], spare, failure }: Change): string {
  const verbs = [
    [create, 'create'],
    [drain.length, 'drain'],
    [keep.length, 'keep'],
    [promote.length, 'use']
  ] as const
  return [
    ...verbs
      .filter(([times]) => times > 0)
      .map(([times, verb]) => `${verb} ${times}${verb === 'use' || spare ? ' spare' : ''}`),
    ...(failure === undefined ? [] : ['stop the refresh'])
  ].join(', ')
}

export const isChange = (change: Change): boolean => changeText(change) !== ''
