/**
 * The files and folders of a project that a replica mounts. They are an image, which all replicas share: what one
 * writes there goes into an overlay on its own disk.
 */
import { renameSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { exists, ownDirectory } from '../../../own-paths.ts'
import { type BindMount, mountChanges, mountsOf } from '../../../volumes/container-mounts.ts'
import type { Guest, ImageFile } from '../../driver.ts'
import { type ContainerFiles, lowerOf, mountOverlay, unmount } from '../files.ts'
import { UnpackedImages } from '../images/unpack.ts'
import { findInside, unpackedOf } from '../paths.ts'

/** Do what takes time while the replica before it still runs. */
export async function prepareReplica (guest: Guest): Promise<void> {
  if (guest.filesImage !== undefined) await lowerOf(guest, guest.filesImage)
  try { await mountChanges(guest) } finally { await unmount(guest) }
}

/** Call it while no program of the container runs: that could turn a path into a link. */
export async function mountProject (guest: Guest, { changes, isCopy }: ContainerFiles): Promise<readonly BindMount[]> {
  const { filesImage, vm: { replica } } = guest
  if (filesImage === undefined || replica === undefined) return []
  const root = isCopy
    ? await copyOf(guest, filesImage, join(changes, 'project'))
    : await overlayOf(guest, filesImage, ownDirectory(changes, 'project'))
  return replica.files.map(({ source, path, readOnly }) => {
    const found = findInside(root, source)
    if (found === null) throw new Error(`the files of its project have no ${source}, or that is a link that leaves them`)
    return { source: found, path, readOnly }
  })
}

async function overlayOf (guest: Guest, image: ImageFile, own: string): Promise<string> {
  return await mountOverlay(guest, await lowerOf(guest, image), own, join(mountsOf(guest), 'project'))
}

async function copyOf (guest: Guest, image: ImageFile, own: string): Promise<string> {
  if (exists('directory', own)) return own
  const { files } = await new UnpackedImages(unpackedOf(guest)).get(image, guest.signal)
  await rm(`${own}.new`, { recursive: true, force: true })
  await run('cp', ['--archive', '--reflink=auto', '--', files, `${own}.new`], { signal: guest.signal })
  renameSync(`${own}.new`, own)
  return own
}
