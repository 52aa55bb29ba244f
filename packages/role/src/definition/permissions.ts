/** Who may use an ask: what a role declares, and the decision. Pure. */

/** Each one includes those before it. */
export const PERMISSIONS = ['viewer', 'operator', 'admin'] as const
export type Permission = (typeof PERMISSIONS)[number]

/**
 * Who may send an ask.
 *
 * - `viewer`: everybody who may read, and so every node. The ask must change nothing.
 * - `operator`: an operator or an admin. Root on a voter is an admin.
 * - `admin`: for what runs a program, or changes what new machines install.
 * - `root`: root on the node that answers, and no token. For what reads a path, which is another file on each node.
 */
export type AskRight = Permission | 'root'

export interface PermissionOptions<Input = never> {
  /** Who may send it; `viewer` for one with `reads`. Any other ask without it answers every node, with a warning. */
  readonly needs?: AskRight
  /** Whether root on a node that does not vote may send it to that node, without a token. */
  readonly ownNode?: boolean
  /** Input that needs more. `about` says which, for help and errors: "with a script". */
  readonly stricter?: {
    readonly needs: 'admin' | 'root', readonly about: string, readonly when: (input: Input) => boolean
  }
}

/** The declaration as data, for the catalogue and for help. */
export interface AskPermission {
  readonly needs: AskRight
  readonly ownNode?: boolean | undefined
  readonly stricter?: { readonly needs: AskRight, readonly about: string } | undefined
}

/** A caller as the node that answers sees it. A node that does not vote is a viewer, unless a token gives it more. */
export interface Asker {
  readonly permission: Permission
  /** Whether it is root on the node that answers, or has the account or the group of its agent. */
  readonly isLocal?: boolean | undefined
  /** With `isLocal`: whether that node may change everything. */
  readonly isVoter?: boolean | undefined
}

/** @returns undefined for an ask that declares nothing */
export function permissionOf (
  { reads, needs = reads ? 'viewer' : undefined, ownNode, stricter }: PermissionOptions & { readonly reads: boolean }
): AskPermission | undefined {
  if (needs === undefined) return undefined
  return {
    needs, ...ownNode === true && { ownNode },
    ...stricter !== undefined && { stricter: { needs: stricter.needs, about: stricter.about } }
  }
}

const WHO = { viewer: 'a viewer', operator: 'an operator', admin: 'an admin' } as const

const ROOT = 'root on the node that answers'

/** Whether the message of a refusal says that no token would do. */
export const demandsRoot = (message: string): boolean => message.includes(` needs ${ROOT}`)

/** @returns whom the ask needs, if the caller is not enough; null if it is */
export function missingRight (
  { needs, ownNode = false }: Pick<AskPermission, 'needs' | 'ownNode'>,
  { permission, isLocal = false, isVoter = false }: Asker
): string | null {
  if (isLocal && (ownNode || isVoter)) return null
  if (needs === 'root') return `${ROOT}${ownNode ? '' : ', which must be a voter'}`
  if (PERMISSIONS.indexOf(permission) >= PERMISSIONS.indexOf(needs)) return null
  return `${WHO[needs]}${ownNode ? `, or ${ROOT}` : ''}`
}

/** What is wrong with a declaration; null for nothing. A misspelled right must not leave an ask open. */
export function permissionProblem (
  { needs, stricter, reads, ownNode }: PermissionOptions & { readonly reads: boolean }
): string | null {
  if (needs !== undefined && needs !== 'root' && !PERMISSIONS.includes(needs))
    return 'needs: expected viewer, operator, admin or root'
  if (needs === 'viewer' && !reads) return 'needs: a viewer only sends asks with "reads"'
  if (needs === undefined && !reads && (ownNode !== undefined || stricter !== undefined))
    return 'needs: expected it beside "ownNode" and "stricter"'
  return stricter === undefined || (['admin', 'root'].includes(stricter.needs) && typeof stricter.when === 'function')
    ? null
    : 'stricter: expected "needs" with admin or root, "about", and the function "when"'
}
