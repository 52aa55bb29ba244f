/** `hivemind volume restore` and `vm restore-backup`. The deployer restores the volumes of applications. */

import {
  ADMIN_ONLY_MARK,
  APPLICATION_TAG,
  adviceText,
  applicationOfVolume,
  type Backup,
  type BackupPart,
  cancelledReplacement,
  checkRestore,
  chooseBackup,
  expectPermitted,
  hasOtherSource,
  keptDiskWarnings,
  needsAdminToUndo,
  newerDataWarnings,
  partIn,
  type ReplacementDraft,
  recoveryAdvice,
  restoreCommand,
  restoredFields,
  restoreOptions,
  salvageOption,
  undoDraft,
  volumeLike,
  volumeToRestore,
  warningLine
} from '@hivemind/contracts'
import { defineAsk, notFound, shellLine, steadyNow } from '@hivemind/role'
import { parseMoment } from '@hivemind/system'
import * as z from 'zod'
import { identifierOf } from '../../../shared/advice.ts'
import { exposureFields } from '../../../shared/exposure.ts'
import { declared, isQemuMachine, isReplica, isVolume, type Vm } from '../../../shared/vm.ts'
import { resourceNameOf, volumeName } from '../../../shared/volume.ts'
import { warningOf } from '../../../warning-types.ts'
import { expectOpen } from '../../checks/admin-only.ts'
import { adviceFor, sourcesOf } from '../../cluster/data-sources.ts'
import { allKept } from '../../cluster/kept-disks.ts'
import { expectVm, findVm, guestName, rowNamed, rowsOf } from '../../cluster/lookup.ts'
import { setsIn, usersOf } from '../../cluster/replacement-sets.ts'
import { guestLike } from '../../replacements/drafts.ts'
import { type Messages, newSetId, orderReplacements } from '../../replacements/order.ts'
import { expectSpace } from '../../replacements/space.ts'
import type { PlacementAskContext } from '../../view.ts'
import { type Asks, type Commands, WRITE_GUESTS, WRITE_ONE } from '../asks.ts'

const volumeRequest = z.strictObject({
  names: z.array(volumeName).min(1).max(64).describe('Names of the volumes.'),
  ...restoreOptions,
  salvage: salvageOption,
  empty: z.array(volumeName).max(64).optional().describe('Volumes to recreate empty.'),
  as: volumeName.optional().describe('Restore into a new volume with this name, leaving the original unchanged.')
})
const machineRequest = z.strictObject({
  name: guestName.describe('Name of the virtual machine.'),
  ...restoreOptions,
  as: guestName
    .optional()
    .describe('Restore into a stopped copy with this name and no networks, leaving the original unchanged.')
})

const refusal = (problem: string): Error => new Error(`${problem.replace(/\.$/, '')}. Nothing was changed`)

/** What to do instead with a guest or volume of an application. */
function referralOf(vm: Vm, app: string, view: PlacementAskContext['view']): string {
  if (!isVolume(vm)) return `: hivemind app restore ${app}`
  if (applicationOfVolume(vm) === undefined) return ', so only an admin may restore it'
  const advice = adviceFor(vm, view, steadyNow())
  return advice === undefined ? `: ${shellLine(restoreCommand([identifierOf(vm)]))}` : `, and ${adviceText(advice)}`
}

/** @throws unless the caller may replace these resources */
function checkTargets(names: readonly string[], { view, caller }: PlacementAskContext): void {
  for (const vm of names.flatMap(name => rowNamed(name, view) ?? []).map(expectVm)) {
    expectPermitted(vm, 'restore')
    const app = vm.tags[APPLICATION_TAG]
    // `app restore` cannot name a disk that was adopted under another name.
    if (app === undefined || (isVolume(vm) && applicationOfVolume(vm) === undefined && caller.isAdmin)) continue
    throw refusal(`${vm.name} belongs to an application${referralOf(vm, app, view)}`)
  }
  const replica = usersOf(new Set(names), view).find(isReplica)
  if (replica !== undefined && !caller.isAdmin)
    throw refusal(`only an admin may restore an external volume of the application ${replica.replica.application}`)
  expectOpen(
    names.flatMap(name => rowNamed(name, view) ?? []),
    { view, caller }
  )
}

function expectFree(name: string, { view }: PlacementAskContext): void {
  const isComing = setsIn(view).some(({ phase, names }) => phase !== 'cancelled' && names.has(name))
  if (isComing || rowNamed(name, view) !== undefined) throw refusal(`${name} exists already`)
}

