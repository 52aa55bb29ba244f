/**
 * Decides what `hivemind vm adopt` adopts, in which order, and under which names. Pure.
 *
 * Without its own volumes a container would not start, or would start with the data of another container. So its kept
 * volumes are adopted with it, and are renamed if their names are taken.
 */
import { neverExpires, readSaved } from '../../shared/kept.ts'
import { hasNode, isGuest, isVolume, newVm, readVm, type Vm, type VmChange } from '../../shared/vm.ts'
import { resourceNameOf, volumeName, volumeNameOf } from '../../shared/volume.ts'
import { allKept, type KeptDisks } from '../cluster/kept-disks.ts'
import { volumeResource } from '../cluster/lookup.ts'
import type { PlacementView } from '../view.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

export interface Adoption {
  readonly kept: KeptDisks
  /** The new name; undefined to keep the present one. */
  readonly name: string | undefined
  readonly change?: VmChange
}

/** The guest as its node has saved it. An unreadable guest fails later, so that the others are still adopted. */
function savedVm({ id, name, host }: KeptDisks): Vm {
  const saved = readSaved(id, host.facts ?? {})
  const vm = saved === null ? 'missing' : readVm({ ...saved.row, parent: '', keys: [], version: 1 })
  return typeof vm === 'string' ? newVm(name) : vm
}

/**
 * @param as - a new name, if only one guest is named
 * @returns the adoptions in their order: volumes before containers
 */
export function planAdoptions(named: readonly KeptDisks[], as: string | undefined, view: View): readonly Adoption[] {
  const all = allKept(view)
  const volumes = new Map<string, Adoption>()
  const guests: Adoption[] = []
  const saved = named.map(kept => ({ kept, vm: savedVm(kept) }))
  for (const { kept } of saved.filter(({ vm }) => isVolume(vm)))
    volumes.set(kept.id, { kept, name: as === undefined ? as : checkedName(volumeNameOf({ name: as })) })
  for (const { kept, vm } of saved.filter(({ vm }) => isGuest(vm))) {
    const mounts = vm.volumes?.map(mount => {
      const own = keptVolumeOf(kept, mount.name, all, view)
      if (own === undefined) return mount
      const { kept: chosen = own, name: given } = volumes.get(own.id) ?? {}
      const isTaken = (volumeResource(mount.name, view)?.id ?? own.id) !== own.id
      const name = given ?? (isTaken ? checkedName(`${as ?? kept.name}-${mount.name}`) : undefined)
      volumes.set(own.id, { kept: chosen, name })
      return name === undefined ? mount : { ...mount, name: volumeNameOf({ name }) }
    })
    guests.push({ kept, name: as, ...(mounts && { change: { volumes: mounts } }) })
  }
  return [...volumes.values(), ...guests]
}

/** Validate the name of a volume, and return the name of its resource. */
function checkedName(name: string): string {
  const { error } = volumeName.safeParse(name)
  if (error === undefined) return resourceNameOf(name)
  throw new Error(`no volume can have the name "${name}": ${error.issues[0]?.message}. Nothing was changed`)
}

/** The kept volume that a kept container has used; undefined if it is to use the one that the log has. */
function keptVolumeOf(
  container: KeptDisks,
  name: string,
  all: readonly KeptDisks[],
  view: View
): KeptDisks | undefined {
  const { host } = container
  const [newest] = all
    .filter(one => one.host === host && one.name === resourceNameOf(name))
    .sort((one, other) => expiryOf(other) - expiryOf(one))
  const present = volumeResource(name, view)
  if (newest === undefined || present === undefined) return newest
  // If the log has this volume on another node, the copy there may be newer.
  if (present.id === newest.id) return !hasNode(present) || present.parent === host.id ? newest : undefined
  // Another volume has the name. If neither kept disk expires, the log has lost both, and they belong together.
  return neverExpires(container) && neverExpires(newest) ? newest : undefined
}

const expiryOf = ({ deleteAt }: KeptDisks): number => deleteAt || Number.MAX_SAFE_INTEGER
