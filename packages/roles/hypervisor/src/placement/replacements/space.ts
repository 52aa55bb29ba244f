/** Whether the nodes have the space for a restore, which keeps the disks that it replaces. Pure. */
import { BACKUP_RECORD, newestBackupFirst, readRows, volumeToRestore } from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import { isVolume, restoreVm, type Vm } from '../../shared/vm.ts'
import { protectedFileMiB, resourceNameOf, sizeOf } from '../../shared/volume.ts'
import { setsIn } from '../cluster/replacement-sets.ts'
import { problem } from '../problem-types/index.ts'
import { diskMiB, sizeText } from '../scheduler/scoring.ts'
import type { Host, PlacementView } from '../view.ts'

const GIB = 1_024
const NAMES_SHOWN = 3

interface Piece {
  readonly name: string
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

const takesRestores = ({ reachable, isDraining, offer }: Host): boolean => reachable && !isDraining && offer !== null

/** In each storage, the largest volume must fit on one node, and all of them on the nodes together. */
function shortagesOf(pieces: readonly Piece[], { hosts }: PlacementView): readonly Shortage[] {
  const { usable = [], others = [] } = Object.groupBy(hosts.values(), host =>
    takesRestores(host) ? 'usable' : 'others'
  )
  const names = others
    .slice(0, NAMES_SHOWN)
    .map(({ name }) => name)
    .join(', ')
  const omitted = names === '' ? '' : ` (not counted: ${names}${others.length > NAMES_SHOWN ? ' and others' : ''})`
  return [...Map.groupBy(pieces, ({ storage }) => storage)].flatMap(([storage, same]) => {
    const nodes = usable.flatMap(({ name, offer }) => {
      const freeMiB = offer?.storages[storage]?.freeMiB
      return freeMiB === undefined ? [] : { name, freeMiB }
    })
    const [best] = nodes.toSorted((one, other) => other.freeMiB - one.freeMiB)
    const [largest] = same.toSorted((one, other) => other.fileMiB - one.fileMiB)
    if (best === undefined || largest === undefined) return []
    const neededMiB = same.reduce((sum, { fileMiB }) => sum + fileMiB, 0)
    const allFreeMiB = nodes.reduce((sum, { freeMiB }) => sum + freeMiB, 0)
    const missingMiB = Math.max(largest.fileMiB - best.freeMiB, neededMiB - allFreeMiB)
    if (missingMiB <= 0) return []
    return {
      name: largest.name,
      lack: `it needs ${sizeText(neededMiB)} of disk, but no node has more than ${sizeText(best.freeMiB)} free${omitted}`,
      addition: `${Math.ceil(missingMiB / GIB)} GiB in the storage ${storage} on ${best.name}`
    }
  })
}

/** @throws if these new volumes certainly do not fit */
export function expectSpace(
  drafts: ReadonlyArray<Pick<ResourceRow, 'name' | 'definition'>>,
  view: PlacementView
): void {
  // A node that is about to report may have the space.
  if ([...view.hosts.values()].some(({ reachable, offer }) => reachable && offer === null)) return
  const volumes = drafts.map(({ name, definition }) => restoreVm(name, name, definition))
  const [shortage] = shortagesOf(
    volumes.map(vm => ({ ...vm, fileMiB: diskMiB(vm) })),
    view
  )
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
  const pieces = scheduled.flatMap(({ id, name, storage }) => {
    const saved = newest.get(name)
    if (saved === undefined) return []
    const sizeMiB = sizeOf(volumeToRestore(view.rows.get(id), saved.part) as Pick<Vm, 'disks'>)
    return { name, storage, subject: saved.subject, fileMiB: protectedFileMiB(sizeMiB) }
  })
  // A restore that is underway has taken its space already.
  const restoring = new Set(setsIn(view).flatMap(({ phase, names }) => (phase === 'filling' ? [...names] : [])))
  return [
    ...Map.groupBy(
      pieces.filter(({ name }) => !restoring.has(name)),
      ({ subject }) => subject
    )
  ].flatMap(([subject, same]) =>
    shortagesOf(same, view).map(shortage =>
      problem('restore-lacks-space', `vm/${shortage.name}`, { ...shortage, subject })
    )
  )
}
