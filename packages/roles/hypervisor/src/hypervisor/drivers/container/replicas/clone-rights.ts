/**
 * What the replica of a clone gets instead of the rights of its service: no privilege, capability or device, and views
 * of the paths of its node whose changes go to its own disk.
 *
 * A read-only mount would not do: a socket in it still leads to its server. One that is seen through an overlay does
 * not.
 */
import { realpathSync, renameSync, statSync } from 'node:fs'
import { chmod, chown, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { exists, ownDirectory } from '../../../own-paths.ts'
import { type BindMount, mountsOf } from '../../../volumes/container-mounts.ts'
import type { Guest } from '../../driver.ts'
import { type ContainerFiles, mountOverlay } from '../files.ts'
import { NO_RIGHTS, type Rights } from './rights.ts'

/** A path that cannot be shown in that way is left out. */
export async function cloneRights (guest: Guest, { changes }: ContainerFiles): Promise<Rights> {
  const hostPaths: BindMount[] = []
  for (const [at, bind] of (guest.vm.replica?.rights?.hostPaths ?? []).entries()) {
    const name = `host-path-${at}`
    try {
      hostPaths.push({ ...bind, source: await viewOf(guest, bind.source, ownDirectory(changes, name), name) })
    } catch (error) { guest.log('warn', `${guest.vm.name} runs without ${bind.source}: ${(error as Error).message}`) }
  }
  return { ...NO_RIGHTS, hostPaths }
}

/** @param own - a directory for it on the disk of the replica */
async function viewOf (guest: Guest, source: string, own: string, name: string): Promise<string> {
  const [upper, file] = [ownDirectory(own, 'upper'), join(own, 'file')]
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
  renameSync(`${file}.new`, file)
  return file
}
