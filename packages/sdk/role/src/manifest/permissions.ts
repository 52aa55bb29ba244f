/** Who may use an ask: what a role declares, and the decision. Pure. */
import { isGranted, SCOPE_GRANTS, type ScopeGrant, type TokenScope } from '@hivemind/base'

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
  /**
   * A higher right that is needed for certain input. `about` describes that input in help and errors, such as "with a
   * script".
   */
  readonly stricter?: {
    readonly needs: 'admin' | 'root'
    readonly about: string
    readonly when: (input: Input) => boolean
  }
  /** Opens it to tokens with the permission `deployer`, which can send no other ask. `stricter` stays closed. */
  readonly scoped?: {
    /** The application that the input is about. With null, the answer itself must keep to `caller.scope`. */
    readonly app: ((input: Input) => string | undefined) | null
    /** What the token must have been granted. An ask for admins cannot be opened without one. */
    readonly grant?: ScopeGrant
  }
}

/** The declaration as data, for the catalogue and for help. */
export interface AskPermission {
  readonly needs: AskRight
  readonly ownNode?: boolean | undefined
  readonly stricter?: { readonly needs: AskRight; readonly about: string } | undefined
  readonly scoped?: { readonly grant?: string | undefined } | undefined
}

/** A caller as the node that answers sees it. A node that does not vote is a viewer, unless a token gives it more. */
export interface Asker {
  readonly permission: Permission | 'deployer'
  /**
   * The scope of a deployer's token. It stays when the deployer counts only as a viewer, for example without a quorum.
   */
  readonly scope?: TokenScope | undefined
  /** Whether it is root on the node that answers, or has the account or the group of its agent. */
  readonly isLocal?: boolean | undefined
  /** With `isLocal`: whether that node may change everything. */
  readonly isVoter?: boolean | undefined
}

/** @returns undefined for an ask that declares nothing */
export function permissionOf(ask: PermissionOptions & { readonly reads: boolean }): AskPermission | undefined {
  const { reads, needs = reads ? 'viewer' : undefined, ownNode, stricter, scoped } = ask
  if (needs === undefined) return undefined
  return {
    needs,
    ...(ownNode === true && { ownNode }),
    ...(stricter !== undefined && { stricter: { needs: stricter.needs, about: stricter.about } }),
    ...(scoped !== undefined && { scoped: scoped.grant === undefined ? {} : { grant: scoped.grant } })
  }
}

const WHO = { viewer: 'a viewer', operator: 'an operator', admin: 'an admin' } as const

const ROOT = 'root on the node that answers'

/** @returns who may send the ask, for an error message; null if the caller may */
export function missingRight(
  { needs, ownNode = false }: Pick<AskPermission, 'needs' | 'ownNode'>,
  { permission, isLocal = false, isVoter = false }: Asker
): string | null {
  if (isLocal && (ownNode || isVoter)) return null
  if (needs === 'root') return `${ROOT}${ownNode ? '' : ', which must be a voter'}`
  if (permission !== 'deployer' && PERMISSIONS.indexOf(permission) >= PERMISSIONS.indexOf(needs)) return null
  return `${WHO[needs]}${ownNode ? `, or ${ROOT}` : ''}`
}

/** @returns why a caller with a scope may not send an ask, whatever its input; null if it may */
export function scopeRefusal({ scoped }: PermissionOptions, scope: TokenScope): string | null {
  if (scoped === undefined) return 'is not available to deployer tokens'
  const { grant } = scoped
  return grant === undefined || isGranted(scope, grant) ? null : `needs a token that was created with --grant ${grant}`
}

function scopedProblem({ app, grant }: NonNullable<PermissionOptions['scoped']>, needs?: AskRight): string | null {
  if (app !== null && typeof app !== 'function') return 'scoped: expected "app" with a function or null'
  if (grant !== undefined && !SCOPE_GRANTS.includes(grant))
    return `scoped: expected one of the grants ${SCOPE_GRANTS.join(', ')}`
  const isOpen = needs === 'viewer' || needs === 'operator' || (needs === 'admin' && grant !== undefined)
  return isOpen ? null : 'scoped: expected "needs" with viewer or operator, or with admin and a grant'
}

/** What is wrong with a declaration; null for nothing. A misspelled right must not leave an ask open. */
export function permissionProblem({
  needs,
  stricter,
  reads,
  ownNode,
  scoped
}: PermissionOptions & { readonly reads: boolean }): string | null {
  if (needs !== undefined && needs !== 'root' && !PERMISSIONS.includes(needs))
    return 'needs: expected viewer, operator, admin or root'
  if (needs === 'viewer' && !reads) return 'needs: a viewer can only send asks that have "reads"'
  if (needs === undefined && !reads && (ownNode !== undefined || stricter !== undefined))
    return 'needs: required together with "ownNode" and "stricter"'
  const problem = scoped === undefined ? null : scopedProblem(scoped, needs ?? (reads ? 'viewer' : undefined))
  if (problem !== null) return problem
  return stricter === undefined || (['admin', 'root'].includes(stricter.needs) && typeof stricter.when === 'function')
    ? null
    : 'stricter: expected "needs" with admin or root, "about", and the function "when"'
}
