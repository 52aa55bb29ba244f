/**
 * What `access-token`, `person` and `auth` share: the options for a permission, for the scope of a deployer and for
 * the events of a producer, and the revocation of all tokens of a person.
 */
import type { Client } from '@hivemind/api'
import type { RoutePermission } from '@hivemind/api/internal'
import {
  eventTypesFlaw,
  formatExactSize,
  isAppPattern,
  isHostPattern,
  parseSize,
  SCOPE_GRANTS,
  SCOPE_PATTERNS_MAX,
  type TokenScope
} from '@hivemind/base'
import { chosen, type OptionTable, usageError, type Values } from '@hivemind/command'
import { reasonOf } from '@hivemind/command/output'

const CHOICES = ['viewer', 'operator', 'admin'] as const satisfies readonly RoutePermission[]

export const permissionOption = {
  kind: 'text',
  value: 'PERMISSION',
  choices: CHOICES,
  default: 'viewer',
  about:
    'A viewer can read; an operator can also manage tasks, processes, drains and users; an admin can do everything.'
} as const

export const permissionIn = (text: string): (typeof CHOICES)[number] => chosen('--permission', text, CHOICES)

/** Only a token can be a deployer or a producer. */
export const tokenPermissionOption = {
  kind: 'text',
  value: 'PERMISSION',
  choices: [...CHOICES, 'deployer', 'producer'],
  default: 'viewer',
  defaultWith: { events: 'producer' },
  about:
    `${permissionOption.about} A deployer sees and changes only the applications in --apps. A producer only appends ` +
    'the types in --events. With --events, the default is producer.'
} as const

/**
 * Revoke all tokens of a person. The caller's own token goes last, because the other revocations need it.
 *
 * @returns their names
 */
export async function revokeTokensOf(client: Client, person: string, reason: string | undefined): Promise<string[]> {
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  const tokens = items.filter(({ definition }) => definition['owner'] === person)
  const own = tokens.length < 2 ? undefined : (await client.call('access-show')).item.token?.name
  for (const { id } of tokens.toSorted((one, other) => Number(one.name === own) - Number(other.name === own)))
    await client.call('resource-remove', { params: { name: id }, query: reasonOf(reason) })
  return tokens.map(({ name }) => name)
}

const MIB = 1_048_576
const QUOTA = { memory: '8GiB', disk: '64GiB' } as const

export const scopeOptions = {
  apps: { kind: 'text', value: 'NAMES', repeats: ',', about: 'For a deployer: its applications, such as shop-pr-*.' },
  hosts: {
    kind: 'text',
    value: 'HOSTS',
    repeats: ',',
    about: 'For a deployer: the hosts of its routes, such as *.pr.example.com. The default is none.'
  },
  grant: {
    kind: 'text',
    value: 'GRANTS',
    repeats: ',',
    about: `For a deployer: additional grants: ${SCOPE_GRANTS.join(', ')}.`
  },
  memory: {
    kind: 'text',
    value: 'SIZE',
    about: `For a deployer: the memory quota for all its applications; by default ${QUOTA.memory}.`
  },
  disk: {
    kind: 'text',
    value: 'SIZE',
    about: `For a deployer: the quota for disks and volumes; by default ${QUOTA.disk}.`
  }
} as const satisfies OptionTable

const itemsIn = (text: string | undefined): string[] => [...new Set(text?.split(',').map(one => one.trim()))]

function patternsIn(option: string, text: string | undefined, isValid: typeof isAppPattern, like: string): string[] {
  const patterns = itemsIn(text)
  const wrong = patterns.find(one => !isValid(one))
  if (wrong !== undefined)
    throw usageError(`${option} contains "${wrong}", expected a lower-case name with at most one *, such as ${like}`)
  if (patterns.length > SCOPE_PATTERNS_MAX) throw usageError(`${option} has more than ${SCOPE_PATTERNS_MAX} names`)
  return patterns
}

function mibIn(option: string, text: string): number {
  const mib = Math.floor(parseSize(text) / MIB)
  if (mib === 0) throw usageError(`${option} is "${text}", expected a size with its unit, such as 4GiB`)
  return mib
}

/** @returns undefined for the other permissions @throws {HivemindError} HIVE_CLI_USAGE */
export function scopeIn(permission: string, options: Values<typeof scopeOptions>): TokenScope | undefined {
  if (permission !== 'deployer') {
    const stray = (Object.keys(scopeOptions) as Array<keyof typeof options>).find(name => options[name] !== undefined)
    if (stray !== undefined)
      throw usageError(`--${stray} needs --permission deployer: no other token is limited to applications`)
    return undefined
  }
  if (options.apps === undefined) throw usageError("a deployer needs --apps, such as --apps 'shop-pr-*'")
  return {
    apps: patternsIn('--apps', options.apps, isAppPattern, 'shop-pr-*'),
    hosts: patternsIn('--hosts', options.hosts, isHostPattern, '*.pr.example.com'),
    grants: itemsIn(options.grant).map(grant => chosen('--grant', grant, SCOPE_GRANTS)),
    memoryMiB: mibIn('--memory', options.memory ?? QUOTA.memory),
    diskMiB: mibIn('--disk', options.disk ?? QUOTA.disk)
  }
}

export const eventsOption = {
  kind: 'text',
  value: 'TYPES',
  repeats: ',',
  about: 'Create a producer token, which can only append events of these types, such as customer.signed-up.'
} as const

/** @returns undefined for the other permissions @throws {HivemindError} HIVE_CLI_USAGE */
export function eventsIn(permission: string, text: string | undefined): string[] | undefined {
  if (permission !== 'producer') {
    if (text === undefined) return undefined
    throw usageError(
      `--events creates a producer token, which has no other permission: remove --permission ${permission}`
    )
  }
  if (text === undefined) throw usageError('a producer needs --events, such as --events customer.signed-up')
  const types = itemsIn(text)
  const flaw = eventTypesFlaw(types)
  if (flaw !== null) throw usageError(`--events: ${flaw}`)
  return types
}

export const scopeText = ({ apps, hosts, grants, memoryMiB, diskMiB }: TokenScope): string =>
  [
    `apps ${apps.join()}`,
    `hosts ${hosts.join() || 'none'}`,
    `grants ${grants.join() || 'none'}`,
    `memory ${formatExactSize(memoryMiB * MIB)}`,
    `disk ${formatExactSize(diskMiB * MIB)}`
  ].join('; ')
