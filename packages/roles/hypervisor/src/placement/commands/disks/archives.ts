/**
 * The part of `placement` in `hivemind vm export` and `vm import`.
 *
 * For an export, it only names the node of the guest. For an import, a node has unpacked the archive already, and this
 * file creates the resources for its volumes and its guest. With `--replace`, these are ordered as replacements, so the
 * existing disks stay in use until the new ones are complete.
 */
import {
  APPLICATION_TAG,
  checkRestore,
  firstInstallation,
  type ReplacementDraft,
  unassignNode,
  vmKeys,
  volumeLike
} from '@hivemind/contracts'
import { defineAsk, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { archivedGuest } from '../../../shared/archive.ts'
import { exposureFields } from '../../../shared/exposure.ts'
import { IMAGE_KIND, imageFields } from '../../../shared/image.ts'
import { newStamp } from '../../../shared/kept.ts'
import {
  type Declared,
  declared,
  definedFields,
  isContainer,
  isQemuMachine,
  type NetworkCard,
  restoreVm,
  VM_KIND,
  type Vm,
  withChange
} from '../../../shared/vm.ts'
import { resourceNameOf, sizeOf, volumeDefinition } from '../../../shared/volume.ts'
import { storedCards } from '../../addresses.ts'
import { importedTags } from '../../checks/admin-only.ts'
import { resourceProblem } from '../../checks/resources.ts'
import { expectVm, guestName, rowNamed } from '../../cluster/lookup.ts'
import { awaitGuests } from '../../guests/order-execution.ts'
import { secretLosses } from '../../losses/secrets.ts'
import { type Messages, newSetId, orderReplacements } from '../../replacements/order.ts'
import { ClusterCapacity } from '../../scheduler/rank.ts'
import type { PlacementAskContext, PlacementView } from '../../view.ts'
import type { Asks } from '../asks.ts'
import { readOptions } from '../definition-options.ts'
import { locate } from './snapshots.ts'
import { createMissingVolumes } from './volumes.ts'

const WAIT_MS = 86_400_000

const input = z.strictObject({
  node: z.string().max(128),
  id: z.uuid(),
  guest: archivedGuest,
  image: z.object(imageFields).optional(),
  name: guestName.optional(),
  storage: z.string().max(63).optional(),
  network: z.array(z.string().max(80)).max(8).optional(),
  replace: z.boolean().default(false)
})
type Input = z.output<typeof input>
type Imported = NonNullable<Vm['imported']>

const refusal = (problem: string): Error => new Error(`${problem}. Nothing was imported`)

/**
 * The guest that an archive describes. Under another name it is a clone, which gets its own addresses and volumes, and
 * no aliases, services, ports or backups.
 */
function guestOf({ guest, name = guest.name, storage, network }: Input, view: PlacementView): Declared {
  const old = restoreVm('', name, guest.definition)
  const isClone = name !== guest.name
  const taken = [...view.vms.values()]
    .flatMap(vm => declared(vm).networks)
    .flatMap(({ address, mac }) => [address, mac])
  const isFree = ({ address, mac }: NetworkCard): boolean =>
    !isClone && address !== '' && !taken.includes(address) && !taken.includes(mac)
  const networks = old.networks.map(card => (isFree(card) ? card : { network: card.network }))
  const volumes = old.volumes?.map(mount => ({ ...mount, name: volumeIn(mount.name, name, isClone) }))
  const kept = Object.entries(definedFields(old)).filter(([field]) => !isClone || !NOT_CLONED.includes(field))
  const definition = { ...Object.fromEntries(kept), networks, volumes, ...readOptions({ storage, network }, null) }
  return { ...restoreVm('', name, definition), tags: guest.tags }
}

const NOT_CLONED = [...Object.keys(exposureFields), 'backup']
const volumeIn = (volume: string, guest: string, isClone: boolean): string => (isClone ? `${guest}-${volume}` : volume)

/**
 * Choose the image of the imported guest. A kernel is needed for each start, so it is added if the cluster lacks it.
 * Other images matter only for a reinstallation: a container keeps its image if that exists, and a machine gets none.
 */
function imageOf(vm: Declared, { image }: Input, { images }: PlacementView): { name: string; isNew: boolean } {
  const named = images.find(({ name }) => name === vm.image)
  if (image?.format !== 'kernel')
    return { name: isContainer(vm) && named?.format === 'rootfs' ? vm.image : '', isNew: false }
  const same = images.find(({ sha256, parameters }) => sha256 === image.sha256 && parameters === image.parameters)
  const free = named === undefined ? vm.image : `${vm.image.slice(0, 50)}-${image.sha256.slice(0, 12)}`
  return { name: same?.name ?? free, isNew: same === undefined }
}

/** A new resource whose first installation comes from the archive that a node has unpacked. */
function importedRow(name: string, node: string, fields: ResourceRow['definition'], imported: Imported): ResourceRow {
  const definition = { ...fields, ...firstInstallation(node, newStamp()), imported }
  const keys = vmKeys({ keys: [], definition: {} }, definition)
  return { id: `new ${name}`, kind: VM_KIND, name, parent: node, version: 1, tags: {}, definition, keys }
}

/** The resources of the volumes in an archive. They get the storage of their container. */
function volumeRows(container: Vm, { node, id, guest }: Input): readonly ResourceRow[] {
  const isClone = container.name !== guest.name
  return guest.volumes.map(({ name: volume, sizeMiB, hostNames }) => {
    const name = resourceNameOf(volumeIn(volume, container.name, isClone))
    const definition = { ...volumeDefinition(sizeMiB, container.storage), ...(hostNames && { hostNames }) }
    return importedRow(name, node, definition, { id, volume })
  })
}

/** The resource of the guest in an archive. A clone gets no instance ID, so cloud-init treats it as a new machine. */
function guestRow(vm: Vm, { node, id, guest, image }: Input): ResourceRow {
  const imported: Imported = {
    id,
    ...(image?.format === 'rootfs' && { image: image.sha256 }),
    ...(isQemuMachine(vm) && vm.name === guest.name && { instance: guest.instance ?? '' })
  }
  return { ...importedRow(vm.name, node, { ...definedFields(vm), networks: storedCards(vm) }, imported), tags: vm.tags }
}

/** @throws if a name is taken, a resource is invalid, or the node with the archive cannot run the guest */
function expectImportable(vm: Vm, rows: readonly ResourceRow[], node: string, view: PlacementView): void {
  const names = new Set([
    vm.name,
    ...rows.map(({ name }) => name),
    ...(vm.volumes ?? []).map(({ name }) => resourceNameOf(name))
  ])
  const present = [...view.rows.values()].find(({ kind, name }) => kind === VM_KIND && names.has(name))
  if (present !== undefined)
    throw refusal(`${present.name} already exists; give the guest another name, or add --replace`)
  for (const row of rows) {
    const problem = resourceProblem(row, view)
    if (problem !== null) throw refusal(problem)
  }
  // Rank the new resources as if they had no node yet, so that the node must have space for all of them together.
  const planned = rows.map(row => withChange(expectVm(row), unassignNode(), ''))
  const capacity = new ClusterCapacity({
    ...view,
    vms: new Map([...view.vms, ...planned.map(one => [one.id, one] as const)])
  })
  const found = capacity.rank(planned.at(-1) ?? vm).find(({ id }) => id === node)
  if (found === undefined) throw refusal(`there is no node "${node}" with the hypervisor role; choose a node with --on`)
  if (found.score === null)
    throw refusal(`${found.name} cannot run ${vm.name}: ${found.reasons.join(', ')}; choose a node with --on`)
}

/** The cluster without the guest and the volumes that an archive replaces. */
function withoutOriginals({ guest }: Input, view: PlacementView): PlacementView {
  const { volumes = [] } = restoreVm('', guest.name, guest.definition)
  const names = new Set([guest.name, ...[...volumes, ...guest.volumes].map(({ name }) => resourceNameOf(name))])
  const vms = new Map([...view.vms].filter(([, { name }]) => !names.has(name)))
  return { ...view, vms, rows: new Map([...view.rows].filter(([id, { kind }]) => kind !== VM_KIND || vms.has(id))) }
}

/** Turn a new row into a replacement. A volume keeps its settings and its application, and a running guest restarts. */
function draftOf(row: ResourceRow, { guest }: Input, view: PlacementView): ReplacementDraft {
  const { name, parent, definition } = row
  const vm = expectVm(row)
  const old = rowNamed(name, view)
  const app = guest.tags[APPLICATION_TAG]
  if (old !== undefined && expectVm(old).type !== vm.type) throw refusal(`${name} exists, and is no ${vm.type}`)
  const { wanted, run, backup } = old?.definition ?? definition
  if (vm.type !== 'volume') return { name, parent, tags: row.tags, definition: { ...definition, wanted, run, backup } }
  const tags = old?.tags ?? (app !== undefined && vm.volumeName.startsWith(`${app}_`) ? importedTags(app, view) : {})
  const hostNames = definition['hostNames'] ?? old?.definition['hostNames']
  return { name, parent, tags, definition: { ...definition, ...(old && volumeLike(old, sizeOf(vm))), hostNames } }
}

/** Only the volumes of a replica come back, since the deployer makes its successor. */
function importIntoApplication(given: Input, context: PlacementAskContext): Messages {
  const { view } = context
  const drafts = volumeRows(guestOf(given, view), given).map(row => draftOf(row, given, view))
  if (drafts.length === 0)
    throw refusal(`${given.guest.name} was a replica without volumes, so it has nothing to restore`)
  return orderReplacements(drafts, newSetId(), context)
}

async function* importGuest(given: Input, context: PlacementAskContext): Messages {
  await context.refresh()
  if (given.replace) {
    checkRestore({}, context.view.capabilities)
    if (given.name !== undefined) throw refusal('with --replace, the guest keeps the name stored in the archive')
    if (APPLICATION_TAG in given.guest.tags) return yield* importIntoApplication(given, context)
  }
  const { resources } = context
  const view = given.replace ? withoutOriginals(given, context.view) : context.view
  const old = guestOf(given, view)
  const image = imageOf(old, given, view)
  const vm = { ...old, image: image.name }
  // The volumes are written first, so that a container never finds one of them missing or empty.
  const rows = [...volumeRows(vm, given), guestRow(vm, given)]
  const added = image.isNew && given.image !== undefined ? [{ ...given.image, id: '', name: image.name }] : []
  expectImportable(vm, rows, given.node, { ...view, images: [...view.images, ...added] })
  context.requireAccepted(
    secretLosses(vm.name, definedFields(vm), rowNamed(given.guest.name, context.view)?.definition)
  )
  for (const { id: _, name, ...definition } of added) await resources.create(IMAGE_KIND, name, { definition })
  if (given.replace) {
    const unused = vm.volumes?.filter(({ name }) => !given.guest.volumes.some(one => one.name === name))
    const drafts = rows.map(row => draftOf(row, given, context.view))
    await createMissingVolumes(withChange(vm, { volumes: unused }), context)
    return yield* orderReplacements(drafts, newSetId(), context)
  }
  const created: Vm[] = []
  for (const { name, definition, keys, tags, parent } of rows)
    created.push(expectVm(await resources.create(VM_KIND, name, { definition, keys, tags, parent })))
  await createMissingVolumes(vm, context)
  yield* awaitGuests(created, WAIT_MS, context)
}

export const archiveAsks: Asks = {
  'vm-export': defineAsk(z.strictObject({ guest: guestName }), ({ guest }, context) => locate(guest, context), {
    reads: true
  }),
  'vm-import': defineAsk(input, importGuest, { needs: 'admin', audit: ({ name, guest }) => name ?? guest.name })
}
