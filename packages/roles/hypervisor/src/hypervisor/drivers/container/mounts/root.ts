/**
 * The files of a container: those of its image, with its own changes in an overlay. Where the disk has no overlays, as
 * on some network file systems, it has a complete copy.
 */

import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { replaceFileSync, run } from '@hivemind/system'
import * as z from 'zod'
import type { ImageFile } from '../../../driver.ts'
import { type ImageConfig, readImageConfig } from '../../../images/formats/image-config.ts'
import { syncTree } from '../../../os/tar.ts'
import { exists, ownDirectory } from '../../../os/untrusted-paths.ts'
import type { Guest, GuestPlace } from '../../../own-driver.ts'
import { NoWhiteoutsError, stackLayers } from '../images/stack.ts'
import { UnpackedImages } from '../images/unpack.ts'
import { bundleOf, diskOf, readInside, unpackedOf } from '../paths.ts'
import { changesOf, hasMounts, mountChanges, releaseMounts } from './volumes.ts'

const ORIGIN = 'image.json'
const COPY = 'files'
const hash = z.string().regex(/^[0-9a-f]{64}$/)
const origin = z.object({ sha256: hash, filesImage: hash.optional() })

export interface ContainerFiles {
  readonly path: string
  readonly config: ImageConfig
  /** The directory with what the container has changed. */
  readonly changes: string
  /** Whether the container has a full copy of its image, because its disk supports no overlays. */
  readonly isCopy: boolean
  /** The directories of its image that its overlay shows. */
  readonly lower: readonly string[]
}

export async function createDisk(guest: Guest): Promise<void> {
  const { image, signal } = guest
  if (image === null || image.format !== 'rootfs') {
    const found = image === null ? 'it has none' : `${guest.vm.image} is of format ${image.format}`
    throw new Error(`a container needs an image of format rootfs; ${found}`)
  }
  const lower = await lowerOf(guest, image)
  const disk = diskOf(guest)
  for (const name of ['upper', 'work']) mkdirSync(join(disk, name), { recursive: true })
  chmodSync(join(disk, 'upper'), 0o755) // The mode of the root directory, whatever the umask of the agent is.
  replaceFileSync(join(disk, ORIGIN), JSON.stringify({ sha256: image.sha256, filesImage: guest.filesImage?.sha256 }))
  try {
    await tryOverlay(guest, lower)
  } catch (error) {
    guest.log('info', `${guest.vm.name}: it gets a copy of its image, because ${(error as Error).message}`)
    for (const name of ['upper', 'work']) rmSync(join(disk, name), { recursive: true })
    const { files } = await new UnpackedImages(unpackedOf(guest)).get(image, signal)
    await run('cp', ['--archive', '--reflink=auto', '--', files, join(disk, COPY)], { signal })
    await syncTree(disk)
  }
}

/** Trial mounts that are under way, by storage and layers. */
const trials = new Map<string, Promise<void>>()

/** Containers that are made together share a trial that succeeds, because unmounting syncs the whole storage. */
async function tryOverlay(guest: Guest, lower: readonly string[]): Promise<void> {
  const key = [dirname(guest.disks), ...lower].join('\n')
  const shared = trials.get(key)?.then(
    () => true,
    () => false
  )
  if (shared !== undefined && (await shared)) return linkInBundle(guest, 'disk', diskOf(guest))
  const trial = mountOverlay(guest, lower, diskOf(guest)).then(async () => await unmount(guest))
  trials.set(key, trial)
  await trial.finally(() => trials.delete(key))
}

function linkInBundle(guest: Guest, name: string, target: string): void {
  rmSync(join(bundleOf(guest), name), { force: true })
  symlinkSync(target, join(bundleOf(guest), name))
}

/** The configuration of the image that the container was made from. */
export async function configOf(guest: Guest): Promise<ImageConfig> {
  const image = findOrigin(guest)
  return image.layers === undefined
    ? (await new UnpackedImages(unpackedOf(guest)).get(image, guest.signal)).config
    : readImageConfig(image.config)
}

export async function mountFiles(guest: Guest): Promise<ContainerFiles> {
  const image = findOrigin(guest)
  const config = await configOf(guest)
  await unmount(guest)
  const changes = await mountChanges(guest)
  const copy = join(changes, COPY)
  const isCopy = exists('directory', copy)
  const lower = isCopy ? [] : await lowerOf(guest, image)
  const path = isCopy ? copy : await mountOverlay(guest, lower, changes)
  return { path, config, changes, isCopy, lower }
}

/**
 * The directories of a running container's overlay.
 *
 * @param root - its root directory
 * @returns null for a copy
 */
