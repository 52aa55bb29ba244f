/** What a change takes away from the fleet, and which machines it leaves to cost money unattended. Pure. */

import { isLeaving, type Warning } from '@hivemind/contracts'
import type { ProposedChange, ResourceRow } from '@hivemind/role'
import { type Config, hasProvider } from '../config.ts'
import { machineLimitOf, type Statistic } from '../policy/load-policy.ts'
import { MACHINES, type MachineRow, POOLS, type Pool, wasCreated } from '../pool.ts'
import { amountText } from '../spending.ts'
import type { FleetView } from '../view.ts'
import { warningOf } from './warning-types.ts'

export function fleetLosses(
  change: ProposedChange<Config>,
  { machines }: FleetView,
  config: Config
): readonly Warning[] {
  switch (change.type) {
    case 'resource': {
      const { before, after } = change
      if (before?.kind === POOLS.name) return poolLosses(before, after, machines)
      const isRemoved = before?.kind === MACHINES.name && after === null
      return isRemoved ? unattended(machines.filter(({ name }) => name === before.name)) : []
    }
    case 'settings':
      return [
        ...unattended(
          machines.filter(({ provider }) => hasProvider(config, provider) && !hasProvider(change.config, provider))
        ),
        ...(change.config.budget === config.budget ? [] : budgetLosses(change.config.budget, machines))
      ]
    case 'stop':
    case 'secret':
      return []
    case 'disabled':
      return change.isLast ? unattended(machines) : []
    case 'node':
      return machines
        .filter(
          one => change.tags === null && one.name === change.name && (!isLeaving(one) || one.untracked !== undefined)
        )
        .map(({ name, untracked }) =>
          warningOf(
            'machines-unmanaged',
            untracked === undefined
              ? `leaves machine ${name} running at its provider; to delete it: hivemind fleet delete ${name}`
              : `forgets machine ${name} without deleting it, because its provider does not list it`
          )
        )
  }
}

const unattended = (machines: readonly MachineRow[]): readonly Warning[] =>
  [...Map.groupBy(machines.filter(wasCreated), ({ pool }) => pool)].map(([pool, some]) =>
    warningOf(
      'machines-unmanaged',
      `leaves ${countText(some.length)} of pool ${pool} running unmanaged, and costing money`
    )
  )

const countText = (count: number): string => (count === 1 ? '1 machine' : `${count} machines`)

/** The machines of a pool, also if it was renamed. */
export const machinesOfRow = ({ id, name }: ResourceRow, machines: readonly MachineRow[]): readonly MachineRow[] =>
  machines.filter(({ pool, poolId }) => pool === name || poolId === id)

/** How many of its staying machines the maximum and the budget of a pool do not allow. */
export function surplusOf(pool: Pool, machines: readonly MachineRow[]): number {
  const limit =
    pool.price > 0
      ? machineLimitOf(pool)
      : machineLimitOf({ ...pool, price: Math.max(0, ...machines.map(({ price }) => price)) }, machines)
  return Math.max(0, machines.length - limit)
}

function poolLosses(before: ResourceRow, after: ResourceRow | null, all: readonly MachineRow[]): readonly Warning[] {
  const machines = machinesOfRow(before, all).filter(machine => wasCreated(machine) && !isLeaving(machine))
  const surplusIn = ({ definition }: ResourceRow): number => {
    const { data } = POOLS.schema.safeParse(definition)
    return data === undefined ? 0 : surplusOf(data, machines)
  }
  const lost = after === null ? machines.length : surplusIn(after) - surplusIn(before)
  return lost > 0 ? [warningOf('machines-end', `drains and deletes ${countText(lost)} of pool ${before.name}`)] : []
}

/** The option `--budget` of a pool is not in cents, so a budget that is far too low is likely a mistaken unit. */
function budgetLosses(budget: number, machines: readonly MachineRow[]): readonly Warning[] {
  const monthly = machines.reduce((sum, { price }) => sum + price, 0)
  return budget === 0 || budget >= monthly
    ? []
    : [
        warningOf(
          'machines-end',
          `stops all pools from growing and from replacing machines: the budget of ${budget} cents is ` +
            `${amountText(budget)} a month, and the current machines cost ${amountText(monthly)}`
        )
      ]
}

/** What `fleet delete --force` does beyond deleting a machine. */
export function forcedLosses(name: string, statistic: Statistic, isHidden: boolean): readonly Warning[] {
  if (isHidden)
    return [
      warningOf(
        'machines-unmanaged',
        `forgets machine ${name} without deleting it, because it is not visible with the current token`
      )
    ]
  const active = typeof statistic === 'string' ? 0 : statistic.active
  return active === 0
    ? []
    : [warningOf('machines-end', `ends ${active} ${active === 1 ? 'connection' : 'connections'} on machine ${name}`)]
}
