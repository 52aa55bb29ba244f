/**
 * The data directory of a restore: a new directory, an empty one, or one that `hivemind agent reset` has freed, whose
 * files stay. It may be a mount point or a symbolic link.
 *
 * The files are built in a temporary directory on the same file system and moved at the end, so a failed restore
 * changes nothing.
 */
import { chmodSync, lstatSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** What the root of an ext4 file system has, an agent that waits for a cluster, and a restore that was killed. */
const IGNORED = /^(lost\+found|agent\.pid|agent\.log|compile-cache|\.restoring-\d+)$/
/** One of these shows that it was a data directory, so that its other files are those of a node. */
const KEPT: readonly string[] = ['archive', 'roles']
/** What a restore writes, and what shows that the directory still belongs to a member. */
const TAKEN: readonly string[] = ['agent.json', 'identity.key', 'member.json', 'wal', 'db', 'secrets.key', 'role-code']
/** Moved last: without it an agent does not start by itself. */
const SETTINGS = 'agent.json'

export interface RestoreTarget {
  readonly path: string
  readonly temporary: string
  /** Move the files from the temporary directory into place. */
  readonly finish: () => void
  /** Delete the temporary directory. */
  readonly discard: () => void
}

/** @throws {HivemindError} HIVE_BACKUP_TARGET: nothing changed */
export function openRestoreTarget (dataDir: string): RestoreTarget {
  const path = resolve(dataDir)
  const exists = isFreeDirectory(path)
  // A mount point cannot be replaced, and a new directory does not have its file system beside it.
  const temporary = exists ? join(path, `.restoring-${process.pid}`) : `${path}.restoring-${process.pid}`
  const discard = (): void => rmSync(temporary, { recursive: true, force: true })
  discard()
  try {
    if (!exists) mkdirSync(dirname(path), { recursive: true })
    mkdirSync(temporary, { mode: 0o700 })
  } catch (cause) {
    throw targetError(`cannot create files in ${exists ? path : dirname(path)}: ${(cause as Error).message}`, cause)
  }
  return { path, temporary, finish: () => exists ? moveFiles(temporary, path) : renameSync(temporary, path), discard }
}

/** @returns false if there is nothing at the path */
function isFreeDirectory (path: string): boolean {
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return false
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw targetError(`${path} is not a directory`)
  const names = readdirSync(path)
  const wasUsed = names.some(name => KEPT.includes(name))
  const found = names.find(name => wasUsed ? TAKEN.includes(name) : !IGNORED.test(name))
  if (found !== undefined) throw targetError(`${path} is not empty: it contains ${found}`)
  return true
}

function moveFiles (from: string, to: string): void {
  const names = readdirSync(from).sort((one, other) => Number(one === SETTINGS) - Number(other === SETTINGS))
  const moved: string[] = []
  try {
    chmodSync(to, 0o700)
    for (const name of names) {
      renameSync(join(from, name), join(to, name))
      moved.push(name)
    }
  } catch (error) {
    for (const name of moved) rmSync(join(to, name), { recursive: true, force: true })
    throw error
  }
}

const targetError = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_BACKUP_TARGET', message), { cause })
