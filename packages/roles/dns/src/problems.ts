/**
 * The problems of the role: a silent port, records that are left out, and updates that another server refuses. Pure.
 */
import type { Problem } from '@hivemind/role'
import type { DynamicUpdateStatus } from './dynamic-update/client.ts'

export interface ServerHealth {
  readonly zone: string
  /** Why records are left out. */
  readonly leftOut: readonly string[]
  readonly update: Pick<DynamicUpdateStatus, 'server' | 'zone' | 'state' | 'problem'> | null
}

export function serverProblems ({ zone, leftOut: [first, ...others], update }: ServerHealth): readonly Problem[] {
  const problems: Problem[] = []
  if (first !== undefined) {
    problems.push({
      type: 'records-left-out', object: `zone/${zone}`, severity: 'warning',
      cause: others.length === 0 ? first : `${first}; and ${others.length} more`,
      remedy: 'Correct or remove them. To list all: hivemind dns check'
    })
  }
  if (update?.state === 'behind' && update.problem !== null) {
    problems.push({
      type: 'update-fails', object: `zone/${update.zone}`, severity: 'critical',
      cause: `${update.server} has old records, because updates fail: ${update.problem}`,
      remedy: 'Check that the server runs, and that it permits updates with the key in the setting "driver".'
    })
  }
  return problems
}

export const notAnsweringProblem = (cause: string): Problem => ({
  type: 'not-answering', object: 'role/dns', severity: 'critical', cause,
  remedy: 'On that node, see who has the port (ss -lntup) and what filters it (nft list ruleset). For the setting ' +
    '"listen": hivemind role show dns'
})