interface Source {
  readonly backup: Backup
  readonly part: BackupPart
  readonly message: string
}

function sourceOf(type: 'volume' | 'vm', name: string, at: string | undefined, context: PlacementAskContext): Source {
  const now = steadyNow()
  const query = { subject: `${type}/${name}`, names: [name], at, atMs: parseMoment(at ?? '', now), now }
  const backup = chooseBackup(query, [...context.view.rows.values()])
  if (backup.isAdminOnly && !context.caller.isAdmin) throw refusal(`only an admin may restore this backup of ${name}`)
  const part = partIn(backup, name) as BackupPart
  return { backup, part, message: `${name}: from the backup of ${new Date(backup.at).toISOString()}` }
}

/**
 * @throws with a better way for a lost volume that has no backup of its own, such as a removed one of an application
 */
function expectBackup(name: string, { view }: PlacementAskContext): void {
  const isRemoved = rowNamed(resourceNameOf(name), view) === undefined
  const apps = isRemoved ? [...name.matchAll(/_/g)].map(({ index }) => name.slice(0, index)) : []
  const [own, ...ofApps] = sourcesOf(
    [undefined, ...apps].map(app => ({ name, app })),
    view,
    steadyNow()
  )
  if (own === undefined || own.backup !== undefined) return
  const volume = ofApps.find(({ backup }) => backup !== undefined) ?? own
  const advice = isRemoved && !hasOtherSource(volume) ? undefined : recoveryAdvice([volume])
  if (advice !== undefined) throw refusal(`there is no backup of volume/${name}, and ${adviceText(advice)}`)
}

async function* cancel(names: readonly string[], { view, resources, caller }: PlacementAskContext): Messages {
  const heads = setsIn(view)
    .filter(set => set.phase !== 'cancelled' && names.some(name => set.names.has(name)))
    .flatMap(({ head }) => head?.row ?? [])
    .filter(row => (caller.isAdmin ? applicationOfVolume(row) : row.tags[APPLICATION_TAG]) === undefined)
  if (heads.length === 0) throw notFound(`no restore of ${names.join(', ')} is underway`)
  for (const head of heads) await resources.change(head, now => ({ definition: cancelledReplacement(now) }))
  yield { message: 'the restore is cancelled' }
}

/** Return to the disks that the last restore has replaced. Resources that were restored together return together. */
async function* undo(names: readonly string[], context: PlacementAskContext): Messages {
  const {
    view,
    caller: { isAdmin }
  } = context
  const sets = names.map(name => findVm(name, view).replaced?.set)
  const all = [...view.vms.values()].filter(
    ({ name, replaced }) => names.includes(name) || (replaced?.last !== undefined && sets.includes(replaced.set))
  )
  checkTargets(
    all.map(({ name }) => name),
    context
  )
  const rows = rowsOf(all, view)
  const closed = isAdmin ? undefined : rows.find(needsAdminToUndo)
  if (closed !== undefined)
    throw refusal(`the earlier data of ${closed.name} is admin-only, so only an admin can go back to it`)
  const keepersOf = (id: string): string[] =>
    allKept(view)
      .filter(kept => kept.id === id && kept.host.reachable)
      .map(({ host }) => host.id)
  const set = newSetId()
  const drafts = rows.map(row => {
    const vm = expectVm(row)
    return undoDraft(row, isVolume(vm) ? volumeLike(row) : guestLike(vm), { keepersOf, isAdmin, set })
  })
  for (const warning of rows.flatMap(keptDiskWarnings))
    yield { message: warningLine(warningOf('confirmed-effect', warning)) }
  yield* orderReplacements(drafts, set, context)
}

