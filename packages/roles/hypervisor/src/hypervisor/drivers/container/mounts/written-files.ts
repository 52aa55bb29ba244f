/**
 * Finds what a replica has written into its copies of project files, and at the `VOLUME`s of its image that have no
 * volume. Those files are in the upper directories of its overlays. It also fills a successor's volumes from them.
 */
import { existsSync, lstatSync, opendirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { mountToFillFrom, type ServiceMount } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import { exactBytes, MIB, unlessFull } from '../../../os/files.ts'
import type { Guest, GuestPlace } from '../../../own-driver.ts'
import { contentOf } from '../../../volumes/driver.ts'
import { bundleOf, findInside, linkAt, resolveLinks } from '../paths.ts'
import { mountProject } from './replica.ts'
import { copiedRootOf, createdAtOf, mountFiles, unmount } from './root.ts'
import { changesOf, mountChanges, mountVolume, seedVolume } from './volumes.ts'

/**
 * The search runs every second, and a container can create any number of entries. So it gives up after this many, and
 * assumes that one of the others has data. A Python project takes two for each package: its folder, and its cache.
 */
const ENTRIES_MAX = 512

/** Programs write these beside their sources, and make them again if they are missing. */
const CACHE_NAME = /^(__pycache__|\.(mypy_|pytest_|ruff_)?cache)$|\.py[co]$/
/** These alone are no data in a project's folder. A `VOLUME` may be a database whose files have such names. */
const TRANSIENT_FILE = /\.(log|pid|lock)$/
const TRANSIENT_FOLDER = /^(logs?|tmp|run|cache)$/

/** Where the changes to a mount are on this node, while the replica's disk is mounted; null if there are none. */
export function changesTo(place: GuestPlace, { kind, path, source }: ServiceMount): string | null {
  const changes = changesOf(place)
  const copiedRoot = copiedRootOf(place)
  if (kind === 'copy') return findInside(join(changes, 'project', copiedRoot === null ? 'upper' : ''), source)
  const root = copiedRoot ?? join(changes, 'upper')
  const target = withoutLinks(place, path)
  return target === '/' && existsSync(root) ? root : findInside(root, target)
}

/** An image may have a link at its `VOLUME`. The target is remembered, because a stopped container has no root. */
function withoutLinks(place: GuestPlace, path: string): string {
  const root = copiedRootOf(place) ?? join(bundleOf(place), 'files')
  const file = join(bundleOf(place), 'volume-links.json')
  const known: Record<string, string> = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {}
  const remembered = known[path] ?? path
  if (!existsSync(root)) return remembered
  const target = targetOf(root, path)
  if (target !== remembered) unlessFull(() => replaceFileSync(file, JSON.stringify({ ...known, [path]: target })))
  return target
}

/** A container can make a link that this node cannot follow. Its data may be anywhere, so all its changes count. */
function targetOf(root: string, path: string): string {
  try {
    return resolveLinks(path, inner => linkAt(join(root, inner))) ?? path
  } catch {
    return '/'
  }
}

/** @returns the paths of those mounts that have data. The replica's disk must be mounted. */
export function findWritten(place: GuestPlace, mounts: readonly ServiceMount[]): string[] {
  // Without overlays, only their times tell written files from those of the image.
  const sinceMs = copiedRootOf(place) === null ? -Infinity : createdAtOf(place)
  return mounts
    .filter(mount => {
      const changed = changesTo(place, mount)
      return changed !== null && hasData(changed, mount, sinceMs)
    })
    .map(({ path }) => path)
}

/** Whether a mount with changes is a single file. The replica's disk must be mounted. */
export function isSingleFile(place: GuestPlace, mount: ServiceMount): boolean {
  const changed = mount.kind === 'copy' ? changesTo(place, mount) : null
  return changed !== null && lstatSync(changed, { throwIfNoEntry: false })?.isFile() === true
}

/** Empty files and directories do not count, because runc creates them for the mounts within a copy. */
export function hasData(root: string, mount: Pick<ServiceMount, 'kind' | 'path'>, sinceMs = -Infinity): boolean {
  const paths = [root]
  try {
    for (const path of paths) {
      const name = basename(path === root ? mount.path : path)
      if (path !== root && CACHE_NAME.test(name)) continue
      const found = lstatSync(path, { throwIfNoEntry: false })
      if (found === undefined) continue
      if (mount.kind === 'copy' && (found.isDirectory() ? TRANSIENT_FOLDER : TRANSIENT_FILE).test(name)) continue
      if (found.isFile() && found.size > 0 && found.mtimeMs > sinceMs) return true
      if (found.isDirectory() && paths.push(...firstEntriesOf(path)) > ENTRIES_MAX) return true
    }
    return false
  } catch {
    return true // The container has changed these files meanwhile.
  }
}

function* firstEntriesOf(path: string): Generator<string> {
  const directory = opendirSync(path)
  try {
    for (let count = 0; count < ENTRIES_MAX; count++) {
      const entry = directory.readSync()
      if (entry === null) return
      // Such a name is not UTF-8, so the file would seem to be gone.
      if (entry.name.includes('\uFFFD')) throw new Error('a name cannot be read')
      yield join(path, entry.name)
    }
  } finally {
    directory.closeSync()
  }
}

/** Mount the disk of a stopped replica for some work. */
export async function withChanges<Result>(guest: Guest, work: () => Result | Promise<Result>): Promise<Result> {
  try {
    await mountChanges(guest)
    return await work()
  } finally {
    await unmount(guest)
  }
}

/**
 * Fill the empty volumes of a new replica with all that its predecessor sees at their paths. Both must be stopped.
 *
 * @param mounts - all mounts of the predecessor
 * @returns the paths of the volumes that it has filled
 */
export async function fillVolumes(guest: Guest, old: Guest, mounts: readonly ServiceMount[]): Promise<string[]> {
  const filled: string[] = []
  try {
    const files = await mountFiles(old)
    const copies = await mountProject(old, files)
    for (const { name, path, readOnly } of guest.vm.volumes ?? []) {
      const mount = readOnly ? undefined : mountToFillFrom(mounts, path)
      if (mount === undefined) continue
      const copy = copies.find(one => one.path === mount.path)?.source
      if (copy !== undefined && !statSync(copy).isDirectory())
        throw new Error(
          `${path} is a file, and a volume can only be filled from a folder; copy it with hivemind app cp`
        )
      const [root, inner] =
        copy === undefined ? [files.path, path] : [dirname(copy), join('/', basename(copy), relative(mount.path, path))]
      const changed = changesTo(old, mount)
      // A volume cannot grow by itself while it is filled.
      const neededMiB = changed === null ? 0 : Math.ceil((2 * (await exactBytes(changed, guest.signal))) / MIB)
      const fill = async (point: string): Promise<void> => {
        if (readdirSync(contentOf(point)).length === 0) filled.push(path)
        await seedVolume(point, root, inner, guest.signal)
      }
      await mountVolume(guest, name, fill, neededMiB)
    }
    return filled
  } finally {
    await unmount(guest)
    await unmount(old)
  }
}
