/** The *access rules* of a route: its password, its networks, and the directives that admit or deny clients. Pure. */
import { containsRange, hostBitsFlaw, parseRange } from '../address-range.ts'
import { PRIVATE_NETWORKS } from './claim.ts'
import { DIRECTIVES_MAX } from './route.ts'

/** A capability of the deployer: it records access rules, moves routes, and knows `auth`, `redirect` and `compress`. */
export const ROUTE_ACCESS = 'deployer.route-access/1'

/** A capability of the deployer: it stores who owns the allow list of a route, and a record of access rules. */
export const RULE_OWNERS = 'deployer.rule-owners/1'

/**
 * On the route of an application: who owns its allow list, below any `allow` of the file. With `file`, the list stands
 * for `public: false` and ends with that. With `route`, it was set by hand or inherited, and stays.
 */
export const ALLOW_OWNER_TAG = 'hivemind-allow-owner'
export type AllowOwner = 'file' | 'route'

export const isPrivateList = (allow: unknown): boolean => textsOf(allow).join() === PRIVATE_NETWORKS.join()

/**
 * Whether a list stands for `public: false`. A direct write can replace the list, and leave the tag as it was. Routes
 * that release 0.1.5 has stored have no tag, and their private networks count as those of a file.
 */
export const isDeclaredPrivate = (allow: unknown, tags: Readonly<Record<string, string>>): boolean =>
  (tags[ALLOW_OWNER_TAG] ?? 'file') === 'file' && isPrivateList(allow)

/** The addresses of a list that are private. */
export function privatePartOf(allow: readonly string[]): string[] {
  const inside = (inner: readonly string[], outer: readonly string[]): string[] =>
    inner.filter(one => outer.some(other => containsRange(parseRange(other), parseRange(one))))
  return [...new Set([...inside(allow, PRIVATE_NETWORKS), ...inside(PRIVATE_NETWORKS, allow)])]
}

export interface Access {
  /** The name of a secret; empty for no password. */
  readonly auth: string
  readonly allow: readonly string[]
  /** Only `allow`, `deny` and `satisfy`, in their order. */
  readonly directives: readonly string[]
}

export const OPEN_ACCESS: Access = { auth: '', allow: [], directives: [] }

const textsOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : [])

