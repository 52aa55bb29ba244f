/** Nodes whose reports of usage are missing, or cannot be true. No problem is about a user. Pure. */
import type { Problem } from '@hivemind/role'

export interface ReportHealth {
  /** Names of nodes whose usage is unknown, if anybody has a quota. */
  readonly missing: readonly string[]
  /** Names of nodes that report more traffic than they can have carried. */
  readonly exaggerating: readonly string[]
  readonly megabits: number
}

export const usageProblems = ({ missing, exaggerating, megabits }: ReportHealth): readonly Problem[] => [
  ...exaggerating.map((node): Problem => ({
    type: 'false-report', object: `node/${node}`, severity: 'warning', adminOnly: true,
    cause: `node ${node} reports more traffic than ${megabits} megabits a second can carry; its report does not count yet`,
    remedy: 'If it is that fast, raise the setting "megabitsMax" of the role accounts. Otherwise it may have been ' +
      `broken into. Examine it, or remove it: hivemind node remove ${node}`
  })),
  ...missing.map((node): Problem => ({
    type: 'usage-unknown', object: `node/${node}`, severity: 'warning',
    cause: `node ${node} does not report what users move, so they can exceed their quotas there`,
    remedy: `Start it, or see hivemind role logs ssh-proxy --on ${node}`
  }))
]
