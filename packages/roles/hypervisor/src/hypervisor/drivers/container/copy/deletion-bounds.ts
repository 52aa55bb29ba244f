/** Where `app cp --delete` may delete: in the folder that the user has named, in one volume that nobody else uses. */
import { basename, join, relative, resolve } from 'node:path'
import { isAtOrBelow } from '@hivemind/contracts'
import type { FileTree } from '@hivemind/system/copy'
import { mounts } from '../../../volumes/mounts.ts'

export interface WritableVolume {
  readonly name: string
  /** In the container, as its definition says. */
  readonly path: string
  /** Where the node has mounted it for this container. */
  readonly point: string
}

export interface Bounds {
  readonly volumes: readonly WritableVolume[]
  /** All mount points of the container, as it sees them. */
  readonly mounted: readonly string[]
}

/**
 * @param target - the folder of the copy, without links
 * @param named - the destination as the user has written it
 * @throws unless files may be deleted there
 */
export function checkDeletion(target: string, named: string, { volumes, mounted }: Bounds, tree: FileTree): void {
  const [top] = mounted.filter(point => isAtOrBelow(target, point)).sort((one, other) => other.length - one.length)
  const volume = volumes.find(({ path }) => tree.resolve(path) === top)
  if (top === undefined || volume === undefined)
    throw new Error(`${target} is not in a volume, so --delete cannot be used there`)

  // The service may have left a link there. Those of the image that lead to the volume itself are harmless.
  const direct = join(resolve('/', volume.path), relative(top, target))
  if (direct !== resolve('/', named))
    throw new Error(`${named} leads to ${target} through a link, which --delete does not follow`)

  const inner = mounted.find(point => point !== top && isAtOrBelow(point, target))
  if (inner !== undefined)
    throw new Error(
      `--delete stays within one volume, but ${inner} is another mount: copy the folders next to it one by one`
    )
  if (hasOtherUser(volume))
    throw new Error(`another container mounts the volume ${volume.name}: stop it before a copy with --delete`)
}

/** Each container has a mount of its own, and all of them have the same last name. */
function hasOtherUser({ point }: WritableVolume): boolean {
  const all = mounts().filter(one => basename(one.point) === basename(point))
  const own = all.find(one => one.point === point)
  return own === undefined || all.some(one => one.device === own.device && one.point !== point)
}
