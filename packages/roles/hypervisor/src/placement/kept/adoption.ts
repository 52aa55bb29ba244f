/** Defines a guest again from what its node has saved, with the image and the networks that the log lacks. */

import {
  adoptDisks,
  commandLineFor,
  hasDisks,
  matchesInstallation,
  vmKeys,
  withoutRelations
} from '@hivemind/contracts'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { factName } from '../../shared/facts.ts'
import { IMAGE_KIND } from '../../shared/image.ts'
import { isInUse, type KeptFact, newStamp, readSaved, type SavedGuest, type SavedRow } from '../../shared/kept.ts'
import { NETWORK_KIND, NODE_ADDRESS_KIND } from '../../shared/network.ts'
import { declared, hasNode, isVolume, type NetworkCard, VM_KIND, type Vm, type VmChange } from '../../shared/vm.ts'
import { resourceProblem } from '../checks/resources.ts'
import { containersOf } from '../cluster/groups.ts'
import type { KeptDisks } from '../cluster/kept-disks.ts'
import { expectVm } from '../cluster/lookup.ts'
import { expectStopped } from '../guests/state.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'

/**
 * The fields with which the log describes exactly the kept disks, so that a running guest is not restarted. Pure.
 *
 * @param saved - the guest as its node saw it last
 * @param present - the guest in the log, if any, whose move numbers must not be used again
 */
export function adoptionOrder(
  { install, origin, run }: Pick<KeptFact, 'install' | 'origin' | 'run'>,
  saved: Vm,
  present: Vm | undefined,
  lineage: string
): VmChange {
  return {
    ...adoptDisks({ install, origin }, [saved, present ?? saved], `${lineage}/${newStamp()}`),
    ...(run === null ? { run: saved.run + 1 } : { wanted: 'running', run }),
    force: false,
    problem: '',
    task: ''
  }
}

const NEW = { parent: '', keys: [], version: 1 }

export interface Adopted {
  readonly name: string
  readonly node: string
  readonly note: string
}

/**
 * Write the resource for kept disks, after the image and networks that it needs.
 *
 * @param wanted - a new name for the guest
 */
export async function adopt(
  kept: KeptDisks,
  wanted: string | undefined,
  context: PlacementAskContext,
  change: VmChange = {}
): Promise<Adopted> {
  const { id, host } = kept
  const saved = expectSavedGuest(kept)
  const present = context.view.rows.get(id)
  const name = wanted ?? present?.name ?? kept.name
  checkFree(kept, name, context.view)
  expectSameGuest(kept, present, wanted)
  const added = await addDependencies(saved, context)
  await freeAddresses(kept, context)
  const { view } = context
  const vm = declared(expectVm({ ...saved.row, ...NEW, id, name }))
  const order = adoptionOrder(kept, vm, view.vms.get(id), view.lineage ?? '')
  const networks = vm.networks.map(card => (isTaken(card, id, view) ? { network: card.network } : card))
  const definition = { ...saved.row.definition, ...change, ...order, ...(networks.length === 0 ? {} : { networks }) }
  const keys = vmKeys(present ?? { keys: [], definition: {} }, definition)
  const body = { id, name, parent: host.id, tags: saved.row.tags, definition, keys }
  const fact: RoleFact =
    present === undefined
      ? { type: 'resource-created', body: { ...body, kind: VM_KIND } }
      : { type: 'resource-changed', body: { ...body, from: present.version } }
  await context.propose(fact)
  const lacking = vm.networks
    .map(({ network }) => network)
    .filter(network => !added.includes(`network ${network}`) && !view.networks.some(one => one.name === network))
  const notes = [
    added.length > 0 && `with ${added.join(', ')}`,
    networks.some(card => !('address' in card)) && 'its address was taken; it gets a new one at its next start',
    lacking.length > 0 && `it needs the network ${lacking.join(', ')}: hivemind network add`
  ]
  return { name, node: host.name, note: notes.filter(note => note !== false).join('; ') }
}

function expectSavedGuest({ id, name, host }: KeptDisks): SavedGuest {
  const told = readSaved(id, host.facts ?? {})
  const saved = told && { ...told, row: { ...told.row, definition: withoutRelations(told.row.definition) } }
  // An honest node never keeps a replica. A forged one would give the node whichever secret it names.
  if (saved !== null && ['replica', 'secret'].some(field => field in saved.row.definition))
    throw new Error(`${host.name} says that ${name} is a replica of an application, which cannot be adopted`)
  if (saved !== null) return saved
  throw new Error(
    `${host.name} has not reported the definition of ${name}. It reports only a few hundred guests at a time: adopt ` +
      'or discard others first'
  )
}

