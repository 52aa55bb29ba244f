/** What the commands of the role have in common: their context, pools by name, and amounts of money. */
import { type Ask, type AskContext, notFound } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { followsConnections, type PoolRow } from '../pool.ts'
import type { FleetView } from '../view.ts'

export type CommandContext = AskContext<Config, FleetView>
export type FleetAsks = Readonly<Record<string, Ask<Config, FleetView>>>

export const poolName = z.string().describe('Name of the pool.')

export const unknownPool = ({ poolNames }: FleetView, name: string): Error =>
  notFound(`there is no pool "${name.slice(0, 80)}"; the pools are: ${poolNames.join(', ') || 'none'}`)

export function findPool (view: FleetView, name: string): PoolRow {
  const pool = view.pools.find(pool => pool.name === name)
  if (pool !== undefined) return pool
  const invalid = view.invalid.find(pool => pool.name === name)
  if (invalid === undefined) throw unknownPool(view, name)
  throw new Error(`pool ${name} cannot be used: ${invalid.problem}; correct it with hivemind pool change`)
}

/** The pool of a simulation, which begins without machines and has no spares. */
export function simulatedPool (view: FleetView, name: string): PoolRow {
  const pool = findPool(view, name)
  if (pool.service === '' && !followsConnections(pool))
    throw new Error(`pool ${name} follows neither connections nor a service, so there is nothing to simulate`)
  return { ...pool, spares: 0 }
}
