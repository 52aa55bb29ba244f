/** What the role writes about its machines: their states and marks, and their costs when they are gone. */

import { isDeepStrictEqual } from 'node:util'
import { FIRST_LINEAGE, LINEAGE_TAG } from '@hivemind/contracts'
import type { ResourceRow, WriteOptions } from '@hivemind/role'
import { type Marks, poolMarks, withMarks } from '../marks.ts'
import { MACHINES, type MachineDefinition, type MachineRow, wasCreated } from '../pool.ts'
import { countMachine, type Ledger, ledger } from '../spending.ts'
import { closeMonths } from '../spending-history.ts'
import { type FleetContext, SPENDING_KIND, SPENDING_NAME } from '../view.ts'

type StateChange = Pick<MachineDefinition, 'state' | 'reason'> &
  Partial<Pick<MachineDefinition, 'instance' | 'ordered' | 'retired' | 'forced' | 'spare' | 'price'>> &
  Pick<MachineDefinition, 'bootKey' | 'reached' | 'weight'> & { readonly marks?: Marks }

export type Cause = WriteOptions['cause']

/**
 * Write the new state of a machine.
 *
 * @param cause - the log entry that led to it, or null. By default it is the machine's last change; a failure has none,
 *   because it was observed.
 */
export async function enterState(
  { name, row }: Pick<MachineRow, 'name' | 'row'>,
  change: StateChange,
  since: number,
  { resources, log }: Pick<FleetContext, 'resources' | 'log'>,
  cause: Cause | null = change.state === 'failed' && row.definition['state'] !== 'failed' ? null : row.changedIndex
): Promise<ResourceRow> {
  const { state, reason } = change
  const marks = { ...(reason !== row.definition['reason'] && { obstacle: undefined }), ...change.marks }
  const definition = MACHINES.schema.parse({ ...row.definition, ...change, since }) // The log refuses other fields.
  const written = await resources.change(
    row,
    { definition, tags: withMarks(row.tags, marks) },
    { cause: cause ?? undefined, reason: `it is ${state} (${reason})` }
  )
  log('info', `machine ${name} is ${state}: ${reason}`)
  return written
}

/** Write the marks of a machine, unless it has them. @returns the machine as it is now */
export async function mark(
  machine: MachineRow,
  marks: Marks,
  { resources }: FleetContext,
  reason = 'its pool, its account or its disks have changed'
): Promise<MachineRow> {
  const { row } = machine
  const tags = withMarks(row.tags, marks)
  if (isDeepStrictEqual(tags, { ...row.tags })) return machine
  const grounds = { cause: row.changedIndex, reason }
  return { ...machine, ...marks, row: await resources.change(row, { tags }, grounds) }
}

/** Keep the marks of all machines in step with their pools and nodes. */
export async function updateMarks(context: FleetContext): Promise<void> {
  const { pools, machines, nodes } = context.view
  const ofPools = new Map(pools.map(pool => [pool.name, poolMarks(pool)]))
  const disks = new Map(nodes.map(({ name, keptDisks }) => [name, keptDisks]))
  await Promise.all(
    machines.map(async machine => {
      const count = disks.get(machine.name)
      const ofNode = count === undefined ? {} : { keptDisks: count > 0 ? 'yes' : undefined }
      await mark(machine, { ...ofPools.get(machine.pool), ...ofNode }, context)
    })
  )
}

/** Record that the role may work in this lineage, since the machines that prove it may all be lost later. */
export async function recordLineage(context: FleetContext): Promise<void> {
  const {
    view: { lineage, confirmedLineage = FIRST_LINEAGE },
    resources
  } = context
  if (lineage === confirmedLineage) return
  const grounds = { reason: 'the machines belong to this cluster' }
  const row = await ledgerRow(context, grounds)
  await resources.change(row, { tags: { ...row.tags, [LINEAGE_TAG]: lineage } }, grounds)
}

/** The provider has seen the token of a machine, so it must end with that machine. */
export async function revokeJoinToken({ joinToken, row }: MachineRow, context: FleetContext): Promise<void> {
  if (joinToken === undefined) return
  await context.membership
    .revokeToken(joinToken, { cause: row.changedIndex })
    .catch((error: Error) =>
      context.log('warn', `the join token of machine ${row.name} stays valid until it expires: ${error.message}`)
    )
}

