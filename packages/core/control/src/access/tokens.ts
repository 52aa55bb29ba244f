/**
 * People and their access tokens. They are resources, so every release keeps and shows them; the log has only hashes of
 * the secrets.
 *
 * Pure.
 */
import { readEventTypes, readScope, type TokenScope } from '@hivemind/base'
import type { EntryBodies, RoleWrite } from '../entries/envelope.ts'
import { childrenOf } from '../indexes/child-index.ts'
import { resourcesOfKind } from '../indexes/kind-index.ts'
import { nameKey } from '../registry/unique-keys.ts'
import type { Control, Resource } from '../state.ts'

/** Each one includes those before it. */
export const PERMISSIONS = ['viewer', 'operator', 'admin'] as const
export type Permission = (typeof PERMISSIONS)[number]
/**
 * A deployer may do only what its scope covers, and a producer only appends its events. Neither includes another
 * permission.
 */
export type TokenPermission = Permission | 'deployer' | 'producer'

export const PERSON_KIND = 'person'
export const TOKEN_KIND = 'access-token'

/** The definition of an access token. */
export interface AccessToken {
  /** The hash of its proof (@hivemind/api). */
  readonly hash: string
  readonly permission: TokenPermission
  /** Every deployer has one, and no other token. */
  readonly scope?: TokenScope
  /** The types that a producer may append. No other token has any. */
  readonly events?: readonly string[]
  /** Name of a person; without that person the token is not valid. Empty for a program. */
  readonly owner: string
  /** Wall-clock milliseconds since 1970. */
  readonly expiresAt: number
  /** Networks from where it is valid; absent for any. */
  readonly from?: readonly string[]
}

/**
 * The definition of a login, with which a person gets the token of that name. It has no field `hash`, so it is no
 * token.
 */
export interface Login extends Pick<AccessToken, 'owner' | 'expiresAt'> {
  readonly permission: Permission
  readonly login: string
  /** How long the token will be valid. */
  readonly tokenMs: number
}

/** What a caller with a valid token may do. */
export interface Authority extends Pick<AccessToken, 'permission' | 'scope' | 'events' | 'from'> {
  /** The person, or the token of a program. */
  readonly actor: string
}

type Registry = Pick<Control, 'resources' | 'keys'>

/** A resource of another kind may hold the key, if somebody named it so. */
function found({ resources, keys }: Registry, kind: string, name: string): Resource | undefined {
  const holder = resources.get(keys.get(nameKey(kind, name))?.resource ?? '')
  return holder?.kind === kind && holder.name === name ? holder : undefined
}

/** The person of a token or login. One who was added later has only the name of its owner. */
function ownerOf(control: Registry, { definition: { owner }, createdIndex }: Resource): Resource | undefined {
  const person = found(control, PERSON_KIND, String(owner))
  return person !== undefined && person.createdIndex < createdIndex ? person : undefined
}

/** All access tokens and logins. The provider for single sign-on is of their kind too, and has no owner. */
export const allTokens = (control: Pick<Control, 'resources' | 'idsByKind'>): readonly Resource[] =>
  resourcesOfKind(control, TOKEN_KIND).filter(({ definition }) => 'owner' in definition)

/** The tokens and logins that end with a resource: those of a person, or the token itself. */
export const tokensEndingWith = (
  control: Pick<Control, 'resources' | 'idsByKind'>,
  resource: Resource
): readonly Resource[] =>
  allTokens(control).filter(({ id, definition }) =>
    resource.kind === PERSON_KIND ? definition['owner'] === resource.name : id === resource.id
  )

export function expiryOfToken(token: Resource): EntryBodies['resource-changed'] {
  const { id, name, tags, parent, keys, version: from } = token
  return { id, name, tags, parent, keys, from, definition: { ...token.definition, expiresAt: 0 } }
}

/** The one entry that ends a token. One with resources below it cannot be removed, so it expires. */
export const endOfToken = (control: Pick<Control, 'resources' | 'children'>, token: Resource): TokenEnd =>
  childrenOf(control, token.id).length === 0
    ? { type: 'resource-removed', body: { id: token.id, from: token.version } }
    : { type: 'resource-changed', body: expiryOfToken(token) }
type TokenEnd = RoleWrite & { readonly type: 'resource-removed' | 'resource-changed' }

const isPermission = (value: unknown): value is Permission => PERMISSIONS.some(one => one === value)

