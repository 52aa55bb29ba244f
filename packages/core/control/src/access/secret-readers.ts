/**
 * Who may read a secret: the roles in its list, on each of their nodes; and by placement, on the parent node of a
 * resource that names it, the roles that observe such resources. Pure.
 *
 * Only the role that owns a secret can grant it by placement, with `protects.secrets`. So a resource that names any
 * other secret gets nothing.
 */

import type { Control } from '../state.ts'
import { valuesIn } from './protected-kinds.ts'

export type SecretAccess = Pick<Control, 'secrets' | 'roles' | 'resources' | 'children' | 'voters'>

/** A secret whose name begins so stays on voters, wherever its roles run. */
export const isForVoters = (name: string): boolean => name.startsWith('hivemind-voters-')

export interface Reader {
  readonly role: string
  readonly node: string
}

/**
 * Whether the node holds the role is not checked.
 *
 * @returns a test for names, which looks at the resources of the node once. Do not keep it beyond this state
 */
export function readableBy(control: SecretAccess, { role, node }: Reader): (name: string) => boolean {
  const named = new Map<readonly string[], ReadonlySet<unknown>>()
  const namedIn = (fields: readonly string[]): ReadonlySet<unknown> => {
    const observed = control.roles.get(role)?.observes ?? []
    const resources = [...(control.children.get(node) ?? [])].flatMap(id => control.resources.get(id) ?? [])
    return new Set(resources.filter(({ kind }) => observed.includes(kind)).flatMap(one => valuesIn(one, fields)))
  }
  return name => {
    const secret = control.secrets.get(name)
    if (secret === undefined || (isForVoters(name) && !control.voters.some(id => id === node))) return false
    if (secret.roles.includes(role)) return true
    const fields = placingFields(control, name)
    if (fields.length > 0 && !named.has(fields)) named.set(fields, namedIn(fields))
    return named.get(fields)?.has(name) === true
  }
}

/** The fields, such as `vm.secret`, that grant a secret by placement. */
export const placingFields = ({ roles }: Pick<Control, 'roles'>, name: string): readonly string[] =>
  roles.get(name.slice(0, Math.max(0, name.indexOf('.'))))?.protects?.secrets ?? []
