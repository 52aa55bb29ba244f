/** Looks at the source of `app cp` on this machine, for the mistakes that people make when they move data in. */
import { hash } from 'node:crypto'
import { lstatSync, readdirSync, type Stats, statSync } from 'node:fs'
import { join, posix, resolve } from 'node:path'
import { hivemind, shellLine } from '@hivemind/base'
import { usageError } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { nameOfCopy } from '@hivemind/system/copy'
import { SOURCE_PATH_MAX } from '../kinds.ts'
import { listed } from '../lists.ts'

/** A writer goes on while the files are listed. A time beyond this margin comes from a wrong clock. */
const LATER_WRITES_MS = 600_000

export interface LocalFile extends Pick<Stats, 'uid' | 'mtimeMs'> {
  readonly path: string
}

export interface FinishedCopy {
  readonly beganMs: number
  readonly endedMs: number
  /** The uid of the caller, unless an option has said who owns the copy. */
  readonly callerUid: number | undefined
}

/**
 * By the rule of `docker cp`, the first copy of a folder creates the destination, and the second goes into it. With
 * `--delete`, the stale first copy would then pass for an exact one.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE unless only the content of the source is copied
 */
export function expectOneTarget(
  app: string,
  { service, source, destination }: Readonly<Record<'service' | 'source' | 'destination', string>>
): void {
  const name = nameOfCopy(source)
  if (name === '.') return
  const content = `${source.replace(/\/$/, '')}/.`
  const commandFor = (folder: string): string =>
    shellLine(hivemind`app cp ${app} ${content} ${`${service}:${folder}`} --archive --delete`)
  const namesake = posix.basename(destination) === name ? destination : posix.join(destination, name)
  const whole = `  To make all of ${destination} match the source: ${commandFor(destination)}`
  throw usageError(
    '--delete needs a source that ends with "/.", so that a repeated copy goes to the same folder',
    `To make ${namesake} match the source: ${commandFor(namesake)}${namesake === destination ? '' : whole}`
  )
}

/** The path for the message about a broken copy. */
export const showSource = (path: string): string => printable(resolve(path)).slice(0, SOURCE_PATH_MAX).toWellFormed()

/** A repeated copy is recognised by a hash of its path. */
export const identifySource = (path: string, followsLink: boolean) => ({
  source: hash('sha256', resolve(path)).slice(0, 16),
  isFolder: (followsLink ? statSync : lstatSync)(path).isDirectory()
})

export function* filesAt(path: string, followsLink = false): Generator<LocalFile> {
  try {
    const found = (followsLink ? statSync : lstatSync)(path)
    yield { path, uid: found.uid, mtimeMs: found.mtimeMs }
    if (found.isDirectory()) for (const name of readdirSync(path)) yield* filesAt(join(path, name))
  } catch {
    /* It was deleted after the copy, which the time of its folder shows. */
  }
}

/** @returns what makes the copy a partial result, and what is only worth knowing */
export function reviewSource(
  files: Iterable<LocalFile>,
  { beganMs, endedMs, callerUid }: FinishedCopy
): Record<'flaws' | 'remarks', string[]> {
  const changed: string[] = []
  const owners = new Set<string>()
  for (const { path, uid, mtimeMs } of files) {
    if (mtimeMs > beganMs && mtimeMs < endedMs + LATER_WRITES_MS) changed.push(path)
    if (callerUid !== undefined && uid !== callerUid) owners.add(String(uid))
  }
  return {
    flaws: listed(
      'the copy may be inconsistent; stop the program that is still writing to these files, and copy again',
      changed
    ),
    remarks: listed('the copy belongs to the user of the container; add --archive to keep these owners', [...owners])
  }
}