export async function overlayOf(
  guest: Guest,
  root: string
): Promise<{ readonly upper: string; readonly lower: readonly string[] } | null> {
  if (root !== join(bundleOf(guest), 'files')) return null
  return { upper: join(changesOf(guest), 'upper'), lower: await lowerOf(guest, findOrigin(guest)) }
}

/** The root of a container that has a full copy of its image, while its disk is mounted; null if it has an overlay. */
export function copiedRootOf(place: GuestPlace): string | null {
  const copy = join(changesOf(place), COPY)
  return existsSync(copy) ? copy : null
}

/** When the disk of a container was made. */
export const createdAtOf = (place: GuestPlace): number => statSync(join(diskOf(place), ORIGIN)).mtimeMs

/** The directories with the files of an image, the highest one first. */
export async function lowerOf(guest: Guest, image: ImageFile): Promise<readonly string[]> {
  try {
    if (image.layers !== undefined) return await stackLayers(image.layers, guest.signal)
  } catch (error) {
    if (!(error instanceof NoWhiteoutsError)) throw error
  }
  return [(await new UnpackedImages(unpackedOf(guest)).get(image, guest.signal)).files]
}

/** @throws when the container's changes were made on another image, and would make no sense on this one */
function findOrigin(guest: Guest): ImageFile {
  const {
    image,
    vm: { name }
  } = guest
  const sha256 = imageHashOf(diskOf(guest))
  if (image === null || image.sha256 !== sha256)
    throw new Error(
      `its files belong to the image with SHA-256 ${sha256}, and not to ${image?.sha256 ?? 'none'}; ` +
        `reinstall it: hivemind vm provision ${name}`
    )
  return image
}

/** SHA-256 of the image that its files were made from; null if it has none. */
export const imageHashOf = (disk: string): string | null => readOrigin(disk)?.sha256 ?? null

function readOrigin(disk: string): z.output<typeof origin> | undefined {
  try {
    return origin.safeParse(JSON.parse(readInside(disk, ORIGIN) ?? '')).data
  } catch {
    return undefined
  }
}

/** Images that the other guests of this node use. */
export function imagesOfContainers({ directory }: Pick<GuestPlace, 'directory'>): ReadonlySet<string> {
  const others = readdirSync(dirname(directory)).filter(name => name !== basename(directory))
  const origins = others.map(name => readOrigin(join(bundleOf({ directory: join(dirname(directory), name) }), 'disk')))
  return new Set(origins.flatMap(one => [one?.sha256, one?.filesImage]).filter(sha256 => sha256 !== undefined))
}

/**
 * The layers are given as short links in the current directory, because mount options cannot contain a comma, and are
 * limited to 4,096 bytes.
 *
 * @param changes - gets the directories `upper` and `work`
 */
export async function mountOverlay(
  guest: Guest,
  lower: readonly string[],
  changes: string,
  path = join(bundleOf(guest), 'files')
): Promise<string> {
  const bundle = bundleOf(guest)
  for (const name of ['upper', 'work']) ownDirectory(changes, name)
  mkdirSync(path, { recursive: true })
  const layers = Object.fromEntries(lower.map((target, index) => [`layer${index}`, target]))
  for (const [name, target] of Object.entries({ ...layers, disk: diskOf(guest), changes }))
    linkInBundle(guest, name, target)
  // Without redirects and indexes the changes can be copied to another disk.
  const options =
    `lowerdir=${Object.keys(layers).join(':')},upperdir=changes/upper,workdir=changes/work,` +
    'redirect_dir=off,index=off,metacopy=off'
  // Since util-linux 2.39, mount prefers a system call that takes 256 bytes for an option: about 30 layers.
  const env = { ...process.env, LIBMOUNT_FORCE_MOUNT2: 'always' }
  // Under Docker, servers make /dev/null for their chroots. The control group decides which devices may be opened.
  const devices = guest.vm.replica?.runtime !== undefined && path === join(bundle, 'files') ? 'dev' : 'nodev'
  await run('mount', ['-t', 'overlay', '-o', `${devices},${options}`, 'overlay', path], { cwd: bundle, env })
  return path
}

/** Unmount all that the container has mounted, which may be nothing. */
export async function unmount(place: Pick<GuestPlace, 'directory'>): Promise<void> {
  const path = join(bundleOf(place), 'files')
  const isMounted = (): boolean => readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${escapeMount(path)} `)
  while (isMounted()) await run('umount', [path])
  await rmdir(path).catch(() => {})
  await releaseMounts(place)
}

/** A cheap test without the table of mounts. It works because each mount point is removed with its mount. */
export const mayBeMounted = (place: Pick<GuestPlace, 'directory'>): boolean =>
  existsSync(join(bundleOf(place), 'files')) || hasMounts(place)

/** Escape a path as the kernel does in /proc/self/mountinfo. */
const escapeMount = (path: string): string =>
  path.replace(/[ \t\n\\]/g, character => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`)
