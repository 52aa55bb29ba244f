/** Requests and commands of the role: `hivemind fleet`. */
import { type Ask, type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { Fleet, FleetNeeds } from '../fleet.ts'
import { deletionStateOf, enterState } from '../machines/machine-records.ts'
import { type FleetContext, orphansOf } from '../machines/provisioner.ts'
import { type PoolRow, PROVIDERS } from '../pool.ts'
import { changeText } from '../scaling/decision-log.ts'
import { isLost, limitOf, roomOf } from '../scaling/policy.ts'
import { simulate } from '../scaling/simulation.ts'
import type { FleetView } from '../view.ts'

const viewOf = (context: unknown): FleetView => (context as FleetContext).view

export const queriesOf = (
  requireFleet: () => Fleet, { openProvider, now }: Pick<FleetNeeds, 'openProvider' | 'now'>
): Readonly<Record<string, Ask>> => ({
  list: defineAsk(
    z.strictObject({ pool: z.string().optional().describe('Only machines of this pool.') }),
    ({ pool }, context) => listMachines(requireFleet(), viewOf(context), pool), { reads: true }
  ),
  pool: defineAsk(z.strictObject({}), (_input, context) => listPools(requireFleet(), viewOf(context)), { reads: true }),
  orphans: defineAsk(z.strictObject({}), async (_input, context) => {
    const { cluster, config: { providers } } = context as FleetContext
    const used = PROVIDERS.filter(name => providers[name] !== undefined)
    const found = await Promise.all(used.map(async provider => {
      const instances = await (await openProvider(provider, context as FleetContext)).list(cluster.id)
      return orphansOf(instances, viewOf(context).machines).map(({ id, machine }) => ({ provider, id, machine }))
    }))
    return found.flat()
  }, { reads: true }),
  simulate: defineAsk(
    z.strictObject({
      pool: z.string().describe('Name of the pool.'),
      connections: z.array(z.string().regex(/^\d{1,9}$/)).min(1).max(100)
        .describe('Numbers of connections, one after another.')
    }),
    ({ pool, connections }, context) => simulate(findPool(viewOf(context), pool), connections.map(Number)),
    { reads: true }
  ),
  create: defineAsk(
    z.strictObject({ pool: z.string().describe('Name of the pool.') }),
    async ({ pool: name }, context) => {
      const fleet = requireFleet()
      return await fleet.inTurn(async () => await createMachine(fleet, name, context as FleetContext))
    }
  ),
  delete: defineAsk(
    z.strictObject({ machine: z.string().describe('Name of the machine.') }),
    async ({ machine }, context) => await retireMachine(machine, now(), context as FleetContext)
  )
})

export const commands: Readonly<Record<string, CommandInput>> = {
  create: {
    about: 'Create a machine, beside those that the policy of its pool wants.',
    details: 'The maximum and the budget of the pool apply. If nobody needs it, it is drained like the others.',
    examples: ['hivemind fleet create web'], arguments: ['pool'], columns: ['name', 'state', 'reason']
  },
  delete: {
    about: 'Drain a machine, and delete it when nobody is connected.',
    details: 'If its pool needs it, another one is created.',
    examples: ['hivemind fleet delete web-1f2e3d4c'], arguments: ['machine'], columns: ['name', 'state', 'reason']
  },
  list: {
    about: 'List the machines of the fleet.', examples: ['hivemind fleet list', 'hivemind fleet list --pool web'],
    columns: ['name', 'state', 'connections', 'capacity', 'since', 'reason']
  },
  pool: {
    about: 'List the pools, and what their policy decides now.', examples: ['hivemind fleet pool'],
    columns: ['name', 'provider', 'machines', 'limit', 'price', 'change', 'reason']
  },
  orphans: {
    about: 'List machines at the providers that have the label of this cluster, and that the log does not contain.',
    details: 'They cost money, and may have users. The role leaves them alone; delete them at the provider.',
    examples: ['hivemind fleet orphans'], columns: ['provider', 'id', 'machine']
  },
  simulate: {
    about: 'Show how a pool would follow a number of connections. Nothing is changed.',
    details: 'New connections go to the machine with the most free ones. It starts with no machines.',
    examples: ['hivemind fleet simulate web 10,60,200,20'], arguments: ['pool', 'connections'],
    columns: ['connections', 'machines', 'free', 'reason']
  }
}

function listMachines (fleet: Fleet, view: FleetView, pool?: string): readonly object[] {
  return view.machines.filter(machine => pool === undefined || machine.pool === pool).map(machine => {
    const { name, provider, instance } = machine
    const { state, since, reason } = fleet.conditionOf(machine, view)
    const statistic = fleet.statistic(name)
    const { active = null, capacity = 0 } = typeof statistic === 'string' ? {} : statistic
    return {
      name, pool: machine.pool, provider, instance, state, connections: active,
      capacity: capacity === 0 ? null : capacity, since: new Date(since).toISOString(), reason
    }
  })
}

const listPools = (fleet: Fleet, view: FleetView): readonly object[] => view.pools.map(pool => {
  const { inputs: { policy }, decision: { change, reasons } } = fleet.decide(pool, view)
  return {
    name: pool.name, provider: pool.provider, machines: view.machines.filter(one => one.pool === pool.name).length,
    limit: limitOf(policy), price: fleet.priceOf(pool), change: changeText(change), reason: reasons.join('; ')
  }
})

async function createMachine (fleet: Fleet, name: string, context: FleetContext): Promise<object> {
  const { view } = context
  const pool = findPool(view, name)
  const { inputs: { policy: { affordable = Infinity, maximum }, machines, at } } = fleet.decide(pool, view)
  const living = machines.filter(machine => !isLost(machine, machine.statistic, at)).length
  if (roomOf(maximum, { all: machines.length, living }) < 1)
    throw new Error(`pool ${name} has ${machines.length} machines, its maximum`)
  if (affordable < 1) throw new Error(`the budget allows no further machine in pool ${name}: hivemind scale budget`)
  const reason = 'an operator wants it'
  return { name: await fleet.createMachine(pool, reason, context, pool.changedIndex), state: 'wanted', reason }
}

async function retireMachine (name: string, now: number, context: FleetContext): Promise<object> {
  const machine = context.view.machines.find(machine => machine.name === name)
  if (machine === undefined) throw new Error(`there is no machine "${name}"; list them: hivemind fleet list`)
  const change = { state: deletionStateOf(machine), reason: 'an operator deletes it', retired: true }
  if (!machine.retired) await enterState(machine, change, now, context)
  return { name, ...machine.retired ? { state: machine.state, reason: machine.reason } : change }
}

export function findPool ({ pools, problems }: FleetView, name: string): PoolRow {
  const pool = pools.find(pool => pool.name === name)
  if (pool !== undefined) return pool
  const known = pools.map(({ name }) => name).join(', ') || 'none'
  throw new Error([`there is no usable pool "${name}"; the pools are: ${known}`, ...problems].join('; '))
}
