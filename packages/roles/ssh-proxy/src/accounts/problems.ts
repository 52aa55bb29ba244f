/** Missing or impossible reports of usage, and usage events that fail. No problem is about a user. Pure. */
import type { Problem } from '@hivemind/role'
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
