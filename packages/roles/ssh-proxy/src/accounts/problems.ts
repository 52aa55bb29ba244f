/** Missing or impossible reports of usage, usage events that fail, and keys that two users have. Pure. */
import type { Problem } from '@hivemind/role'
import { sharedKeys } from '../shared/access.ts'
import type { User } from '../shared/user.ts'
import { problem } from './problem-types.ts'

export interface ReportHealth {
  /** Names of nodes whose usage is unknown, if anybody has a quota. */
  readonly missing: readonly string[]
  /** Names of nodes that report more traffic than they can have carried. */
  readonly exaggerating: readonly string[]
  readonly megabits: number
}

export const usageProblems = ({ missing, exaggerating, megabits }: ReportHealth): readonly Problem[] => [
  ...exaggerating.map(node => problem('false-report', `node/${node}`, { node, megabits })),
  ...missing.map(node => problem('usage-unknown', `node/${node}`, node))
]

export const eventProblems = (failure: string | null): readonly Problem[] =>
  failure === null ? [] : [problem('usage-events-failing', 'role/accounts', failure)]

/** One problem for all such keys, because there can be thousands. */
export function keyProblems(users: readonly User[]): readonly Problem[] {
  const [first, ...others] = sharedKeys(users)
  return first === undefined ? [] : [problem('key-shared', 'role/accounts', { ...first, others: others.length })]
}
