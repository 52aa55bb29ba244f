/**
 * Tells whether an unpacked image or layer was emptied, as by a cleanup of the disk. Comparing all its files would slow
 * each start, so a witness stands for them: a file of ours beside them. The witness has a directory of its own, which
 * tells a deleted witness from one that an earlier release never wrote.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { replaceFileSync, run } from '@hivemind/system'
import * as z from 'zod'
import { removeTree } from '../../../os/files.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { bundleOf } from '../paths.ts'

export const FILES = 'files'

const witnessOf = (unpacked: string): string => join(unpacked, 'witness', 'present')
const isMissing = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) === undefined

export const isIntact = (unpacked: string): boolean =>
  !isMissing(join(unpacked, FILES)) && (!isMissing(witnessOf(unpacked)) || isMissing(dirname(witnessOf(unpacked))))

/** Sync a complete directory and give it its name, in place of a damaged one. */
export async function finishUnpacking(partial: string, unpacked: string): Promise<void> {
  mkdirSync(dirname(witnessOf(partial)))
  replaceFileSync(witnessOf(partial), 'Without this file, the image is unpacked again.\n', { durable: false })
  await run('sync', ['--file-system', partial])
  const damaged = join(dirname(unpacked), `unused-${randomUUID()}`)
  if (existsSync(unpacked)) renameSync(unpacked, damaged)
  renameSync(partial, unpacked)
  await removeTree(damaged)
}

type Place = Pick<GuestPlace, 'directory'>
const lowerList = z.array(z.object({ path: z.string(), inode: z.number() }))
const listOf = (place: Place): string => join(bundleOf(place), 'lower.json')

/** An overlay keeps its directories when the image is unpacked again, so their inodes are recorded too. */
export const recordLower = (place: Place, lower: readonly string[]): void =>
  writeFileSync(listOf(place), JSON.stringify(lower.map(path => ({ path, inode: statSync(path).ino }))))

/** A directory under a running container that was emptied or replaced; undefined if none is known. */
export function damagedLower(place: Place): string | undefined {
  try {
    return lowerList
      .parse(JSON.parse(readFileSync(listOf(place), 'utf8')))
      .find(({ path, inode }) => !isIntact(dirname(path)) || statSync(path).ino !== inode)?.path
  } catch {
    return undefined
  }
}
