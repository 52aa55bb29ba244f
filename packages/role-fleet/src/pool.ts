/** The resources of the fleet, `pool` and `machine`, and their schemas. */
import { CLOUD_NAMES } from '@hivemind/clouds'
import { type DefinitionOf, defineKind, MACHINE, POOL } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { nextStart } from './scaling/announcements.ts'

/** The providers that pools can name. */
export const PROVIDERS = [...CLOUD_NAMES, 'local'] as const
export type ProviderName = typeof PROVIDERS[number]

const provider = z.enum(PROVIDERS).describe('Provider of the machines.')

/** The kinds as the log checks them: with the providers of this release. */
export const POOLS = defineKind(POOL.name, { ...POOL.schema.shape, provider })
export const MACHINES = defineKind(MACHINE.name, { ...MACHINE.schema.shape, provider })
export type Pool = DefinitionOf<typeof POOLS>
export type MachineDefinition = DefinitionOf<typeof MACHINES>

export interface PoolRow extends Pool, Pick<ResourceRow, 'id' | 'name' | 'changedIndex'> {}
export interface MachineRow extends MachineDefinition { readonly name: string, readonly row: ResourceRow }

/** A size in a region. */
export interface Offer { readonly size: string, readonly region: string }

/** What a pool may order, the preferred one first. Another size is nearer to its users than another region. */
export const offersOf = ({ size, region, fallbackSizes = [], fallbackRegions = [] }: Pool): readonly Offer[] =>
  [...new Set([region, ...fallbackRegions])].flatMap(region =>
    [...new Set([size, ...fallbackSizes])].map(size => ({ size, region })))

/**
 * Machines that cost money, or soon will. One that was never created only stays in the log so that it is deleted if it
 * appears after all, and takes no place under a maximum or a budget.
 */
export const billedOf = (machines: readonly MachineRow[]): readonly MachineRow[] =>
  machines.filter(({ state, instance }) => state !== 'failed' || instance !== '')

/** Why a pool makes no sense, or null. */
export function poolProblem (pool: Pool): string | null {
  const { minimum, maximum, freeLow, freeHigh, service, announcements, ports = [] } = pool
  if (minimum > maximum) return `minimum is ${minimum}, above the maximum of ${maximum}`
  if (freeLow > freeHigh) return `freeLow is ${freeLow}, above freeHigh of ${freeHigh}`
  if (service !== '' && minimum === 0) return 'minimum is 0, and nothing would answer requests to its service'
  const port = ports.find(port => !isPortRange(port))
  if (port !== undefined) return `ports: expected numbers up to 65535, the lower one first, found ${port}`
  try {
    for (const one of announcements) nextStart(one, 0)
  } catch (error) { return `announcements: ${(error as Error).message}` }
  return null
}

function isPortRange (port: string): boolean {
  const [first = 0, last] = port.split('-').map(part => Number.parseInt(part, 10))
  return (last ?? first) <= 65_535 && (last === undefined || first < last)
}

/** Why a pool may not be written beside the others, or null. The log checks its schema. */
export function poolRowProblem (
  { name, definition }: Pick<ResourceRow, 'name' | 'definition'>, pools: readonly PoolRow[]
): string | null {
  if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
    return `pool "${name}": expected at most 40 lower-case letters, digits and dashes`
  const { data } = POOLS.schema.safeParse(definition)
  if (data === undefined) return null
  const other = data.service === '' ? undefined
    : pools.find(other => other.name !== name && other.service === data.service)
  return other === undefined ? poolProblem(data) : `pool ${other.name} is for service ${data.service} already`
}