/** The state in which the deletion of a machine begins. One that nobody can use yet is deleted at once. */
export const deletionStateOf = ({ state }: Pick<MachineRow, 'state'>): 'draining' | 'failed' =>
  ['joined', 'ready', 'draining'].includes(state) ? 'draining' : 'failed'

/** The roles of a machine that are not ready, and why; null when all are. */
export async function unreadyRoles({ name }: MachineRow, { view, membership }: FleetContext): Promise<string | null> {
  const node = view.nodes.find(node => node.name === name)
  const roles = node === undefined ? [] : await membership.rolesOf(node)
  const unready = roles
    .filter(({ state }) => state !== 'ready')
    .map(({ role, state, problem }) => `${role} is ${state ?? 'unknown'}${problem === '' ? '' : ` (${problem})`}`)
  if (unready.length > 0) return unready.join('; ').slice(0, 400)
  return node?.isPreparing ? 'its node is preparing' : null
}

/** Errors with which a node stays in the cluster, because an operator wants that, or must decide. */
const KEPT = ['HIVE_MEMBER_KEPT', 'HIVE_MEMBER_IS_VOTER', 'HIVE_MEMBER_DATA']
/** Errors with which a node cannot be retired yet, so that its machine must stay too. */
const NOT_YET = ['HIVE_MEMBER_DATA', 'HIVE_MEMBER_REACHABLE', 'HIVE_MEMBER_LEAVING', 'HIVE_MEMBER_STAYS']

/**
 * Tear down and remove the node of a machine while it still answers, so that the cluster never sees it fail.
 *
 * @returns whether the machine may be deleted now
 */
export async function retireNode({ name, reason, row }: MachineRow, context: FleetContext): Promise<boolean> {
  const { view, membership } = context
  const node = view.nodes.find(node => node.name === name)
  if (!view.retiresNodes || node?.reachable !== true) return true
  await context.confirm()
  try {
    await membership.removeNode(node, `its machine is being deleted: ${reason}`, {
      cause: row.changedIndex,
      retire: true
    })
    return true
  } catch (error) {
    const { code = '' } = error as { readonly code?: string }
    if (NOT_YET.includes(code)) return false
    if (KEPT.includes(code)) return true // `removeNode` reports it when the machine is gone.
    throw error
  }
}

/** Remove the node of a machine that is gone. */
export async function removeNode(machine: MachineRow, now: number, context: FleetContext): Promise<void> {
  const { name, row } = machine
  const { view, membership, log } = context
  const node = view.nodes.find(node => node.name === name)
  if (node === undefined) return
  try {
    const options = { cause: row.changedIndex, retire: view.retiresNodes }
    await membership.removeNode(node, `its machine was deleted: ${machine.reason}`, options)
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: string }
    if (code === 'HIVE_MEMBER_REACHABLE') return
    if (code === undefined || !KEPT.includes(code)) throw error
    log('warn', `the node of machine ${name} stays in the cluster: ${message}`)
    await removeMachine(machine, now, context)
  }
}

/** Remove the resource of a machine that is gone. Its costs stay; after a crash between the two they count once. */
export async function removeMachine(
  machine: MachineRow,
  now: number,
  context: FleetContext,
  grounds: WriteOptions = { cause: machine.row.changedIndex }
): Promise<void> {
  const { name, row, price } = machine
  const present = context.view.machines.map(({ name }) => name)
  if (price > 0 && wasCreated(machine))
    await changeLedger(known => countMachine(known, machine, present, now), now, context, { cause: row.changedIndex })
  await revokeJoinToken(machine, context)
  await context.resources.remove(row, grounds)
  context.log('info', `machine ${name} is gone`)
}

const ledgerRow = async ({ resources }: Pick<FleetContext, 'resources'>, grounds: WriteOptions): Promise<ResourceRow> =>
  (await resources.find(SPENDING_KIND, SPENDING_NAME)) ??
  (await resources.create(SPENDING_KIND, SPENDING_NAME, { definition: ledger.parse({}) }, grounds))

/** @param change - returns null for no change */
export async function changeLedger(
  change: (known: Ledger) => Ledger | null,
  now: number,
  { view, resources }: FleetContext,
  grounds: WriteOptions
): Promise<void> {
  const row = await ledgerRow({ resources }, grounds)
  await closeMonths({ ...view, ledger: ledger.parse(row.definition) }, now, resources)
  await resources.change(
    { id: row.id },
    ({ definition }) => {
      const changed = change(ledger.parse(definition))
      return changed === null ? null : { definition: changed }
    },
    grounds
  )
}
