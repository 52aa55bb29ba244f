/** What the agent itself sees go wrong with a role on its node. Pure. */
import { shippedRoleOf } from '@hivemind/catalogue'
import type { Control, RoleSpec } from '@hivemind/control'
import { oneLine } from '@hivemind/role/protocol'
import type { LocalRoleStatus } from '../roles/local-status.ts'
import { changedParts } from '../roles/manifest-changes.ts'
import { VERSION } from '../version.ts'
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

/**
 * A shipped role that the log still has from an earlier release, although every node runs this one. An operator may
 * wait on purpose, to keep the way back.
 *
 * @param loaded - the manifest of its code; null while that is unknown
 */
export function upgradeFindings (
  { roles, members }: Pick<Control, 'roles' | 'members'>, name: string, loaded: RoleSpec | null
): readonly Finding[] {
  const role = roles.get(name)
  if (role === undefined || role.update !== undefined || loaded === null) return []
  const isOld = shippedRoleOf(name, role.source) !== undefined &&
    changedParts(loaded, role).some(part => part !== 'config')
  return !isOld || [...members.values()].some(({ version }) => version !== VERSION) ? [] : [{
    role: '', type: 'upgrade-unfinished', object: `role/${name}`, severity: 'info',
    cause: `every node runs ${VERSION}, and role ${name} cannot use all that is new in it yet`,
    remedy: 'When you no longer want to go back to the release before, run: hivemind upgrade finish'
  }]
}
