/** `hivemind pool refresh`. */
import { isLeaving } from '@hivemind/contracts'
import { type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { MachineRow, Pool } from '../pool.ts'
import { isOutdated } from '../scaling/refresh.ts'
import { type CommandContext, type FleetAsks, findPool, poolName } from './shared.ts'

const input = z.strictObject({
  name: poolName, cancel: z.boolean().default(false).describe('Replace no further machine.')
})

export const refreshAsks: FleetAsks = {
  'pool-refresh': defineAsk(input, refreshPool, { needs: 'operator', dryRun: true, audit: ({ name }) => name })
}

export const refreshCommands: Readonly<Record<string, CommandInput>> = {
  'pool refresh': {
    about: 'Replace the machines of a pool one by one, for a new image, size or package.',
    details: 'An old machine is drained when its new one is ready. For that, the pool may exceed its maximum by one, ' +
      'but no budget. It stops if a new machine does not start. hivemind pool show says how far it is.',
    examples: ['hivemind pool refresh px', 'hivemind pool refresh px --cancel'], arguments: ['name'],
    columns: ['name', 'refresh'], notes: 'notes'
  }
}

/** How far the last refresh of a pool is. @param machines - those of the pool */
export function refreshText (pool: Pick<Pool, 'refresh'>, machines: readonly MachineRow[]): string {
  const { refresh } = pool
  if (refresh === undefined) return 'never'
  const left = machines.filter(machine => !isLeaving(machine) && isOutdated(machine, pool)).length
  if (refresh.cancelled === true) return `cancelled, ${left} old machines are left`
  if (refresh.failure !== undefined) return `stopped: ${refresh.failure}`
  return left === 0 ? 'finished' : `${left} machines to replace`
}

async function refreshPool ({ name, cancel }: z.output<typeof input>, context: CommandContext): Promise<object> {
  const { view, resources } = context
  const pool = findPool(view, name)
  const machines = view.machines.filter(machine => machine.pool === name)
  if (cancel && pool.refresh === undefined) throw new Error(`pool ${name} was never refreshed`)
  // A pool of that name may have been removed, and have left machines.
  const last = Math.max(pool.refresh?.generation ?? 0, ...machines.map(({ generation = 0 }) => generation))
  const refresh = cancel ? { generation: last, cancelled: true } : { generation: last + 1 }
  await resources.change({ id: pool.id }, ({ definition }) => ({ definition: { ...definition, refresh } }))
  const holding = view.nodes.filter(({ name, contents }) => contents !== '' && machines.some(one => one.name === name))
  const notes = [
    ...holding.map(({ name, contents }) => `machine ${name} is not replaced while it holds ${contents}`),
    ...pool.paused === '' ? [] : [`it begins when the pool is resumed: hivemind scale resume ${name}`]
  ]
  return { name, refresh: refreshText({ refresh }, machines), notes: cancel ? [] : notes }
}
