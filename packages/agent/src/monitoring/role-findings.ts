/** What the agent itself sees go wrong with a role on its node. Pure. */
import { oneLine } from '@hivemind/role/protocol'
import type { LocalRoleStatus } from '../roles/local-status.ts'
import type { Finding } from './finding.ts'

/** Some roles start programs or fetch files before they are ready. */
const NOT_READY_MS = 120_000

export function roleFindings (role: string, node: string, status: LocalRoleStatus): readonly Finding[] {
  const { state, problem, crashes, lastEnd, report, missingPackages = [] } = status
  const install = missingPackages.length === 0 ? '' : `Install ${missingPackages.join(' ')} on ${node}. `
  const remedy = `${install}See hivemind role doctor ${role} and hivemind role logs ${role} --on ${node}`
  const found = (type: string, severity: Finding['severity'], cause: string): Finding =>
    ({ role: '', type, object: `role/${role}`, severity, cause: oneLine(`role ${role} ${cause}`), remedy })
  if (state === 'refused') return [found('role-failing', 'critical', `cannot start: ${problem}`)]
  if (crashes > 0 && (state === 'waiting' || state === 'starting'))
    return [found('role-failing', 'critical', `keeps exiting: ${lastEnd}`)]
  if (state === 'suspended' || state === 'stopping') return []
  if (problem !== '') return [found('role-failing', 'warning', `fails: ${problem}`)]
  if (state !== 'working' && state !== 'starting') return []
  const notReady = found('role-not-ready', 'warning', `does not become ready${report === '' ? '' : `: ${report}`}`)
  return [{ ...notReady, afterMs: NOT_READY_MS }]
}
