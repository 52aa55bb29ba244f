/**
 * Untracked machines: those that answer although their provider does not list them, as after a tool has replaced their
 * labels. If such a machine falls silent, it may only be restarting, so the role must not take it for deleted. The
 * finding is a mark, because the next holder could not make it again.
 */
import type { MachineRow } from '../pool.ts'
import type { FleetContext } from '../view.ts'
import type { Observation } from './machine-lifecycle.ts'
import { mark } from './machine-records.ts'

/** Set or remove the mark of a machine. @returns the machine as it is now */
export async function markUntracked(
  machine: MachineRow,
  { instance, node }: Pick<Observation, 'instance' | 'node'>,
  context: FleetContext
): Promise<MachineRow> {
  if (typeof instance === 'string')
    return await mark(machine, { untracked: undefined }, context, 'its provider lists it')
  if (node === null || machine.state === 'deleting')
    return await mark(machine, { untracked: undefined }, context, 'it is given up')
  // A failed machine is being deleted too, and a provider may stop listing it before it is off.
  const isSuspect = instance === null && node === 'reachable' && machine.state !== 'failed'
  if (!isSuspect || machine.untracked !== undefined || !(await answers(machine, context))) return machine
  return await mark(machine, { untracked: 'yes' }, context, 'it answers, but its provider does not list it')
}

/** The node of a deleted machine counts as reachable for a few more seconds, so it is asked after the listing. */
async function answers({ name }: MachineRow, { view, membership }: FleetContext): Promise<boolean> {
  const node = view.nodes.find(node => node.name === name)
  return node !== undefined && (await membership.rolesOf(node)).every(({ state }) => state !== null)
}
