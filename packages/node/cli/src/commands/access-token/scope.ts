/** The scope of a token with the permission `deployer`: its options, and its description. */
import {
  formatExactSize, isAppPattern, isHostPattern, parseSize, SCOPE_GRANTS, SCOPE_PATTERNS_MAX, type TokenScope
} from '@hivemind/base'
import { chosen, type OptionTable, usageError, type Values } from '@hivemind/command'

const MIB = 1_048_576
const QUOTA = { memory: '8GiB', disk: '64GiB' } as const

export const scopeOptions = {
  apps: { kind: 'text', value: 'NAMES', repeats: ',', about: 'For a deployer: its applications, such as shop-pr-*.' },
  hosts: {
    kind: 'text', value: 'HOSTS', repeats: ',',
    about: 'For a deployer: the hosts of its routes, such as *.pr.example.com. The default is none.'
  },
  grant: {
    kind: 'text', value: 'GRANTS', repeats: ',',
    about: `For a deployer: what else it may use: ${SCOPE_GRANTS.join(', ')}.`
  },
  memory: { kind: 'text', value: 'SIZE', about: `For a deployer: memory of all its applications; by default ${QUOTA.memory}.` },
  disk: { kind: 'text', value: 'SIZE', about: `For a deployer: their disks and volumes; by default ${QUOTA.disk}.` }
} as const satisfies OptionTable

const itemsIn = (text: string | undefined): string[] => [...new Set(text?.split(',').map(one => one.trim()))]

function patternsIn (option: string, text: string | undefined, isValid: typeof isAppPattern, like: string): string[] {
  const patterns = itemsIn(text)
  const wrong = patterns.find(one => !isValid(one))
  if (wrong !== undefined)
    throw usageError(`${option} has "${wrong}", expected a name in lower case with at most one *, such as ${like}`)
  if (patterns.length > SCOPE_PATTERNS_MAX) throw usageError(`${option} has more than ${SCOPE_PATTERNS_MAX} names`)
  return patterns
}

function mibIn (option: string, text: string): number {
  const mib = Math.floor(parseSize(text) / MIB)
  if (mib === 0) throw usageError(`${option} is "${text}", expected a size with its unit, such as 4GiB`)
  return mib
}

/** @returns undefined for the other permissions @throws {HivemindError} HIVE_CLI_USAGE */
export function scopeIn (permission: string, options: Values<typeof scopeOptions>): TokenScope | undefined {
  if (permission !== 'deployer') {
    const stray = (Object.keys(scopeOptions) as Array<keyof typeof options>).find(name => options[name] !== undefined)
    if (stray !== undefined) throw usageError(`--${stray} needs --permission deployer: no other token can be limited`)
    return undefined
  }
  if (options.apps === undefined) throw usageError('a deployer needs --apps, such as --apps \'shop-pr-*\'')
  return {
    apps: patternsIn('--apps', options.apps, isAppPattern, 'shop-pr-*'),
    hosts: patternsIn('--hosts', options.hosts, isHostPattern, '*.pr.example.com'),
    grants: itemsIn(options.grant).map(grant => chosen('--grant', grant, SCOPE_GRANTS)),
    memoryMiB: mibIn('--memory', options.memory ?? QUOTA.memory), diskMiB: mibIn('--disk', options.disk ?? QUOTA.disk)
  }
}

export const scopeText = ({ apps, hosts, grants, memoryMiB, diskMiB }: TokenScope): string => [
  `apps ${apps.join()}`, `hosts ${hosts.join() || 'none'}`, `grants ${grants.join() || 'none'}`,
  `memory ${formatExactSize(memoryMiB * MIB)}`, `disk ${formatExactSize(diskMiB * MIB)}`
].join('; ')
