/** Who may use a command of a role, and that in words. Pure. */
import type { AskPermission, RoleCommands } from '@hivemind/api'
import { SHIPPED_ROLES } from './generated/roles.ts'

const RIGHTS: ReadonlyArray<AskPermission['needs']> = ['viewer', 'operator', 'admin', 'root']

/** For a command with two asks, that of the one which needs more. Undefined if its role declares none. */
export function commandPermission (
  { permission, next }: Pick<RoleCommands['commands'][number], 'permission' | 'next'>
): AskPermission | undefined {
  const second = SHIPPED_ROLES.find(({ name }) => name === next?.role)?.asks.find(({ name }) => name === next?.ask)
  if (permission === undefined || second?.permission === undefined) return permission
  return RIGHTS.indexOf(second.permission.needs) > RIGHTS.indexOf(permission.needs) ? second.permission : permission
}

/** Such as "operator; admin with a script; root on the node that answers needs no token". */
export function permissionText ({ needs, ownNode = false, stricter }: AskPermission): string {
  const who = (right: AskPermission['needs']): string =>
    right === 'root' ? `root on the node that answers${ownNode ? '' : ', which must be a voter'}` : right
  return [
    who(needs), ...stricter === undefined ? [] : [`${who(stricter.needs)} ${stricter.about}`],
    ...ownNode && needs !== 'root' ? ['root on the node that answers needs no token'] : []
  ].join('; ')
}
