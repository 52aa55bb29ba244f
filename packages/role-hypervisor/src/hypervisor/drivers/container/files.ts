/**
 * The files of a container: those of its image, with its own changes in an overlay. Where the disk has no overlays, as
 * on some network file systems, it has a complete copy.
 */

import {
  chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { run } from '@hivemind/system'
import * as z from 'zod'
import { mountChanges, releaseMounts } from '../../volumes/container-mounts.ts'
import type { Guest, GuestPlace } from '../driver.ts'
import type { ImageConfig } from './images/image-config.ts'
import { type UnpackedImage, UnpackedImages } from './images/unpack.ts'
import { bundleOf, diskOf, unpackedOf } from './paths.ts'

const ORIGIN = 'image.json'
const COPY = 'files'
const origin = z.object({ sha256: z.string().regex(/^[0-9a-f]{64}$/) })

export interface ContainerFiles { readonly path: string, readonly config: ImageConfig }

export async function createDisk (guest: Guest): Promise<void> {
  const { image, signal } = guest
  if (image === null || image.format !== 'rootfs') {
    const found = image === null ? 'it has none' : `${guest.vm.image} is of format ${image.format}`
    throw new Error(`a container needs an image of format rootfs; ${found}`)
  }
  const unpacked = await new UnpackedImages(unpackedOf(guest)).get(image, signal)
  const disk = diskOf(guest)
  for (const name of ['upper', 'work']) mkdirSync(join(disk, name), { recursive: true })
  chmodSync(join(disk, 'upper'), 0o755) // The mode of the root directory, whatever the umask of the agent is.
  writeFileSync(join(disk, ORIGIN), JSON.stringify({ sha256: image.sha256 }))
  try {
    await mountOverlay(guest, unpacked, disk)
    await unmount(guest)
  } catch (error) {
    guest.log('info', `${guest.vm.name}: it gets a copy of its image, because ${(error as Error).message}`)
    for (const name of ['upper', 'work']) rmSync(join(disk, name), { recursive: true })
    await run('cp', ['--archive', '--reflink=auto', '--', unpacked.files, join(disk, COPY)], { signal })
  }
}

export async function mountFiles (guest: Guest): Promise<ContainerFiles> {
  const unpacked = await findOrigin(guest)
  await unmount(guest)
  const changes = await mountChanges(guest)
  const copy = join(changes, COPY)
  if (existsSync(copy)) return { path: copy, config: unpacked.config }
  return { path: await mountOverlay(guest, unpacked, changes), config: unpacked.config }
}

/** @throws when its changes belong to another image, with which they would make no sense */
async function findOrigin (guest: Guest): Promise<UnpackedImage> {
  const { image, vm: { name }, signal } = guest
  const sha256 = originOf(diskOf(guest))
  if (image === null || image.sha256 !== sha256)
    throw new Error(`its files belong to the image with SHA-256 ${sha256}, and not to ${image?.sha256 ?? 'none'}; ` +
      `install it afresh: hivemind vm provision ${name}`)
  return await new UnpackedImages(unpackedOf(guest)).get(image, signal)
}

/** SHA-256 of the image that its files were made from; null if it has none. */
export function originOf (disk: string): string | null {
  try {
    return origin.safeParse(JSON.parse(readFileSync(join(disk, ORIGIN), 'utf8'))).data?.sha256 ?? null
  } catch { return null }
}

/** Images that the other guests of this node use. */
export function usedImages ({ directory }: Pick<GuestPlace, 'directory'>): ReadonlySet<string> {
  const others = readdirSync(dirname(directory)).filter(name => name !== basename(directory))
  const read = (name: string): string | null =>
    originOf(join(bundleOf({ directory: join(dirname(directory), name) }), 'disk'))
  return new Set(others.map(read).filter(sha256 => sha256 !== null))
}

/** Short names in the current directory: options of a mount end at a comma, and at 4,096 bytes. */
async function mountOverlay (guest: Guest, { files }: UnpackedImage, changes: string): Promise<string> {
  const bundle = bundleOf(guest)
  const path = join(bundle, 'files')
  mkdirSync(path, { recursive: true })
  for (const [name, target] of Object.entries({ image: files, disk: diskOf(guest), changes })) {
    rmSync(join(bundle, name), { force: true })
    symlinkSync(target, join(bundle, name))
  }
  // Without redirects and indexes the changes can be copied to another disk.
  const options = 'lowerdir=image,upperdir=changes/upper,workdir=changes/work,redirect_dir=off,index=off,metacopy=off'
  await run('mount', ['-t', 'overlay', '-o', `nodev,${options}`, 'overlay', path], { cwd: bundle })
  return path
}

/** It may not be mounted. */
export async function unmount (place: Pick<GuestPlace, 'directory'>): Promise<void> {
  const path = join(bundleOf(place), 'files')
  const isMounted = (): boolean => readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${escapeMount(path)} `)
  while (isMounted()) await run('umount', [path])
  await releaseMounts(place)
}

/** As the kernel writes paths in its tables. */
const escapeMount = (path: string): string =>
  path.replace(/[ \t\n\\]/g, character => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`)
