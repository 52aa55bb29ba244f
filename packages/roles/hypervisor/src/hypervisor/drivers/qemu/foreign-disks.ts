/**
 * Checks the disks of a machine that another node may have written. QEMU runs as root, and opens whatever a link or the
 * header of a qcow2 file names. See "Header" in qemu/docs/interop/qcow2.rst.
 */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { QCOW2_HEADER_BYTES, referencesOf } from '../../images/recognize.ts'
import { changedDisk, exists, ownEntries } from '../../own-paths.ts'
import type { GuestPlace } from '../driver.ts'

type Disks = Pick<GuestPlace, 'disks'>

/** Says from which image the first disk was made: the file has only what is different. */
export const ORIGIN = 'image.json'

const origin = z.object({ disk: z.string(), sha256: z.string() })

/** SHA-256 of the image that the guest was installed from; null when its disks were empty. */
export function originOf ({ disks }: Disks): z.output<typeof origin> | null {
  const path = join(disks, ORIGIN)
  return exists('file', path) ? origin.parse(JSON.parse(readFileSync(path, 'utf8'))) : null
}

/**
 * Covers snapshots and the variables of UEFI too. Only the disk that was made from an image may have a backing file,
 * whose name is never believed: `attachImage` replaces it.
 *
 * @throws when a file could lead to another one of this node
 */
export function checkOwnDisks (place: Disks): void {
  const from = originOf(place)
  const check = (directory: string): void => {
    for (const entry of ownEntries(directory)) {
      const path = join(directory, entry.name)
      if (entry.isDirectory()) check(path)
      else if (entry.name.endsWith('.qcow2'))
        checkHeader(path, from !== null && entry.name === `${from.disk}.qcow2`)
    }
  }
  check(place.disks)
}

/** qemu-img cannot be asked: it opens a data file to describe the disk (CVE-2024-4467). */
function checkHeader (path: string, isFromImage: boolean): void {
  const head = Buffer.alloc(QCOW2_HEADER_BYTES)
  const file = openSync(path, 'r')
  try { readSync(file, head) } finally { closeSync(file) }
  const { hasBackingFile, hasDataFile } = referencesOf(head)
  if (hasDataFile) throw changedDisk(`${path} has its data in another file`)
  if (hasBackingFile && !isFromImage) throw changedDisk(`${path} has a backing file, and was made from no image`)
}
