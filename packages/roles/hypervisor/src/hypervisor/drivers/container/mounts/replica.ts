/**
 * The mounts that only replicas have.
 *
 * The files of the project are an image that all replicas share. What one of them writes there goes into an overlay on
 * its own disk.
 *
 * Secret files, and the configuration of runc with the secret variables and programs, are in a tmpfs that is made for
 * each start and removed when the container ends.
 *
 * The replica of a clone gets no privilege, capability or device, and sees paths of its node only through overlays. A
 * read-only mount would not do, because a socket in it still leads to its server.
 */
import { chmodSync, chownSync, mkdirSync, realpathSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { chmod, chown, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type PrivatePart, privatePart } from '@hivemind/contracts'
import { readIfAny, run, syncFile } from '@hivemind/system'
import type { ImageFile } from '../../../driver.ts'
import { syncTree } from '../../../os/tar.ts'
import { exists, ownDirectory } from '../../../os/untrusted-paths.ts'
import type { Guest } from '../../../own-driver.ts'
import { UnpackedImages } from '../images/unpack.ts'
import { type BindMount, findInside, mountsOf, unpackedOf } from '../paths.ts'
import { NO_RIGHTS, type Rights } from '../spec/rights.ts'
import { type ContainerFiles, lowerOf, mountOverlay, unmount } from './root.ts'
import { mountChanges } from './volumes.ts'

/** Do the slow preparations of a new replica while its predecessor still runs. */
export async function prepareReplica(guest: Guest): Promise<void> {
  if (guest.filesImage !== undefined) await lowerOf(guest, guest.filesImage)
  try {
    await mountChanges(guest)
  } finally {
    await unmount(guest)
  }
}

/** Call this only while the container is stopped, because its programs could turn a checked path into a link. */
export async function mountProject(guest: Guest, { changes, isCopy }: ContainerFiles): Promise<readonly BindMount[]> {
  const {
    filesImage,
    vm: { replica }
  } = guest
  if (filesImage === undefined || replica === undefined) return []
  const root = isCopy
    ? await projectCopy(guest, filesImage, join(changes, 'project'))
    : await projectOverlay(guest, filesImage, ownDirectory(changes, 'project'))
  return replica.files.map(({ source, path, readOnly }) => {
    const found = findInside(root, source)
    if (found === null)
      throw new Error(`${source} is missing from its project files, or is a link that points outside them`)
    return { source: found, path, readOnly }
  })
}

async function projectOverlay(guest: Guest, image: ImageFile, own: string): Promise<string> {
  return await mountOverlay(guest, await lowerOf(guest, image), own, join(mountsOf(guest), 'project'))
}

async function projectCopy(guest: Guest, image: ImageFile, own: string): Promise<string> {
  if (exists('directory', own)) return own
  const { files } = await new UnpackedImages(unpackedOf(guest)).get(image, guest.signal)
  await rm(`${own}.new`, { recursive: true, force: true })
  await run('cp', ['--archive', '--reflink=auto', '--', files, `${own}.new`], { signal: guest.signal })
  await syncTree(`${own}.new`)
  renameSync(`${own}.new`, own)
  return own
}

/** The size is enough for the largest secret, of 64 KiB, at the most paths, which are 32. */
const OPTIONS = 'size=4m,mode=700,nosuid,nodev'

export interface PrivateFiles {
  readonly directory: string
  readonly environment: PrivatePart['environment']
  readonly programs: PrivatePart['programs']
  readonly binds: readonly BindMount[]
}

const privateOf = (place: Pick<Guest, 'directory'>): string => join(mountsOf(place), 'private')
const PRIVATE_CHECK = 'health-check.json'

/** @returns null for a guest without a secret */
export async function mountPrivate(guest: Guest): Promise<PrivateFiles | null> {
  const {
    secret,
    vm: { replica }
  } = guest
  if (secret === undefined) return null
  const { environment, secrets, programs } = readPrivate(secret)
  const directory = privateOf(guest)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const mount = async (options: string) => await run('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', directory])
  await mount(`${OPTIONS},noswap`).catch(async () => await mount(OPTIONS)) // noswap needs Linux 6.4.
  const binds = (replica?.secrets ?? []).map(({ name, path, mode, uid, gid }, index) => {
    const content = Object.hasOwn(secrets, name) ? secrets[name] : undefined
    if (content === undefined) throw new Error(`its secret has no file ${name}`)
    const source = join(directory, `file-${index}`)
    writeFileSync(source, Buffer.from(content, 'base64'))
    chownSync(source, uid, gid)
    chmodSync(source, mode)
    return { source, path, readOnly: true }
  })
  if (programs?.healthCheck) writeFileSync(join(directory, PRIVATE_CHECK), JSON.stringify(programs.healthCheck.words))
  return { directory, environment, programs, binds }
}

/** The words of a health check that has variables. The record of a start is on disk, and so has only their names. */
export function readPrivateCheck(place: Pick<Guest, 'directory'>): readonly string[] | undefined {
  const text = readIfAny(join(privateOf(place), PRIVATE_CHECK))
  return text === null ? undefined : (JSON.parse(text) as string[])
}

/** The parser's own error is dropped, because it could quote the secret. */
function readPrivate(secret: string): PrivatePart {
  try {
    return privatePart.parse(JSON.parse(secret))
  } catch {
    throw new Error('its secret does not contain the environment and files of a replica; apply its application again')
  }
}

/**
 * What the replica of a clone gets in place of its service's rights. A path of the node that can be neither overlaid
 * nor copied is left out.
 */
export async function cloneRights(guest: Guest, { changes }: ContainerFiles): Promise<Rights> {
  const hostPaths: BindMount[] = []
  for (const [index, bind] of (guest.vm.replica?.rights?.hostPaths ?? []).entries()) {
    const name = `host-path-${index}`
    try {
      hostPaths.push({ ...bind, source: await viewOf(guest, bind.source, ownDirectory(changes, name), name) })
    } catch (error) {
      guest.log('warn', `${guest.vm.name} runs without ${bind.source}: ${(error as Error).message}`)
    }
  }
  return { ...NO_RIGHTS, hostPaths }
}

/** Overlay a directory of the node, or copy a file. @param own - where the changes go, on the replica's disk */
async function viewOf(guest: Guest, source: string, own: string, name: string): Promise<string> {
  const upper = ownDirectory(own, 'upper')
  const file = join(own, 'file')
  const found = statSync(source, { throwIfNoEntry: false })
  if (found === undefined) return upper
  if (found.isDirectory()) {
    // The root of an overlay has the owner and mode of that directory.
    await chown(upper, found.uid, found.gid)
    await chmod(upper, found.mode)
    return await mountOverlay(guest, [realpathSync(source)], own, join(mountsOf(guest), name))
  }
  if (!found.isFile()) throw new Error('it is neither a file nor a directory')
  if (exists('file', file)) return file
  await rm(`${file}.new`, { recursive: true, force: true }) // cp would write through a link.
  await run('cp', ['--dereference', '--preserve=all', '--', source, `${file}.new`], { signal: guest.signal })
  await syncFile(`${file}.new`)
  renameSync(`${file}.new`, file)
  return file
}
