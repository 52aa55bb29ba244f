/**
 * Decides who may use the proxies, with which keys, and where to.
 *
 * Pure: the same users, settings and time give the same result on each node.
 */
import { isDeepStrictEqual } from 'node:util'
import { decideAdmission } from './admission.ts'
import { expiryTime } from './expiry.ts'
import { type PublicKey, parsePublicKeys } from './public-key.ts'
import type { User } from './user.ts'

/** What the proxies allow a user. */
export interface Access {
  readonly id: string
  readonly name: string
  /** Why the user may not log in; null for one who may. */
  readonly refusal: string | null
  readonly keys: readonly PublicKey[]
  readonly targets: readonly string[]
  /** What is wrong with single keys. */
  readonly problems: readonly string[]
}

export const GROUP = /^[a-z0-9][a-z0-9._-]{0,62}$/

/** Where every user may connect to, and where the users of each group may as well. */
export interface TargetSettings {
  readonly targets: readonly string[]
  readonly groups: Readonly<Record<string, readonly string[]>>
}

const NAME = /^[a-z0-9_][a-z0-9._-]{0,62}$/

/** @returns what the proxies allow each user at that time, sorted by name */
export function decideAccess(users: readonly User[], settings: TargetSettings, now: number): readonly Access[] {
  const changed = updateLastResult(users, settings, now)
  if (changed !== null) return changed
  const owners = new Map<string, string>()
  const access = oldestFirst(users)
    .map(user => decideOne(user, claimKeys(user, owners), settings, now))
    .sort(byName)
  lastResults.set(settings, { users, access, from: now, until: nextChange(users, now) })
  return access
}

const byName = (one: Pick<User, 'name'>, other: Pick<User, 'name'>): number => (one.name < other.name ? -1 : 1)
const ageRankOf = ({ createdIndex }: User): number => createdIndex ?? Number.MAX_SAFE_INTEGER

/** The order in which users claim keys. If two have the same key, a newcomer must not take it from its owner. */
const oldestFirst = (users: readonly User[]): readonly User[] =>
  users.toSorted((one, other) => ageRankOf(one) - ageRankOf(other) || byName(one, other))

function decideOne(user: User, own: ReadKeys, settings: TargetSettings, now: number): Access {
  const before = decisions.get(user)
  if (before?.own === own && before.settings === settings && before.from <= now && now < before.until)
    return before.access
  const { keys, problems } = own
  const targets = targetsOf(user, settings)
  const refusal = refusalOf(user, keys, targets, problems, now)
  const access = { id: user.id, name: user.name, keys, targets, problems, refusal }
  decisions.set(user, { own, settings, from: now, until: nextChange([user], now), access })
  return access
}

/** The last result for each settings object. Usually only one of thousands of users has changed since. */
const lastResults = new WeakMap<
  TargetSettings,
  {
    readonly users: readonly User[]
    readonly access: readonly Access[]
    readonly from: number
    readonly until: number
  }
>()

/**
 * The fast path: decide again only about changed users.
 *
 * @returns null if users were added or removed, a name or key has changed, or the last result has expired
 */
function updateLastResult(users: readonly User[], settings: TargetSettings, now: number): readonly Access[] | null {
  const last = lastResults.get(settings)
  if (last === undefined || last.users.length !== users.length || now < last.from || now >= last.until) return null
  const access = [...last.access]
  for (const [index, user] of users.entries()) {
    const before = last.users[index]
    if (user === before) continue
    const decision = before === undefined ? undefined : decisions.get(before)
    if (decision === undefined || user.id !== before?.id || user.name !== before.name) return null
    if (!isDeepStrictEqual(user.keys, before.keys)) return null
    const place = access.indexOf(decision.access)
    if (place === -1) return null // Other settings have been tried meanwhile.
    access[place] = decideOne(user, decision.own, settings, now)
  }
  lastResults.set(settings, { users, access, from: now, until: nextChange(users, now) })
  return access
}

interface ReadKeys {
  readonly keys: readonly PublicKey[]
  readonly problems: readonly string[]
}
interface Decision {
  readonly own: ReadKeys
  readonly settings: TargetSettings
  readonly from: number
  readonly until: number
  readonly access: Access
}

/** Caches by user, so that a change of one user does not parse the keys of thousands again. */
const parsedKeys = new WeakMap<User, ReadKeys>()
const decisions = new WeakMap<User, Decision>()

/** All keys of a user, also those that belong to another one. */
export function keysOf(user: User): ReadKeys {
  const before = parsedKeys.get(user)
  if (before !== undefined) return before
  const problems: string[] = []
  const keys = new Map<string, PublicKey>()
  for (const text of user.keys) {
    try {
      for (const key of parsePublicKeys(text)) keys.set(key.blob, key)
    } catch (error) {
      problems.push((error as Error).message)
    }
  }
  const read = { keys: [...keys.values()], problems }
  parsedKeys.set(user, read)
  return read
}

/**
 * The keys of a user, without those that another user has claimed first. The key identifies who logs in, so it can have
 * only one owner.
 *
 * @param owners - the owner of each key so far; the keys of this user are added
 */
export function claimKeys(user: User, owners: Map<string, string>): ReadKeys {
  const { keys, problems } = keysOf(user)
  const taken = keys.filter(({ blob }) => (owners.get(blob) ?? user.name) !== user.name)
  for (const { blob } of keys) if (!owners.has(blob)) owners.set(blob, user.name)
  if (taken.length === 0) return keysOf(user)
  return {
    keys: keys.filter(key => !taken.includes(key)),
    problems: [
      ...problems,
      ...taken.map(({ blob, fingerprint }) => `key ${fingerprint} belongs to ${owners.get(blob)}`)
    ]
  }
}