/**
 * Find the login that somebody showed.
 *
 * @param hash - the hash of its proof
 * @returns null when it was used, has expired or never existed; callers are not told which
 */
export function findLogin(
  control: Registry,
  name: string,
  hash: string,
  now: number
): { readonly resource: Resource; readonly login: Login } | null {
  const resource = found(control, TOKEN_KIND, name)
  const { login, permission, owner, expiresAt, tokenMs } = resource?.definition ?? {}
  if (resource === undefined || login !== hash || !isPermission(permission) || typeof owner !== 'string') return null
  if (typeof expiresAt !== 'number' || now >= expiresAt || !Number.isSafeInteger(tokenMs)) return null
  if (ownerOf(control, resource) === undefined) return null
  return { resource, login: { login: hash, permission, owner, expiresAt, tokenMs: tokenMs as number } }
}

export const includesPermission = (one: TokenPermission, other: TokenPermission): boolean =>
  isPermission(one) && isPermission(other) ? PERMISSIONS.indexOf(one) >= PERMISSIONS.indexOf(other) : one === other

/** Deployers and producers have no owner: their grants could give a person more than that person may do. */
function rightsIn(definition: Resource['definition']): Pick<AccessToken, 'permission' | 'scope' | 'events'> | null {
  const { permission, owner } = definition
  if (isPermission(permission)) return { permission }
  if (owner !== '') return null
  const events = readEventTypes(definition['events'])
  if (permission === 'producer' && events !== null) return { permission, events }
  const scope = readScope(definition['scope'])
  return permission === 'deployer' && scope !== null ? { permission, scope } : null
}

/** @returns null for a definition that somebody wrote by hand, and that is no token */
export function readAccessToken({ definition }: Pick<Resource, 'definition'>): AccessToken | null {
  const { hash, owner, expiresAt, from } = definition
  const rights = rightsIn(definition)
  if (typeof hash !== 'string' || !/^[0-9a-f]{64}$/.test(hash) || rights === null) return null
  if (typeof owner !== 'string' || !Number.isSafeInteger(expiresAt)) return null
  if (from === undefined) return { hash, ...rights, owner, expiresAt: expiresAt as number }
  const networks = Array.isArray(from) ? from.filter(one => typeof one === 'string') : []
  return { hash, ...rights, owner, expiresAt: expiresAt as number, from: networks }
}

/** The types that a producer's token names; none for any other name. */
export function eventsOfToken(control: Registry, name: string): readonly string[] {
  const resource = found(control, TOKEN_KIND, name)
  return (resource && readAccessToken(resource)?.events) ?? []
}

/** Whether a token exists and has this hash of its proof, although it may not be valid. */
export const hasProof = (control: Registry, name: string, hash: string): boolean =>
  found(control, TOKEN_KIND, name)?.definition['hash'] === hash

/**
 * Check a token. A person has the permission of the token, and at most that of the person.
 *
 * @param hash - the hash of the proof that the caller showed
 * @returns why it is not valid, for the log of the agent; callers are not told
 */
export function authorityOf(control: Registry, name: string, hash: string, now: number): Authority | string {
  const resource = found(control, TOKEN_KIND, name)
  const token = resource === undefined ? null : readAccessToken(resource)
  if (resource === undefined || token === null) return 'there is no such token'
  if (token.hash !== hash) return 'its secret is wrong'
  if (now >= token.expiresAt) return 'it has expired'
  const from = token.from === undefined ? {} : { from: token.from }
  const limits = { ...(token.scope && { scope: token.scope }), ...(token.events && { events: token.events }) }
  if (token.owner === '') return { actor: `token:${name}`, permission: token.permission, ...from, ...limits }
  const own = ownerOf(control, resource)?.definition['permission']
  if (!isPermission(own)) return `its owner ${token.owner} was removed`
  const permission = includesPermission(own, token.permission) ? token.permission : own
  return { actor: `person:${token.owner}`, permission, ...from }
}

/** Whether the actor of an entry is an admin or root on a node, or a role that writes for one of them. */
export function isAdminActor(control: Registry, actor: string): boolean {
  const [, type, name = ''] = /^(account|local|person|token):([^@ ]+)/.exec(actor) ?? []
  if (type !== 'person' && type !== 'token') return type !== undefined
  return found(control, type === 'person' ? PERSON_KIND : TOKEN_KIND, name)?.definition['permission'] === 'admin'
}
