/**
 * Finds the copies of the project's files to which a running replica has written, so that an order can say what it
 * deletes. They are in the upper directory of the overlay. A disk without overlays shows nothing.
 */
import { lstatSync, opendirSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { GuestPlace } from '../../../own-driver.ts'
import { findInside } from '../paths.ts'
import { changesOf } from './volumes.ts'

/**
 * The search runs every second, and a container can create any number of entries. So it gives up after this many, and
 * assumes that one of the others has data. A Python project takes two for each package: its folder, and its cache.
 */
const ENTRIES_MAX = 512

/** Programs write these beside their sources, and make them again if they are missing. */
const CACHE_NAME = /^(__pycache__|\.(mypy_|pytest_|ruff_)?cache)$|\.py[co]$/

/** @returns indexes of the replica's `files` */
export function writtenCopiesOf(place: GuestPlace): number[] {
  return (
    place.vm.replica?.files.flatMap(({ source, readOnly }, index) => {
      const changed = readOnly ? null : findInside(join(changesOf(place), 'project', 'upper'), source)
      return changed !== null && hasData(changed) ? index : []
    }) ?? []
  )
}

/** Empty files and directories do not count, because runc creates them for the mounts within a copy. */
export function hasData(root: string): boolean {
  const paths = [root]
  try {
    for (const path of paths) {
      if (path !== root && CACHE_NAME.test(basename(path))) continue
      const found = lstatSync(path)
      if (found.isFile() && found.size > 0) return true
      if (found.isDirectory() && paths.push(...firstEntriesOf(path)) > ENTRIES_MAX) return true
    }
    return false
  } catch {
    return true
  } // The container has changed these files meanwhile.
}

function* firstEntriesOf(path: string): Generator<string> {
  const directory = opendirSync(path)
  try {
    for (let count = 0; count < ENTRIES_MAX; count++) {
      const entry = directory.readSync()
      if (entry === null) return
      yield join(path, entry.name)
    }
  } finally {
    directory.closeSync()
  }
}
