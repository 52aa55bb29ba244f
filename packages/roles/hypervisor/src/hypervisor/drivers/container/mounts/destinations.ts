/**
 * Decides where each mount of a container lands. runc follows the links in a destination, and those come from the
 * image or from an earlier mount. A mount that became the root would supply `/dev` and `/proc`, where runc works as
 * root of the node. So the links are followed here, and runc gets destinations without any.
 *
 * Another container can still put a link into a shared volume after this check. Only a current runc is safe from that.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { linkAt, type Mount, resolveLinks } from '../paths.ts'

/** Where the kernel's file systems are mounted. */
export const KERNEL_DIRECTORIES = ['/dev', '/proc', '/sys'] as const

const isWithin = (directory: string, path: string): boolean => `${path}/`.startsWith(`${directory}/`)
const isBelow = (directory: string, path: string): boolean => path !== directory && isWithin(directory, path)
const isOfKernel = (path: string): boolean => KERNEL_DIRECTORIES.some(directory => isWithin(directory, path))

interface Landing {
  readonly asked: Mount
  readonly resolved: Mount
  /** The directories and links on the way to its destination, and the destination itself. */
  readonly passed: readonly string[]
}

/**
 * A mount that would cover an earlier one, or a link to it, moves before that one. The links are then followed again,
 * because the moved mount brings its own. The kernel's file systems never move, so nothing gets on top of them.
 *
 * @param root - the root directory of a stopped container
 * @param mounts - all of its mounts
 * @returns the mounts in the order in which runc must make them
 * @throws when a mount would become the root or hide a directory, or a link leads it into a file system of the kernel
 */
export function resolveMounts(root: string, mounts: readonly Mount[]): readonly Mount[] {
  const ahead = [...mounts]
  const landed: Landing[] = []
  let movesLeft = 2 * mounts.length
  for (let mount = ahead.shift(); mount !== undefined; mount = ahead.shift()) {
    const landing = landingOf(
      root,
      mount,
      landed.map(({ resolved }) => resolved)
    )
    const { destination } = landing.resolved
    const covered = landed.findIndex(({ passed }) => passed.some(path => isBelow(destination, path)))
    if (covered === -1 || isOfKernel(destination)) landed.push(landing)
    else if (movesLeft-- === 0) throw refusal(mount, 'hides another mount, or is hidden by it')
    else ahead.unshift(mount, ...landed.splice(covered).map(({ asked }) => asked))
  }
  refuseHiddenDirectories(landed)
  return landed.map(({ resolved }) => resolved)
}

function landingOf(root: string, asked: Mount, earlier: readonly Mount[]): Landing {
  const passed = new Set<string>()
  const destination = resolveLinks(asked.destination, path => {
    passed.add(path)
    return linkAmong(root, earlier, path)
  })
  if (destination === null) throw refusal(asked, 'has too many links')
  if (destination === '/') throw refusal(asked, 'leads to the root directory')
  if (destination !== asked.destination && isReserved(destination, earlier))
    throw refusal(asked, `leads into /${destination.split('/')[1]}`)
  return { asked, resolved: { ...asked, destination }, passed: [...passed] }
}

/** No order helps two mounts at one place, or one below `/dev`. A hidden volume would never get what is written. */
function refuseHiddenDirectories(landed: readonly Landing[]): void {
  for (const [
    index,
    {
      asked,
      resolved: { type, source, destination }
    }
  ] of landed.entries()) {
    const top = landed.slice(index + 1).findLast(({ resolved }) => isWithin(resolved.destination, destination))
    if (top !== undefined && type === 'bind' && top.asked.source !== source && statSync(source).isDirectory())
      throw refusal(asked, `the mount at ${top.asked.destination} would hide`)
  }
}

const refusal = ({ destination }: Mount, reason: string): Error =>
  new Error(
    `nothing can be mounted at ${destination}, which ${reason}; ` +
      'choose another path, or remove the link from the image or volume'
  )

/** Many images link their log files to `/dev/stdout`. A file mounted there is harmless if `/dev` hides it later. */
function isReserved(path: string, earlier: readonly Mount[]): boolean {
  if (path.startsWith('/dev/')) return earlier.some(({ destination }) => destination === '/dev')
  return isOfKernel(path)
}

/** The target of the link that is at a path once these mounts are made. Only a bind mount brings a user's files. */
function linkAmong(root: string, mounts: readonly Mount[], path: string): string | null {
  const top = mounts.findLast(({ destination }) => isWithin(destination, path))
  if (top === undefined) return linkAt(join(root, path))
  if (top.type !== 'bind' || top.destination === path) return null
  return linkAt(join(top.source, path.slice(top.destination.length)))
}
