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

/** Why a pool makes no sense, or null. */
export function poolProblem ({ minimum, maximum, freeLow, freeHigh, service, announcements }: Pool): string | null {
  if (minimum > maximum) return `minimum is ${minimum}, above the maximum of ${maximum}`
  if (freeLow > freeHigh) return `freeLow is ${freeLow}, above freeHigh of ${freeHigh}`
  if (service !== '' && minimum === 0) return 'minimum is 0, and nothing would answer requests to its service'
  try {
    for (const one of announcements) nextStart(one, 0)
  } catch (error) { return `announcements: ${(error as Error).message}` }
  return null
}