export const targetsOf = ({ groups }: User, { targets, groups: byGroup }: TargetSettings): string[] => [
  ...new Set([...targets, ...groups.flatMap(group => (Object.hasOwn(byGroup, group) ? (byGroup[group] ?? []) : []))])
]

function refusalOf(
  user: User,
  keys: readonly PublicKey[],
  targets: readonly string[],
  problems: readonly string[],
  now: number
): string | null {
  const nameProblem = problemOfName(user)
  if (nameProblem !== null) return nameProblem
  // A proxy knows only its own traffic. Quotas reach it as a suspension, which `accounts/enforcement.ts` writes.
  const admission = decideAdmission(user, null, now)
  if (!admission.admitted) return admission.reason
  if (isSuspended(user, now)) return user.suspended
  if (keys.length === 0) return problems[0] ?? 'has no key'
  return targets.length > 0
    ? null
    : 'has no target: set the role\'s "targets", or "groups" for one of the user\'s groups'
}

/** @returns what is wrong with the name of a user; null for nothing */
export const problemOfName = ({ name }: Pick<User, 'name'>): string | null =>
  NAME.test(name)
    ? null
    : `the name "${name.slice(0, 80)}" is invalid; expected 1 to 63 lower-case letters, digits, ".", "_" and "-"`

/** When a suspension ends; Infinity if it does not end by itself. */
const suspensionEnd = ({ suspendedUntil }: User): number => expiryTime(suspendedUntil)

/** Whether the role `accounts` refuses the user now. */
export const isSuspended = (user: User, now: number): boolean => user.suspended !== '' && !(suspensionEnd(user) <= now)

/** The next time at which somebody's access ends or returns by itself; Infinity for never. */
export const nextChange = (users: readonly User[], now: number): number => {
  let next = Infinity
  for (const user of users) {
    if (!user.enabled) continue
    for (const time of [expiryTime(user.expires), suspensionEnd(user)]) if (time > now && time < next) next = time
  }
  return next
}

/** What commands answer about one user. */
export function describeUser(user: User, users: readonly User[], settings: TargetSettings, now: number) {
  const isNew = !users.some(({ id }) => id === user.id)
  const all = isNew ? [...users, user] : users.map(one => (one.id === user.id ? user : one))
  const access = decideAccess(all, settings, now).find(({ id }) => id === user.id)
  const keys =
    access?.keys.map(
      ({ fingerprint, comment, from }) =>
        `${fingerprint} ${comment}`.trim() + (from === undefined ? '' : ` (from ${from})`)
    ) ?? []
  const { refusal = null, targets = [], problems = [] } = access ?? {}
  return {
    name: user.name,
    access: refusal ?? 'allowed',
    groups: user.groups,
    expires: user.expires,
    quota: user.quota,
    keys,
    targets,
    problems
  }
}

/** @returns why a user cannot be written like this; null when that is possible */
export function userProblem(user: User, users: readonly User[]): string | null {
  const present = users.find(({ id }) => id === user.id)
  if (onlyDisables(user, present)) return null
  return problemOfName(user) ?? fieldProblem(user) ?? keysOf(user).problems[0] ?? takenKeyProblem(user, present, users)
}

const hasKey = (user: User, { blob }: PublicKey): boolean => keysOf(user).keys.some(key => key.blob === blob)

function takenKeyProblem(user: User, present: User | undefined, users: readonly User[]): string | null {
  const { keys } = keysOf(user)
  // A user who has several keys of others must be able to give them up one at a time.
  const onlyRemoves =
    present !== undefined && keys.length < keysOf(present).keys.length && keys.every(key => hasKey(present, key))
  for (const key of onlyRemoves ? [] : keys) {
    const [owner] = oldestFirst(users.filter(other => hasKey(other, key)))
    // A new user with the owner's name is refused for that name, unless it repeats the owner's creation.
    if (owner !== undefined && owner !== present && owner.name !== user.name)
      return `key ${key.fingerprint} belongs to ${owner.name}`
  }
  return null
}

export interface SharedKey {
  readonly fingerprint: string
  readonly owner: string
  /** The newer user, for whom the key does not work. */
  readonly user: string
}

export function sharedKeys(users: readonly User[]): readonly SharedKey[] {
  const owners = new Map<string, string>()
  const shared: SharedKey[] = []
  for (const user of oldestFirst(users))
    for (const { blob, fingerprint } of keysOf(user).keys) {
      const owner = owners.get(blob)
      if (owner === undefined) owners.set(blob, user.name)
      else shared.push({ fingerprint, owner, user: user.name })
    }
  return shared
}

/** Whether a change takes access away and does nothing else. That must be possible whatever is wrong with the user. */
export const onlyDisables = (user: User, present: User | undefined): boolean =>
  !user.enabled &&
  present !== undefined &&
  isDeepStrictEqual({ ...present, ...user }, { ...present, enabled: user.enabled, reason: user.reason })

/** @returns what is wrong with the groups, the expiry or the quota of a user; null for nothing */
export function fieldProblem(user: User): string | null {
  const group = user.groups.find(group => !GROUP.test(group))
  if (group !== undefined) return `"${group}" is not a valid group name; expected a name such as dba`
  // At time 0 and without usage, no valid limit has been reached. So a refusal means that a field is malformed.
  const admission = decideAdmission({ ...user, enabled: true }, {}, 0)
  return admission.admitted ? null : admission.reason
}
