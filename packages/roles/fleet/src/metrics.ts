/** Machines, spending and budgets as metrics. Amounts are in the provider's currency. Pure. */
import { MACHINE_STATES } from '@hivemind/contracts'
import { gauge, type Metric } from '@hivemind/role'
import type { FleetStatus } from './problems.ts'
import { spendingOf } from './spending.ts'
import type { FleetView } from './view.ts'

const STATES = [...MACHINE_STATES, 'spare', 'unreachable']
/** The label of all pools together. */
const ALL = '*'

export function fleetMetrics(
  { pools, budgets, now }: FleetStatus,
  { machines, ledger }: Pick<FleetView, 'machines' | 'ledger'>
): readonly Metric[] {
  const costs = [null, ...pools.map(({ name }) => name)].map(
    pool => [{ pool: pool ?? ALL }, spendingOf(pool, machines, ledger, now)] as const
  )
  return [
    gauge(
      'machines',
      'Machines by state.',
      pools.flatMap(({ name: pool, machines }) =>
        STATES.map(state => [{ pool, state }, machines.filter(one => one.state === state).length] as const)
      )
    ),
    gauge(
      'machines_minimum',
      'Machines that a pool needs.',
      pools.map(({ name: pool, minimum }) => [{ pool }, minimum])
    ),
    gauge(
      'spent',
      'Cost so far this month.',
      costs.map(([labels, { spent }]) => [labels, spent / 100])
    ),
    gauge(
      'forecast',
      'Projected cost for this month with the current machines.',
      costs.map(([labels, { committed }]) => [labels, committed / 100])
    ),
    gauge(
      'budget',
      'Monthly spending limit.',
      budgets.map(({ pool, budget }) => [{ pool: pool ?? ALL }, budget / 100])
    )
  ]
}
