/** `hivemind fleet`: commands that list, create and delete machines. */

import { type CommandInput, defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import type { Fleet } from '../fleet.ts'
import type { FleetHolder } from '../holder.ts'
import { deletionStateOf, enterState } from '../machines/machine-records.ts'
import { orphansOf } from '../machines/orphans.ts'
import { changeText } from '../policy/change.ts'
import { roomOf } from '../policy/growth.ts'
import { isLost, machineLimitOf } from '../policy/load-policy.ts'
import { isCounted } from '../pool.ts'
import type { FleetView } from '../view.ts'
import { forcedLosses } from './losses.ts'
import { type CommandContext, type FleetAsks, findPool, poolName } from './shared.ts'

const listInput = z.strictObject({ pool: z.string().optional().describe('Show only machines in this pool.') })
const deleteInput = z.strictObject({
  machine: z.string().describe('Name of the machine.'),
  force: z.boolean().default(false).describe('Delete the machine now, closing its connections.')
})

export const fleetAsks = (holder: FleetHolder): FleetAsks => ({
  list: defineAsk(listInput, ({ pool }, context) => listMachines(holder, context, pool), { fromLog: true }),
  pool: defineAsk(z.strictObject({}), (_input, { view }) => listPools(holder.require(), view), { reads: true }),
  orphans: defineAsk(z.strictObject({}), async (_input, context) => await listOrphans(holder, context), {
    reads: true
  }),
  create: defineAsk(
    z.strictObject({ pool: poolName }),
    async ({ pool }, context) => {
      const fleet = holder.require()
      return await fleet.scaler.inTurn(async () => await createMachine(fleet, pool, context))
    },
    { needs: 'operator', dryRun: true, audit: ({ pool }) => pool }
  ),
  delete: defineAsk(deleteInput, async (input, context) => await retireMachine(input, holder, context), {
    needs: 'operator',
    dryRun: true,
    announces: true,
    audit: ({ machine }) => machine
  })
})

export const fleetCommands: Readonly<Record<string, CommandInput>> = {
  create: {
    about: 'Create an extra machine, in addition to the autoscaled ones.',
    details: "The pool's maximum and budget apply. If the machine is not needed, it is drained like any other.",
    examples: ['hivemind fleet create web'],
    arguments: ['pool'],
    columns: ['name', 'state', 'reason']
  },
  delete: {
    about: 'Drain a machine, and delete it once it has no connections.',
    details:
      'The machine gets no new clients. If the pool still needs it, a replacement is created; to have the ' +
      'replacement ready first, use hivemind pool refresh. --force also cuts short a drain in progress. A machine ' +
      'with guest disks or volumes is never deleted.',
    examples: ['hivemind fleet delete web-1f2e3d4c'],
    arguments: ['machine'],
    columns: ['name', 'state', 'reason'],
    notes: 'notes',
    confirm: 'drain and delete the machine'
  },
  list: {
    about: 'List the machines of the fleet.',
    examples: ['hivemind fleet list', 'hivemind fleet list --pool web'],
    columns: ['name', 'state', 'connections', 'capacity', 'since', 'reason', 'problem']
  },
  orphans: {
    about: "List machines at the providers that have this cluster's label but are not in its log.",
    details: 'They cost money and may have users. The fleet role does not manage them; delete them at the provider.',
    examples: ['hivemind fleet orphans'],
    columns: ['provider', 'id', 'machine']
  }
}

/** The rows of `fleet list`. While the holder is down they come from the log, without connections and reachability. */
export function listMachines(holder: FleetHolder, context: CommandContext, pool?: string) {
  const { view } = context
  const fleet = holder.find(context)
  const problems = new Map(view.pools.map(one => [one.name, fleet?.problemOf(one, view) ?? '']))
  return view.machines
    .filter(machine => pool === undefined || machine.pool === pool)
    .map(machine => {
      const { name, provider, instance } = machine
      const { state, since, reason } = fleet?.conditionOf(machine, view) ?? machine
      const statistic = fleet?.statistic(name) ?? 'unknown'
      const { active = null, capacity = 0 } = typeof statistic === 'string' ? {} : statistic
      return {
        name,
        pool: machine.pool,
        provider,
        instance,
        state,
        connections: active,
        capacity: capacity === 0 ? null : capacity,
        since: new Date(since).toISOString(),
        reason,
        problem: state === 'ready' || state === 'spare' ? '' : (problems.get(machine.pool) ?? '')
      }
    })
}

const listPools = (fleet: Fleet, view: FleetView): readonly object[] =>
  view.pools.map(pool => {
    const {
      inputs: { policy, machines, at },
      decision: { change, reasons }
    } = fleet.scaler.decide(pool, view)
    const living = machines.filter(machine => !isLost(machine, machine.statistic, at))
    return {
      name: pool.name,
      provider: pool.provider,
      machines: view.machines.filter(one => one.pool === pool.name && isCounted(one)).length,
      limit: machineLimitOf(policy, living),
      price: fleet.scaler.priceOf(pool),
      change: changeText(change),
      reason: reasons.join('; '),
      problem: fleet.problemOf(pool, view)
    }
  })

async function listOrphans({ environment }: FleetHolder, context: CommandContext): Promise<readonly object[]> {
  const used = Object.keys(context.config.providers).sort()
  const found = await Promise.all(
    used.map(async provider => {
      const instances = await (await environment.openProvider(provider, context)).list(context.cluster.id)
      return orphansOf(instances, context.view.machines).map(({ id, machine }) => ({ provider, id, machine }))
    })
  )
  return found.flat()
}

/** The context for writes. In a dry run it logs nothing, because the lines would claim changes that did not happen. */
const writerOf = ({ resources, log, dryRun }: CommandContext): Pick<CommandContext, 'resources' | 'log'> => ({
  resources,
  log: dryRun ? () => {} : log
})

async function createMachine(fleet: Fleet, name: string, context: CommandContext): Promise<object> {
  const { view } = context
  const pool = findPool(view, name)
  const {
    inputs: {
      policy: { affordable = Infinity, maximum },
      machines,
      at
    }
  } = fleet.scaler.decide(pool, view)
  const living = machines.filter(machine => !isLost(machine, machine.statistic, at)).length
  if (roomOf(maximum, { all: machines.length, living }) < 1)
    throw new Error(`pool ${name} already has its maximum of ${machines.length} machines`)
  if (affordable < 1)
    throw new Error(`the budget does not allow another machine in pool ${name}: hivemind scale budget`)
  const reason = 'an operator wants it'
  return {
    name: await fleet.scaler.createMachine(pool, reason, writerOf(context)),
    state: 'wanted',
    reason
  }
}

async function retireMachine(
  { machine: name, force }: z.output<typeof deleteInput>,
  holder: FleetHolder,
  context: CommandContext
): Promise<object> {
  const machine = context.view.machines.find(machine => machine.name === name)
  if (machine === undefined) throw notFound(`there is no machine "${name}"; list them: hivemind fleet list`)
  const contents = context.view.nodes.find(node => node.name === name)?.contents ?? ''
  // Even --force deletes no data of users. Only a command that names the data may do that.
  if (force && contents !== '')
    throw new Error(
      `machine ${name} holds ${contents}, which would be lost; move or delete that first: hivemind node drain ${name}`
    )
  const fleet = holder.find(context)
  const isHidden = fleet?.isHidden(machine) === true
  if (force ? machine.forced === true && !isHidden : machine.retired)
    return { name, state: machine.state, reason: machine.reason }
  const ready = context.view.machines.filter(one => one.pool === machine.pool && one.state === 'ready')
  const isLast = ready.length === 1 && ready[0]?.name === name
  const state = deletionStateOf(machine)
  const change = force
    ? ({
        state: state === 'draining' ? 'deleting' : state,
        reason: 'an operator deletes it now',
        forced: true
      } as const)
    : { state, reason: `an operator deletes it${contents === '' ? '' : ' when it holds no data'}` }
  if (force) context.announce(...forcedLosses(name, fleet?.statistic(name) ?? 'unknown', isHidden))
  const marks = force && isHidden ? { account: undefined } : {}
  await enterState(machine, { ...change, retired: true, marks }, holder.environment.now(), writerOf(context), null)
  const notes = isLast
    ? [`pool ${machine.pool} has no other ready machine, so it cannot accept new clients until one has started`]
    : []
  return { name, ...change, retired: true, notes }
}
