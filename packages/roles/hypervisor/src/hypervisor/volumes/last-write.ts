/**
 * When a guest or container last wrote to some disks. The times of their files tell that, even if the role was down.
 *
 * The node's own work on a volume, such as deleting a snapshot after a power cut, changes its file too. So the time is
 * noted before that work, and the note holds until a container mounts the volume again.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'
import type { DiskPlace } from '../own-driver.ts'

type Place = Pick<DiskPlace, 'directory' | 'disks'>

const noteOf = ({ directory }: Pick<Place, 'directory'>): string => join(directory, 'last-write')

const modifiedAt = ({ disks }: Place): number =>
  Math.floor(
    Math.max(0, ...readdirSync(disks).map(name => statSync(join(disks, name), { throwIfNoEntry: false })?.mtimeMs ?? 0))
  )

/** In milliseconds since 1970. */
export function lastWriteAt(place: Place): number {
  const note = hasLastWriteNote(place) ? readFileSync(noteOf(place), 'utf8') : ''
  return /^\d{1,15}$/.test(note) ? Number(note) : modifiedAt(place)
}

export const hasLastWriteNote = (place: Place): boolean => existsSync(noteOf(place))

/** Call this only for a volume that is not mounted. */
export function noteLastWrite(place: Place): void {
  if (hasLastWriteNote(place)) return
  try {
    replaceFileSync(noteOf(place), String(modifiedAt(place)))
  } catch {
    /* A full disk must not stop the volume. Without the note, the time can only be too late. */
  }
}

/** Call this when a container has mounted the volume. */
export const forgetLastWrite = (place: Pick<Place, 'directory'>): void => rmSync(noteOf(place), { force: true })
