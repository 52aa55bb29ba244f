/** What the commands of the role have in common: their context, pools by name, and recorded decisions. */
import { type Ask, type AskContext, notFound } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { DECISION_EVENT, type RecordedDecision, readDecision } from '../policy/decision-log.ts'
import { followsConnections, hasService, type Pool, type PoolRow } from '../pool.ts'
import { serviceLoad } from '../reports/service-load.ts'
import type { FleetView } from '../view.ts'

export type CommandContext = AskContext<Config, FleetView>
export type FleetAsks = Readonly<Record<string, Ask<Config, FleetView>>>

export const poolName = z.string().describe('Name of the pool.')

export const unknownPool = ({ poolNames }: FleetView, name: string): Error =>
  notFound(`there is no pool "${name.slice(0, 80)}"; the pools are: ${poolNames.join(', ') || 'none'}`)

export function findPool(view: FleetView, name: string): PoolRow {
  const pool = view.pools.find(pool => pool.name === name)
  if (pool !== undefined) return pool
  const invalid = view.invalid.find(pool => pool.name === name)
  if (invalid === undefined) throw unknownPool(view, name)
  throw new Error(`pool ${name} cannot be used: ${invalid.problem}; correct it with hivemind pool change`)
}

/** The pool of a simulation, which begins without machines and has no spares. */
export function simulatedPool(view: FleetView, name: string): PoolRow {
  const pool = findPool(view, name)
  if (!hasService(pool) && !followsConnections(pool))
    throw new Error(`pool ${name} does not scale by connections or by a service, so there is nothing to simulate`)
  return { ...pool, spares: 0 }
}

export const HISTORY_MAX = 1_000
export type HistoryRow = RecordedDecision & { readonly index: number }

export async function readHistory({ history }: CommandContext, pool?: string): Promise<readonly HistoryRow[]> {
  return (await history(DECISION_EVENT, HISTORY_MAX)).flatMap(({ index, payload }) => {
    const record = readDecision(payload)
    return record === null || (pool !== undefined && record.pool !== pool) ? [] : [{ ...record, index }]
  })
}

/** The longest baseline among the routes to the service of a pool; null while none is known. */
export function longestBaselineMs(pool: Pool, { balancers }: FleetView): number | null {
  const load = serviceLoad(pool, balancers)
  const baselines = typeof load === 'string' ? [] : load.routes.flatMap(({ baselineMs }) => baselineMs ?? [])
  return baselines.length === 0 ? null : Math.max(...baselines)
}
