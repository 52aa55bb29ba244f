/** Tells the kinds of shipped roles from those of a team, which may have the same names. Pure. */

import { HivemindError } from '@hivemind/base'
import { kindsOf, SHIPPED_ROLES, shippedRoleOf } from '@hivemind/catalogue'
import type { Control } from '@hivemind/control'
import { type ResourceRow, roleErrorOf } from '@hivemind/role/protocol'

/** The circumstances of a write that roles are asked about. */
export interface CheckTerms {
  /** Whether the roles are told that an admin writes. */
  readonly isAdmin: boolean
  /** The shipped role without whose answer the write is refused. */
  readonly guard: string | undefined
  readonly isRemoval: boolean
  /** The role that writes. It is not asked, because it may be waiting for this write. */
  readonly writer?: string
  /** Who writes, and how long that caller waits. */
  readonly actor: string
  readonly deadlineMs: number
}

const OWNERS: ReadonlyMap<string, string> = new Map(
  SHIPPED_ROLES.flatMap(role => kindsOf(role).map(kind => [kind, role.name] as const))
)

/** The shipped role that defines a kind of this name, whether or not it was ever enabled. */
export const catalogueOwnerOf = (kind: string): string | undefined => OWNERS.get(kind)

/** The shipped role that owns a kind in this cluster. It keeps the kinds that it has defined while it is disabled. */
export function shippedOwnerOf({ roles, kinds }: Pick<Control, 'roles' | 'kinds'>, kind: string): string | undefined {
  const owner = OWNERS.get(kind)
  const definer = kinds.get(kind)?.role
  if (owner === undefined || (definer ?? owner) !== owner) return undefined
  const enabled = roles.get(owner)
  return enabled === undefined ? definer : shippedRoleOf(owner, enabled.source)?.name
}

export const uncheckedError = (role: string, { kind, name }: ResourceRow, cause: string): HivemindError =>
  new HivemindError(roleErrorOf('HIVE_ROLE_UNCHECKED', `the role ${role} cannot check ${kind}/${name} now: ${cause}`))
