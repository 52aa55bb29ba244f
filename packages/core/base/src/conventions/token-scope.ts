/** The scope of an access token with the permission `deployer`: its applications, hosts, grants and quota. Pure. */

/** What such a token may use only if an admin has granted it. */
export const SCOPE_GRANTS = ['ports', 'pools', 'shadows', 'restores', 'registries', 'images', 'run', 'exec'] as const
export type ScopeGrant = (typeof SCOPE_GRANTS)[number]

export interface TokenScope {
  /** Names of applications. One `*` in a name stands for any text. */
  readonly apps: readonly string[]
  /** Hosts of routes. One `*` in the first label stands for any text without a dot. */
  readonly hosts: readonly string[]
  /** A later release may know more than `SCOPE_GRANTS`. */
  readonly grants: readonly string[]
  /** The quota of all its applications together. */
  readonly memoryMiB: number
  readonly diskMiB: number
}

export const SCOPE_PATTERNS_MAX = 32

export const isAppPattern = (text: string): boolean => /^(?=.{1,40}$)[a-z0-9-]*\*?[a-z0-9-]*$/.test(text)
export const isHostPattern = (text: string): boolean =>
  /^(?=[^.].{0,252}$)[a-z0-9_-]*\*?[a-z0-9_-]*(\.[a-z0-9_-]+)*$/.test(text)

const isList = (value: unknown, isItem: (text: string) => boolean): value is readonly string[] =>
  Array.isArray(value) &&
  value.length <= SCOPE_PATTERNS_MAX &&
  value.every(one => typeof one === 'string' && isItem(one))
const isAmount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0

/** @returns null if it is no scope */
export function readScope(value: unknown): TokenScope | null {
  const { apps, hosts, grants, memoryMiB, diskMiB } = Object(value) as Partial<Record<string, unknown>>
  if (!isList(apps, isAppPattern) || !isList(hosts, isHostPattern) || !isList(grants, () => true)) return null
  return isAmount(memoryMiB) && isAmount(diskMiB) ? { apps, hosts, grants, memoryMiB, diskMiB } : null
}

function matches(pattern: string, name: string): boolean {
  const [head = '', tail] = pattern.split('*')
  if (tail === undefined) return name === pattern
  const end = name.length - tail.length
  return (
    end >= head.length && name.startsWith(head) && name.endsWith(tail) && !name.slice(head.length, end).includes('.')
  )
}

/**
 * The names that a token must cover to reach an application. A copy that hivemind makes for itself has its owner in its
 * name, because its logs and problems outlive every resource. The clone `APP.shadow-3` counts as `APP`. The copy
 * `APP-verify-f8aff0` needs its own name too, since a person could choose that name for an unrelated application.
 * In `HEAD-verify-x8aff0`, only the first 26 characters of the owner are left. `HEAD*` stands for all names that begin
 * so, and only a pattern that covers them all matches it.
 */
function ownersOf(app: string): readonly string[] {
  const name = app.replace(/\.shadow-\d+$/, '')
  return [name, name.replace(/-verify-[0-9a-f]{6}$/, '').replace(/^(.{26})-verify-x[0-9a-f]{5}$/, '$1*')]
}

/**
 * @param scope - undefined for a caller who is not limited by one
 * @param app - undefined for something that belongs to no application
 */
export const coversApp = (scope: Pick<TokenScope, 'apps'> | undefined, app: string | undefined): boolean =>
  scope === undefined || (!!app && ownersOf(app).every(owner => scope.apps.some(pattern => matches(pattern, owner))))

export const coversHost = ({ hosts }: TokenScope, host: string): boolean =>
  hosts.some(pattern => matches(pattern, host))

/** @param scope - undefined for a caller who is not limited by one */
export const isGranted = (scope: Pick<TokenScope, 'grants'> | undefined, grant: ScopeGrant): boolean =>
  scope === undefined || scope.grants.includes(grant)
