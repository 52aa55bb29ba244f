/** Saves and restores volumes. `VOLUME_BACKUP` names the entries of a snapshot, and `survey.ts` sorts the files. */
import { existsSync, mkdirSync, readFileSync, renameSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { type BackupPart, type RestoredFrom, VOLUME_BACKUP } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { isDamaged, ResticError } from '@hivemind/system/restic'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { sizeOf } from '../../shared/volume.ts'
import { copyToFile, MIB, removeTree } from '../os/files.ts'
import { packListed, unpackExactly } from '../os/tar.ts'
import { exists, NAME_ENCODING, pathIn } from '../os/untrusted-paths.ts'
import type { GuestPlace } from '../own-driver.ts'
import { contentOf, pointOf, volumeFile } from '../volumes/driver.ts'
import { fillAt, makeFileSystem, sizeMiBOf } from '../volumes/file-system.ts'
import { BTRFS } from '../volumes/formats/btrfs.ts'
import { sizeAfterOverflow } from '../volumes/growth.ts'
import type { VolumeSnapshot } from '../volumes/protected/snapshots.ts'
import type { Repository } from './repository.ts'
import { removeDamaged } from './salvage.ts'
import { Survey } from './survey.ts'

const { root: ROOT, rest: REST, holes: HOLES } = VOLUME_BACKUP
/**
 * The share of a volume's size that a restore may spend on filled holes. It is limited because btrfs frees a hole that
 * is dug later only together with the surrounding data.
 */
const FILLED_HOLES = 1 / 8

/** Both scripts keep the times of what they change, in the file `$0`. Exit code 255 ends xargs. */
const REMOVE = `for path; do
  touch -r "\${path%/*}" "$0" && rm "$path" && touch -r "$0" "\${path%/*}" || exit 255
done`
const DIG_HOLES = `for path; do
  case /$path in //*|*/../*) echo "a sparse file is outside of the volume" >&2; exit 255; esac
  [ -f "./$path" ] && touch -r "./$path" "$0" && fallocate --dig-holes "./$path" && touch -r "$0" "./$path" || exit 255
done`

/** Run a script on the listed paths. It uses xargs, because Node cannot pass an argument that is not UTF-8. */
async function forEachListed(list: string, script: string, cwd: string, signal: AbortSignal): Promise<void> {
  const options = ['--null', '--no-run-if-empty', '--max-args=50', `--arg-file=${list}`]
  await run('xargs', [...options, 'sh', '-c', script, `${list}.times`], { cwd, signal })
}

export interface VolumeSource {
  readonly name: string
  /** A writable snapshot that has already been taken. */
  readonly snapshot: VolumeSnapshot
  /** When the snapshot was begun, in milliseconds since 1970. */
  readonly at: number
  /** An empty directory, which is the same for each backup of the volume. */
  readonly work: string
}

export async function saveVolume(
  repository: Repository,
  { name, snapshot, at, work }: VolumeSource,
  signal: AbortSignal
): Promise<BackupPart> {
  const { advance } = repository.use
  const lists = { holes: join(work, HOLES), rest: join(work, 'rest') }
  for (const list of Object.values(lists)) writeFileSync(list, '')
  const sizeMiB = sizeMiBOf(snapshot.file)
  const survey = new Survey(snapshot.path, {
    at,
    signal,
    holeBytesMax: sizeMiB * MIB * FILLED_HOLES,
    async found(path, treatment) {
      advance(1)
      if (treatment !== 'plain') await appendFile(lists[treatment], `${path}\0`, NAME_ENCODING)
    }
  })
  await survey.visit(contentOf(''))
  await copyToFile(packListed(snapshot.path, lists.rest, signal), join(work, REST), () => advance(1))
  await forEachListed(lists.rest, REMOVE, snapshot.path, signal)
  symlinkSync(snapshot.path, join(work, ROOT))
  const paths = [contentOf(ROOT), REST, HOLES]
  const part = await repository.save({ type: 'volume', name, directory: work, paths }, signal)
  const { files, bytes, neededBytes, filledBytes } = survey
  return {
    ...part,
    files,
    bytes: Math.min(bytes, Number.MAX_SAFE_INTEGER), // A sparse file can have any length.
    sizeMiB: Math.max(sizeMiB, Math.ceil(neededBytes / MIB)),
    neededMiB: Math.ceil((neededBytes + filledBytes) / MIB)
  }
}

/**
 * The volume's file gets its name only when it is complete. The size of a volume that grows is only an estimate of its
 * data, so a restore that overflows such a volume begins again with a larger one.
 *
 * @returns what a salvage has left out, in `NAME_ENCODING`
 */
export async function restoreVolume(
  repository: Repository,
  from: RestoredFrom,
  place: GuestPlace,
  sizeMiB = sizeOf(place.vm)
): Promise<readonly string[]> {
  const file = volumeFile(place)
  const point = pointOf(place)
  let unreadable: readonly string[] = []
  let largerMiB: number | undefined
  try {
    await makeFileSystem(file, { sizeMiB, format: BTRFS }, point, async root => {
      await forbidLinks(point)
      unreadable = await restoreFiles(repository, from, root).catch((error: unknown) => {
        // The words of the error would not tell, because they quote the names of files.
        if (place.vm.grows === true && !repository.use.signal.aborted && fillAt(point).usedPercent >= 100)
          largerMiB = sizeAfterOverflow(`${file}${PARTIAL_SUFFIX}`, sizeMiB)
        throw error
      })
    })
    return unreadable
  } catch (error) {
    if (largerMiB === undefined) throw error
    return await restoreVolume(repository, from, place, largerMiB)
  }
}

/** The snapshot is untrusted, because each node that has had the password may have written it. */
async function restoreFiles(
  repository: Repository,
  { snapshot, salvage = false }: RestoredFrom,
  root: string
): Promise<readonly string[]> {
  const target = resolve(root, 'restored')
  const files = join(target, ROOT)
  let unreadable: readonly string[] = []
  if (salvage) unreadable = await salvageFiles(repository, snapshot, target)
  else {
    await unpackRest(repository, snapshot, files)
    await repository.restore(snapshot, target, REST)
  }
  if (!exists('directory', contentOf(files)) || !exists('file', join(target, HOLES)))
    throw new Error(`the snapshot ${snapshot.slice(0, 8)} is not a backup of a volume`)
  await forEachListed(join(target, HOLES), DIG_HOLES, files, repository.use.signal)
  renameSync(contentOf(files), contentOf(root))
  await removeTree(target)
  return unreadable
}

/** This comes first, so that restic gives the directories their times, and these files inherit no ACL from them. */
async function unpackRest(repository: Repository, snapshot: string, files: string): Promise<void> {
  mkdirSync(files, { recursive: true })
  await repository.read(snapshot, REST, async archive => await unpackExactly(archive, files, repository.use.signal))
}

const CONTENT = `/${contentOf(ROOT)}/`
const LOST_REST = '(large sparse files and unusual links, if it had any)'

/** Restore the files that are whole. @returns the others, from the top of the volume @throws for all but damage */
export async function salvageFiles(repository: Repository, snapshot: string, target: string): Promise<string[]> {
  const hasRest = await unpackRest(repository, snapshot, join(target, ROOT)).then(
    () => true,
    async error => {
      if (!isDamaged(error)) throw error
      await removeTree(target) // tar has left half a file.
      return false
    }
  )
  const lost = await removeDamaged(target, await repository.salvage(snapshot, target, REST))
  if ([...lost].some(path => path.endsWith('/') && CONTENT.startsWith(path)))
    throw new ResticError('the top folder of the volume is unreadable', 'damaged')
  // Without this list the files are still right, and only take more space.
  const holes = join(target, HOLES)
  const sparse = exists('file', holes) ? readFileSync(holes, NAME_ENCODING).split('\0').slice(0, -1) : []
  const left = sparse.filter(path => existsSync(pathIn(join(target, ROOT), path)))
  writeFileSync(holes, left.map(path => `${path}\0`).join(''), NAME_ENCODING)
  const paths = [...lost]
    .filter(path => path.startsWith(CONTENT))
    .map(path => path.slice(CONTENT.length))
    .sort()
  return hasRest ? paths : [LOST_REST, ...paths]
}

/**
 * Remount with `nosymfollow`: links can still be made, but no path leads through one. An older system ignores the
 * option.
 */
async function forbidLinks(point: string): Promise<void> {
  await run('mount', ['-o', 'remount,bind,nodev,nosymfollow', point])
  const probe = join(point, 'probe')
  symlinkSync('.', probe)
  if (existsSync(probe)) throw new Error('a restore needs the nosymfollow mount option (Linux 5.10 or later)')
  unlinkSync(probe)
}
