/**
 * Finds the copies of the project's files to which a running replica has written, so that an order can say what it
 * deletes. They are in the upper directory of the overlay. A disk without overlays shows nothing.
 */
import { lstatSync, opendirSync } from 'node:fs'
import { join } from 'node:path'
import type { GuestPlace } from '../../../own-driver.ts'
import { findInside } from '../paths.ts'
import { changesOf } from './volumes.ts'

/** This runs every second, and a container can create any number of entries. So many count as data. */
const ENTRIES_MAX = 64

/** @returns indexes of the replica's `files` */
export function writtenCopiesOf (place: GuestPlace): number[] {
  return place.vm.replica?.files.flatMap(({ source, readOnly }, index) => {
    const changed = readOnly ? null : findInside(join(changesOf(place), 'project', 'upper'), source)
    return changed !== null && hasData(changed) ? index : []
  }) ?? []
}

/** Empty files and directories do not count, because runc creates them for the mounts within a copy. */
function hasData (root: string): boolean {
  const paths = [root]
  try {
    for (const path of paths) {
      const found = lstatSync(path)
      if (found.isFile() && found.size > 0) return true
      if (found.isDirectory() && paths.push(...firstEntriesOf(path)) > ENTRIES_MAX) return true
    }
    return false
  } catch { return true } // The container has changed these files meanwhile.
}

function * firstEntriesOf (path: string): Generator<string> {
  const directory = opendirSync(path)
  try {
    for (let count = 0; count < ENTRIES_MAX; count++) {
      const entry = directory.readSync()
      if (entry === null) return
      yield join(path, entry.name)
    }
  } finally { directory.closeSync() }
}
