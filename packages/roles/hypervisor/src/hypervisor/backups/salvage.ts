/**
 * Clears up after a restore from a damaged backup. restic gives a file its whole length even if a piece of it is
 * unreadable, so each such file is deleted under all its names, and listed.
 */
import { isUtf8 } from 'node:buffer'
import { lstatSync, type Stats } from 'node:fs'
import { opendir, unlink } from 'node:fs/promises'
import { resolve } from 'node:path'
import { UNREADABLE_SHOWN, type UnreadableFact } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import { NAME_ENCODING, pathIn } from '../os/untrusted-paths.ts'
import type { Readings } from './restore-errors.ts'

const LIST = 'unreadable.txt'

function find(target: string, path: string): Stats | undefined {
  if (path.split('/').includes('..')) throw new Error('an unreadable file is outside of the volume')
  try {
    return lstatSync(pathIn(target, path))
  } catch (error) {
    if (['ENOENT', 'ENAMETOOLONG'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

/**
 * @param target - where the snapshot was restored; it must be mounted with `nosymfollow`
 * @returns the paths in the snapshot that are lost. That of a folder, which stays empty, ends with a slash
 */
export async function removeDamaged(target: string, damaged: readonly Readings[]): Promise<ReadonlySet<string>> {
  const lost = new Set<string>()
  const halves = new Set<string>()
  const linked = new Set<number>()
  for (const readings of damaged) {
    const found = readings.map(path => ({ path, stats: find(target, path) }))
    if (found.every(({ stats }) => stats === undefined)) lost.add(readings[0])
    for (const { path, stats } of found) {
      if (stats === undefined) continue
      if (stats.isDirectory()) lost.add(path.replace(/\/?$/, '/'))
      else if (stats.nlink > 1) linked.add(stats.ino)
      else halves.add(path)
    }
  }
  if (linked.size > 0) for await (const path of namesOf(linked, target, '')) halves.add(path)
  for (const path of halves) await unlink(pathIn(target, path))
  return new Set([...lost, ...halves])
}

async function* namesOf(inodes: ReadonlySet<number>, target: string, folder: string): AsyncGenerator<string> {
  for await (const entry of await opendir(pathIn(target, folder), { encoding: NAME_ENCODING })) {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) yield* namesOf(inodes, target, path)
    else if (inodes.has(lstatSync(pathIn(target, path)).ino)) yield path
  }
}

/** One line for any name: control characters, backslashes and bytes that are not UTF-8 become `\xNN`. */
function lineOf(path: string): string {
  const bytes = Buffer.from(path, NAME_ENCODING)
  const escaped = (character: string): string => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`
  return isUtf8(bytes) ? bytes.toString().replace(/[\p{Cc}\\]/gu, escaped) : path.replace(/[^ -~]|\\/g, escaped)
}

/** Write the list into the directory of the volume on its node. @param paths - in `NAME_ENCODING` */
export function recordUnreadable(paths: readonly string[], directory: string): UnreadableFact {
  const lines = paths.map(lineOf)
  const file = resolve(directory, LIST)
  replaceFileSync(file, lines.map(line => `${line}\n`).join(''))
  const first = lines.slice(0, UNREADABLE_SHOWN.paths)
  while (Buffer.byteLength(JSON.stringify(first)) > UNREADABLE_SHOWN.bytes) first.pop()
  return { count: lines.length, first, file }
}