async function* restoreVolumes(request: z.output<typeof volumeRequest>, context: PlacementAskContext): Messages {
  await context.refresh()
  checkRestore(request, context.view.capabilities)
  const { at, as, empty = [] } = request
  const names = [...new Set([...request.names, ...empty])]
  checkTargets(names.map(resourceNameOf), context)
  if (request.cancel || request.undo) return yield* (request.undo ? undo : cancel)(names.map(resourceNameOf), context)
  if (as !== undefined && names.length > 1) throw refusal('--as needs one volume')
  if (as !== undefined) expectFree(resourceNameOf(as), context)
  const drafts: ReplacementDraft[] = []
  for (const name of names) {
    const old = rowNamed(resourceNameOf(name), context.view)
    if (!empty.includes(name)) expectBackup(name, context)
    const source = empty.includes(name) ? undefined : sourceOf('volume', name, at, context)
    if (old === undefined ? source === undefined : !isVolume(expectVm(old)))
      throw notFound(`there is no volume "${name}"`)
    const definition = {
      ...volumeToRestore(old, source?.part),
      ...(source && restoredFields(source.backup, source.part, request.salvage)),
      ...(as !== undefined && { backup: undefined, standbySeconds: undefined })
    }
    // The copy would belong to no application, so every operator could mount it.
    if (as !== undefined && source?.backup.isAdminOnly === true)
      throw refusal(`${name} is for admins only, but every operator could read a copy of it`)
    const tags = old?.tags ?? (source?.backup.isAdminOnly === true ? ADMIN_ONLY_MARK : {})
    drafts.push({ name: resourceNameOf(as ?? name), tags, definition })
    yield { message: source?.message ?? `${name}: it begins empty` }
    const replaced = as === undefined ? sourcesOf([{ name, app: undefined }], context.view, steadyNow()) : []
    for (const warning of replaced.flatMap(one => newerDataWarnings(one, source?.backup.at)))
      yield { message: warningLine(warningOf('confirmed-effect', warning)) }
  }
  expectSpace(drafts, context.view)
  yield* orderReplacements(drafts, newSetId(), context)
}

/** The fields that a copy made with `--as` does not get, so that it cannot disturb the original. */
const ISOLATED = Object.fromEntries(
  [...Object.keys(exposureFields), 'networks', 'backup', 'wanted'].map(field => [field, undefined])
)

async function* restoreMachine(request: z.output<typeof machineRequest>, context: PlacementAskContext): Messages {
  await context.refresh()
  const { name, at, as } = request
  const { view } = context
  checkRestore(request, view.capabilities)
  checkTargets([name], context)
  if (request.cancel || request.undo) return yield* (request.undo ? undo : cancel)([name], context)
  const { backup, part, message } = sourceOf('vm', name, at, context)
  const row = rowNamed(name, view)
  const vm = row && declared(expectVm(row))
  if (vm === undefined || !isQemuMachine(vm))
    throw notFound(`there is no virtual machine "${name}"; first run: hivemind vm define ${name}`)
  if (as?.startsWith(resourceNameOf('')) === true) throw refusal(`${as} is a name for a volume`)
  if (as !== undefined) expectFree(as, context)
  // Its new disks are complete without an image, but a kernel is needed for each start.
  const image = view.images.some(one => one.name === vm.image && one.format === 'kernel') ? vm.image : ''
  // The first disk may have had its size from that image, and the next node of a move must know it.
  const disks = vm.disks.map((disk, index) =>
    index > 0 ? disk : { ...disk, sizeMiB: Math.max(disk.sizeMiB, part.sizeMiB ?? 0) }
  )
  const definition = {
    ...guestLike(vm),
    image,
    disks,
    ...restoredFields(backup, part),
    ...(as !== undefined && ISOLATED)
  }
  yield { message }
  yield* orderReplacements([{ name: as ?? name, tags: vm.tags, definition }], newSetId(), context)
}

export const restoreAsks: Asks = {
  'volume-restore': defineAsk(volumeRequest, restoreVolumes, WRITE_GUESTS),
  'vm-restore-backup': defineAsk(machineRequest, restoreMachine, WRITE_ONE)
}

export const restoreCommands: Commands = {
  'volume restore': {
    about: 'Restore volumes from their backups, even if their node is lost.',
    details:
      'Their containers keep running until the data is restored, and then restart. The replaced ' +
      'data is kept until you discard it.',
    arguments: ['names'],
    columns: ['message'],
    confirm: 'replace the data of the volumes',
    examples: ['hivemind volume restore pgdata --at "2 hours ago"', 'hivemind volume restore pgdata --undo']
  },
  'vm restore-backup': {
    about: 'Restore the disks of a virtual machine from a backup, even if its node is lost.',
    details:
      'The machine keeps running until the disks are restored, and then restarts with its current definition and ' +
      'addresses. The replaced disks are kept until you discard them.',
    arguments: ['name'],
    columns: ['message'],
    confirm: 'replace the disks of the machine',
    examples: ['hivemind vm restore-backup web', 'hivemind vm restore-backup web --at 2027-03-01 --as web-march']
  }
}
