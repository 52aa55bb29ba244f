/** Who may use a command of a role, and that in words. Pure. */
import type { AskPermission, RoleCommands } from '@hivemind/api'
import type { CommandWords } from '@hivemind/base'
import { COMMAND_RIGHTS } from './generated/command-rights.ts'
import { SHIPPED_ROLES } from './generated/roles.ts'

const RIGHTS: ReadonlyArray<AskPermission['needs']> = ['viewer', 'operator', 'admin', 'root']

/** Who may use a command that hivemind ships. */
export interface CommandRight extends Omit<AskPermission, 'stricter'> {
  /** What it needs with any of these options. */
  readonly stricter?: { readonly needs: AskPermission['needs']; readonly options: readonly string[] }
}

/** Who may send an ask to a role. */
export interface CommandPermission extends AskPermission {
  readonly role: string
}

export function shippedPermission(role: string, ask: string): CommandPermission | undefined {
  const { permission } = SHIPPED_ROLES.find(({ name }) => name === role)?.asks.find(({ name }) => name === ask) ?? {}
  return permission && { ...permission, role }
}

/**
 * Who may use a command. If it sends two asks, the stricter permission counts.
 *
 * @returns undefined if the role declares no permission
 */
export function commandPermission(
  role: string,
  { permission, next }: Pick<RoleCommands['commands'][number], 'permission' | 'next'>
): CommandPermission | undefined {
  if (permission === undefined) return undefined
  const second = next && shippedPermission(next.role, next.ask)
  if (second !== undefined && RIGHTS.indexOf(second.needs) > RIGHTS.indexOf(permission.needs))
    return { ...second, ...(second.scoped && permission.scoped === undefined && { scoped: undefined }) }
  // The second ask may go to another node, where root of this one is only a viewer.
  const needsToken = next !== undefined && !next.reads
  if (needsToken && permission.needs === 'viewer') return undefined // Only the other role of the team knows.
  return { ...permission, ...(needsToken && { ownNode: false }), role }
}

/** Who may run a command line; undefined for another program, and for a command of a team. */
export function permissionOfLine([program, ...words]: CommandWords): AskPermission | undefined {
  const found = COMMAND_RIGHTS.get(words.slice(0, 2).join(' ')) ?? COMMAND_RIGHTS.get(words[0] ?? '')
  if (program !== 'hivemind' || found === undefined) return undefined
  const { stricter, ...usual } = found
  return stricter !== undefined && words.some(word => stricter.options.includes(word.split('=')[0] ?? ''))
    ? { needs: stricter.needs, ownNode: usual.ownNode }
    : usual
}

/** Such as "operator; admin with a script; root on the node that answers needs no token". */
export function permissionText({ needs, ownNode = false, stricter, scoped }: AskPermission): string {
  const who = (right: AskPermission['needs']): string => (right === 'root' ? 'root on the node that answers' : right)
  return [
    who(needs),
    ...(stricter === undefined ? [] : [`${who(stricter.needs)} ${stricter.about}`]),
    ...(ownNode && needs !== 'root' ? ['root on the node that answers needs no token'] : []),
    ...(!ownNode && needs === 'root' ? ['that node must be a voter'] : []),
    ...(scoped === undefined
      ? []
      : [`a deployer ${scoped.grant ? `with the grant ${scoped.grant}` : 'within its scope'}`])
  ].join('; ')
}
