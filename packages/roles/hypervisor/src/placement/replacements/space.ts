/** Whether the nodes have the space for a restore, which keeps the disks that it replaces. Pure. */
import {
  BACKUP_RECORD,
  newestBackupFirst,
  readRows,
  type SpaceNeed,
  spaceShortage,
  volumeToRestore
} from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import { declared, isGuest, isJob, isReplica, isVolume, restoreVm, type Vm } from '../../shared/vm.ts'
import { protectedFileMiB, resourceNameOf, sizeOf } from '../../shared/volume.ts'
import { groupOf } from '../cluster/groups.ts'
import { setsIn } from '../cluster/replacement-sets.ts'
import { problem } from '../problem-types/index.ts'
import { architectureRefusals, backupRefusals, matchesTags } from '../scheduler/feasibility.ts'
import { diskMiB, sizeText } from '../scheduler/scoring.ts'
import type { Host, PlacementView } from '../view.ts'

const NAMES_SHOWN = 3

interface Piece {
  /** The present volume, or the new one if it replaces none. */
  readonly volume: Vm
  readonly storage: string
  readonly fileMiB: number
}

interface Shortage {
  /** The resource of the largest volume. */
  readonly name: string
  readonly lack: string
  /** How much to add, and where. */
  readonly addition: string
}

const takesRestores = ({ reachable, isDraining, isLeaving, offer }: Host): boolean =>
  reachable && !isDraining && isLeaving !== true && offer !== null

const canRun = (guest: Vm, host: Host, { images }: PlacementView): boolean => {
  const vm = declared(guest)
  const image = images.find(({ name }) => name === vm.image)
  return matchesTags(vm, host) && architectureRefusals(vm, image, host).length === 0
}

/**
 * The need of volumes that stay together. Their replicas get new disks. Any other member of their group keeps them on
 * its node, unless that node is away.
 */
function needOf(pieces: readonly Piece[], storage: string, usable: readonly Host[], view: PlacementView): SpaceNeed {
  const volumes = pieces.map(({ volume }) => volume)
  const group = volumes.slice(0, 1).flatMap(volume => groupOf(volume, view))
  const nodeOf = ({ parent }: Vm): string | undefined => usable.find(({ id }) => id === parent)?.name
  const anchor = group
    .filter(vm => !isReplica(vm) && !volumes.includes(vm))
    .map(nodeOf)
    .find(Boolean)
  const guests = group.filter(anchor === undefined ? isGuest : isReplica)
  const fits = (host: Host): boolean =>
    (anchor ?? host.name) === host.name &&
    volumes.every(volume => backupRefusals(volume, host).length === 0) &&
    guests.every(guest => canRun(guest, host, view))
  return {
    nodes: usable.filter(fits).map(({ name }) => name),
    home: volumes.map(nodeOf).find(Boolean),
    sizeMiB: pieces.reduce((sum, piece) => sum + (piece.storage === storage ? piece.fileMiB : 0), 0),
    replicas: guests
      .filter(vm => vm.storage === storage)
      .map(vm => ({ sizeMiB: diskMiB(vm), node: nodeOf(vm), isJob: isJob(vm) }))
  }
}

function omittedText(hosts: readonly Host[]): string {
  const names = hosts.slice(0, NAMES_SHOWN).map(({ name }) => name)
  const more = hosts.length > NAMES_SHOWN ? ' and others' : ''
  return hosts.length === 0 ? '' : ` (not counted: ${names.join(', ')}${more})`
}

/** The shortage of each storage that has one. */
function shortagesOf(pieces: readonly Piece[], view: PlacementView): readonly Shortage[] {
  const { usable = [], others = [] } = Object.groupBy(view.hosts.values(), host =>
    takesRestores(host) ? 'usable' : 'others'
  )
  const groups = [...Map.groupBy(pieces, ({ volume }) => groupOf(volume, view)[0] ?? volume).values()]
  return [...Map.groupBy(pieces, ({ storage }) => storage)].flatMap(([storage, same]) => {
    const hosts = usable.filter(({ offer }) => offer?.storages[storage] !== undefined)
    const freeMiB = new Map(hosts.map(({ name, offer }) => [name, offer?.storages[storage]?.freeMiB]))
    const freeMiBOf = (node: string): number => freeMiB.get(node) ?? 0
    const needs = groups
      .filter(group => group.some(piece => same.includes(piece)))
      .map(group => needOf(group, storage, hosts, view))
    const shortage = spaceShortage(needs, freeMiBOf)
    const [largest] = same.toSorted((one, other) => other.fileMiB - one.fileMiB)
    if (shortage === undefined || largest === undefined) return []
    const spaces = shortage.nodes.map(node => `${node} has ${sizeText(freeMiBOf(node))} free`).join(', ')
    return {
      name: largest.volume.name,
      lack: `it needs ${sizeText(shortage.neededMiB)} of disk, but ${spaces}${omittedText(others)}`,
      addition: `${shortage.addition} in the storage ${storage}`
    }
  })
}

/** @throws if these new volumes do not fit */
export function expectSpace(
  drafts: ReadonlyArray<Pick<ResourceRow, 'name' | 'definition'>>,
  view: PlacementView
): void {
  // A node that is about to report may have the space.
  if ([...view.hosts.values()].some(({ reachable, offer }) => reachable && offer === null)) return
  const pieces = drafts.map(({ name, definition }) => {
    const next = restoreVm(name, name, definition)
    const volume = [...view.vms.values()].find(vm => vm.name === name) ?? next
    return { volume, storage: next.storage, fileMiB: diskMiB(next) }
  })
  const [shortage] = shortagesOf(pieces, view)
  if (shortage !== undefined) throw new Error(`${shortage.lack}. Free or add ${shortage.addition}. Nothing was changed`)
}

/** Judges the newest backup of each volume that still has a schedule, together with the others of its subject. */
export function restoreSpaceProblems(view: PlacementView): readonly Problem[] {
  const scheduled = [...view.vms.values()].filter(vm => isVolume(vm) && vm.backup !== undefined)
  if (scheduled.length === 0) return []
  const newest = new Map(
    readRows(BACKUP_RECORD, [...view.rows.values()])
      .map(({ row, definition }) => ({ ...definition, changedIndex: row.changedIndex ?? 0 }))
      .sort(newestBackupFirst)
      .reverse()
      .flatMap(({ subject, parts }) =>
        parts
          .filter(({ type }) => type === 'volume')
          .map(part => [resourceNameOf(part.name), { subject, part }] as const)
      )
  )
  const pieces = scheduled.flatMap(volume => {
    const { id, name, storage } = volume
    const saved = newest.get(name)
    if (saved === undefined) return []
    const sizeMiB = sizeOf(volumeToRestore(view.rows.get(id), saved.part) as Pick<Vm, 'disks'>)
    return { volume, storage, subject: saved.subject, fileMiB: protectedFileMiB(sizeMiB) }
  })
  // A restore that is underway has taken its space already.
  const restoring = new Set(setsIn(view).flatMap(({ phase, names }) => (phase === 'filling' ? [...names] : [])))
  return [
    ...Map.groupBy(
      pieces.filter(({ volume }) => !restoring.has(volume.name)),
      ({ subject }) => subject
    )
  ].flatMap(([subject, same]) =>
    shortagesOf(same, view).map(shortage =>
      problem('restore-lacks-space', `vm/${shortage.name}`, { ...shortage, subject })
    )
  )
}
