/**
 * Single sign-on: the OpenID provider of the cluster, and which of its groups have which permission.
 *
 * Pure. It is a resource of the kind of access tokens, which every release keeps from members that do not vote.
 */
import { nameKey } from '../registry/unique-keys.ts'
import type { Control } from '../state.ts'
import { PERMISSIONS, type Permission, TOKEN_KIND } from './tokens.ts'

/** Name of the resource. */
export const PROVIDER_NAME = 'sign-on-provider'

export interface SignOnProvider {
  readonly issuer: string
  readonly clientId: string
  readonly scope: string
  /** The claim with the groups of a person. */
  readonly claim: string
  readonly groups: Readonly<Record<string, Permission>>
}

/** Null when there is none. */
export function readProvider({ resources, keys }: Pick<Control, 'resources' | 'keys'>): SignOnProvider | null {
  const found = resources.get(keys.get(nameKey(TOKEN_KIND, PROVIDER_NAME))?.resource ?? '')
  const { issuer, clientId, scope, claim, groups } = found?.definition ?? {}
  const areTexts = [issuer, clientId, scope, claim].every(one => typeof one === 'string')
  if (!areTexts || typeof groups !== 'object' || groups === null) return null
  return found?.definition as unknown as SignOnProvider
}

/** The groups in a claim, which is a list or a single name. */
export const groupsIn = (claim: unknown): readonly string[] => [claim ?? []].flat().map(String)

/** The highest permission of the groups in a claim; null when none of them has one. */
export function permissionOfGroups({ groups }: Pick<SignOnProvider, 'groups'>, claim: unknown): Permission | null {
  const given = groupsIn(claim)
    .filter(name => Object.hasOwn(groups, name))
    .map(name => groups[name])
  return PERMISSIONS.findLast(one => given.includes(one)) ?? null
}