/** Access directives have one plain argument, so quotes and spaces mean nothing in them. */
const plain = (directive: string): string => directive.replace(/["';]/g, '').trim().replace(/\s+/g, ' ')

export const isAddressRule = (directive: string): boolean => /^(allow|deny) /.test(plain(directive))
export const isAccessRule = (directive: string): boolean => /^(allow|deny|satisfy) /.test(plain(directive))

/** @param definition - of a route, which may be invalid */
export const accessIn = ({ auth, allow, directives }: Readonly<Record<string, unknown>>): Access => ({
  auth: typeof auth === 'string' ? auth : '',
  allow: textsOf(allow),
  directives: textsOf(directives).filter(isAccessRule).map(plain)
})

/** The fields for the definition of a route, without the empty ones. */
export const accessFields = ({ auth, allow, directives }: Access): Partial<Access> => ({
  ...(auth !== '' && { auth }),
  ...(allow.length > 0 && { allow }),
  ...(directives.length > 0 && { directives })
})

/** nginx obeys the first rule that matches a client, so those after one for all clients have no effect. */
function addressRules({ allow, directives }: Access): readonly string[] {
  const rules = allow.length > 0 ? [...allow.map(one => `allow ${one}`), 'deny all'] : directives.filter(isAddressRule)
  return rules.slice(0, rules.findIndex(rule => rule.endsWith(' all')) + 1 || undefined)
}

const listedBy = (verb: 'allow' | 'deny', access: Access): string[] =>
  addressRules(access).flatMap(rule => (rule.startsWith(verb) ? rule.slice(verb.length + 1) : []))

const hasAllowList = (access: Access): boolean => listedBy('deny', access).includes('all')

/** The networks whose clients need no password, although the route has one. */
const exempted = (access: Access): string[] => (acceptsEither(access) ? listedBy('allow', access) : [])

/** With `satisfy any`, a password also admits a client whose address is denied. */
const acceptsEither = ({ auth, directives }: Access): boolean => auth !== '' && directives.includes('satisfy any')

export const isRestricted = (access: Access): boolean => access.auth !== '' || listedBy('deny', access).length > 0

/** Whether a client gets in that has no password, and whose address no rule names. */
export const admitsStrangers = (access: Access): boolean =>
  !hasAllowList(access) && (access.auth === '' || exempted(access).includes('all'))

export function isSameAccess(one: Access, other: Access): boolean {
  const textOf = ({ auth, allow, directives }: Access): string => JSON.stringify([auth, allow.toSorted(), directives])
  return textOf(one) === textOf(other)
}

/** Who gets in, such as `everybody` or `users with a password in private networks`. */
export function audienceOf(access: Access): string {
  const clients = clientsOf(access)
  if (access.auth === '') return clients
  const users = 'users with a password'
  if (exempted(access).includes('all')) return clients
  if (acceptsEither(access)) return exempted(access).length === 0 ? users : `${users}, and the networks of allow`
  if (hasAllowList(access)) return clients === 'nobody' ? clients : `${users} in ${clients}`
  return clients.replace('everybody', users)
}

function clientsOf(access: Access): string {
  if (!hasAllowList(access))
    return listedBy('deny', access).length === 0 ? 'everybody' : 'everybody except the addresses of deny'
  const allowed = listedBy('allow', access).sort().join()
  if (allowed === '') return 'nobody'
  return allowed === PRIVATE_NETWORKS.toSorted().join() ? 'private networks' : 'the networks of allow'
}

/** What no longer keeps clients out, such as `the password`. Another password or another list is no loss. */
export function lostRules(before: Access, after: Access): string[] {
  const needsPassword = (access: Access): boolean => access.auth !== '' && exempted(access).length === 0
  const denied = (access: Access): string[] => (acceptsEither(access) ? [] : listedBy('deny', access))
  const still = denied(after)
  const hasLostPassword = after.auth === '' ? before.auth !== '' : needsPassword(before) && !needsPassword(after)
  return [
    ...(hasLostPassword ? ['the password'] : []),
    ...denied(before)
      .filter(one => !still.includes(one) && !still.includes('all'))
      .map(one => (one === 'all' ? 'the allow list' : `"deny ${one}"`))
  ]
}

/** The networks of one allow list that an earlier one does not cover. */
export function addedNetworks(before: Access, after: Access): string[] {
  if (!hasAllowList(before) || !hasAllowList(after)) return []
  const known = listedBy('allow', before)
  const ranges = known.map(parseRange)
  return listedBy('allow', after).filter(network => {
    const range = parseRange(network)
    return !known.includes(network) && !ranges.some(outer => containsRange(outer, range))
  })
}

export const admitsMore = (access: Access, than: Access): boolean =>
  lostRules(than, access).length > 0 || addedNetworks(than, access).length > 0

const namedNetworks = ({ allow, directives }: Access): string[] => [
  ...allow,
  ...directives.filter(isAddressRule).map(rule => rule.slice(rule.indexOf(' ') + 1))
]

/** Why the definition of a route may not replace the stored one: it names a new network with host bits. */
export const routeNetworksFlaw = (
  definition: Readonly<Record<string, unknown>>,
  stored: Readonly<Record<string, unknown>>
): string | null => hostBitsFlaw(namedNetworks(accessIn(definition)), namedNetworks(accessIn(stored)))

/** Complete the rules that a route names with inherited ones. An empty `auth` or `allow` declines that part. */
export function withInherited(own: Partial<Access>, inherited: Access): Access {
  const named = { ...OPEN_ACCESS, ...own, auth: own.auth ?? inherited.auth }
  if (own.allow !== undefined || addressRules(named).some(rule => rule.endsWith(' all'))) return named
  // `satisfy any` would weaken what the route names.
  if (own.auth === undefined && named.directives.length === 0) return inherited
  if (addressRules(named).length === 0 && inherited.allow.length > 0) return { ...named, allow: inherited.allow }
  // A route cannot have both `allow` and such directives, so the list is spelled as directives.
  const directives = [...new Set([...named.directives, ...addressRules(inherited)])]
  // If they do not fit, the route admits nobody, because dropping any of them could admit too many.
  return directives.length <= DIRECTIVES_MAX ? { ...named, directives } : { ...named, directives: ['deny all'] }
}