/** A node can report any id under any name, so the guest of another node is replaced only under its present name. */
function expectSameGuest(
  { name, host }: KeptDisks,
  present: ResourceRow | undefined,
  wanted: string | undefined
): void {
  if (present === undefined || present.parent === host.id || [name, wanted].includes(present.name)) return
  throw new Error(
    `${host.name} keeps these disks under the name ${name}, but they would replace those of ${present.name}. Use ` +
      `--as ${present.name} only if that is the same guest under another name. Nothing was changed`
  )
}

/** @throws if the name is taken, or if the guest may be running on another node that the log names */
function checkFree({ id, host }: KeptDisks, name: string, view: PlacementView): void {
  const row = view.rows.get(id)
  if (row !== undefined && row.kind !== VM_KIND) throw new Error(`${id} is no guest`)
  if ([...view.rows.values()].some(one => one.kind === VM_KIND && one.name === name && one.id !== id))
    throw new Error(`there is another guest "${name}"; choose a name with --as NAME`)
  const vm = view.vms.get(id)
  if (vm === undefined || !hasNode(vm) || vm.parent === host.id) return
  const parent = view.hosts.get(vm.parent)
  const fact = parent?.reachable === true ? parent.guests.get(factName(id)) : undefined
  const isIdle = fact?.kept === undefined ? fact?.install === 0 && fact.state === 'stopped' : !isInUse(fact.kept)
  if (!isIdle) for (const user of isVolume(vm) ? [...containersOf(vm, view), vm] : [vm]) expectStopped(user, view)
}

/** @throws if the guest has intact disks on another node, because the kept disks are then probably an old copy */
export function expectNoRollback({ id, name, host, isShared }: KeptDisks, { vms, hosts }: PlacementView): void {
  const vm = vms.get(id)
  const parent = hosts.get(vm?.parent ?? '')
  if (vm === undefined || !hasDisks(vm) || parent === undefined || parent.id === host.id) return
  const fact = parent.guests.get(factName(id))
  if (fact?.kept !== undefined || !matchesInstallation(vm, fact)) return
  if (isShared && parent.offer?.storages[vm.storage]?.shared === true) return
  throw new Error(
    `${name} has its disks on ${parent.name}. To use the copy on ${host.name} instead, which may be ` +
      `older: ${commandLineFor('adopt', name)} --node ${host.name}`
  )
}

/** Release the guest's addresses where a node has got them in the meantime. A node can easily take another address. */
async function freeAddresses({ addresses }: KeptDisks, { view, resources }: PlacementAskContext): Promise<void> {
  for (const { id, address } of view.nodeAddresses) {
    const row = view.rows.get(id)
    if (row !== undefined && addresses.includes(address)) await resources.remove(row)
  }
}

function isTaken({ address, mac }: NetworkCard, id: string, { rows }: PlacementView): boolean {
  const keys = [`ip-${address}`, `mac-${mac}`]
  return [...rows.values()].some(
    row => row.id !== id && row.kind !== NODE_ADDRESS_KIND && row.keys.some(key => keys.includes(key))
  )
}

/**
 * Create the image and the networks that the log lacks. They keep their ids, from which nodes name their devices.
 *
 * @returns what was added, such as `network lan`
 */
async function addDependencies({ needs }: SavedGuest, context: PlacementAskContext): Promise<readonly string[]> {
  const added: string[] = []
  for (const need of needs.filter(({ kind }) => kind === IMAGE_KIND || kind === NETWORK_KIND)) {
    if (isInLog(need, context.view)) continue
    const { version: _, ...body }: ResourceRow = { ...need, ...NEW }
    const problem = resourceProblem({ ...body, version: 1 }, context.view)
    if (problem !== null) throw new Error(`it needs the ${need.kind} ${need.name}: ${problem}. Add one with that name`)
    await context.propose({ type: 'resource-created', body })
    added.push(`${need.kind} ${need.name}`)
  }
  return added
}

const isInLog = ({ id, kind, name }: SavedRow, { rows }: PlacementView): boolean =>
  rows.has(id) || [...rows.values()].some(row => row.kind === kind && row.name === name)
