/**
 * Decides where each mount of a container lands. runc follows the links in a destination, and those come from the
 * image or from an earlier mount. A mount that became the root would supply `/dev` and `/proc`, where runc works as
 * root of the node. So the links are followed here, and runc gets destinations without any.
 *
 * Another container can still put a link into a shared volume after this check. Only a current runc is safe from that.
 */
import { join } from 'node:path'
import { linkAt, type Mount, resolveLinks } from '../paths.ts'

/** Where the kernel's file systems are mounted. */
export const KERNEL_DIRECTORIES = ['/dev', '/proc', '/sys'] as const

const isWithin = (directory: string, path: string): boolean => `${path}/`.startsWith(`${directory}/`)

/**
 * @param root - the root directory of a stopped container
 * @param mounts - all of its mounts, in the order in which runc makes them
 * @throws when a mount would become the root, or a link leads it into a file system of the kernel
 */
export function resolveMounts (root: string, mounts: readonly Mount[]): readonly Mount[] {
  const earlier: Mount[] = []
  for (const mount of mounts) {
    const destination = resolveLinks(mount.destination, path => linkAmong(root, earlier, path))
    if (destination === null) throw refusal(mount, 'has too many links')
    if (destination === '/') throw refusal(mount, 'leads to the root directory')
    if (destination !== mount.destination && isReserved(destination, earlier))
      throw refusal(mount, `leads into /${destination.split('/')[1]}`)
    earlier.push({ ...mount, destination })
  }
  return earlier
}

const refusal = ({ destination }: Mount, reason: string): Error =>
  new Error(`nothing can be mounted at ${destination}, which ${reason}; ` +
    'choose another path, or remove the link from the image or volume')

/** Many images link their log files to `/dev/stdout`. A mount there is harmless if that of `/dev` hides it later. */
function isReserved (path: string, earlier: readonly Mount[]): boolean {
  if (path.startsWith('/dev/')) return earlier.some(({ destination }) => destination === '/dev')
  return KERNEL_DIRECTORIES.some(directory => isWithin(directory, path))
}

/** The target of the link that is at a path once these mounts are made. Only a bind mount brings a user's files. */
function linkAmong (root: string, mounts: readonly Mount[], path: string): string | null {
  const top = mounts.findLast(({ destination }) => isWithin(destination, path))
  if (top === undefined) return linkAt(join(root, path))
  if (top.type !== 'bind' || top.destination === path) return null
  return linkAt(join(top.source, path.slice(top.destination.length)))
}
