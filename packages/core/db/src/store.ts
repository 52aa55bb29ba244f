/**
 * Opens the level store. A damaged one is moved aside and replaced, since everything in it can be rebuilt.
 */
import { existsSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { HivemindError } from '@hivemind/base'
import type { Level } from 'level'
import { crashOnRead, markOpening } from './crash-on-open.ts'
import { errorOf } from './errors.ts'

export type Store = Level<string, Uint8Array>

/** Limit for the names of damaged stores that are kept for inspection. */
const DAMAGED_MAX = 1_000

/**
 * Open the store in a directory, which is created if missing.
 *
 * @param note - called with a description of each damage
 * @param start - reads what is needed first. If that fails, the store counts as damaged
 * @throws {HivemindError} HIVE_DB_LOCKED, HIVE_DB_FULL, HIVE_DB_OPEN
 */
export async function openStore<Result>(
  directory: string,
  note: (problem: string) => void,
  start: (store: Store) => Promise<Result>
): Promise<Result> {
  // Native code, which the check of a backup on a Mac must do without. A failure to load it is no damage of the store.
  const level = await import('level')
  await mkdir(dirname(directory), { recursive: true })
  try {
    const crash = await crashOnRead(directory)
    if (crash !== null) throw new Error(crash)
    return await open(level.Level, directory, start)
  } catch (error) {
    if (isLock(error)) {
      throw new HivemindError(errorOf('HIVE_DB_LOCKED', `${directory} is used by another process`), { cause: error })
    }
    // The store is intact, and may have the only copy of a snapshot: it opens when there is space.
    if (isFull(error)) throw fullError(`cannot open ${directory}`, error)
    const aside = await moveAside(directory, error)
    note(`the database could not be opened (${reason(error)}); it was moved to ${aside} and is rebuilt`)
  }
  try {
    return await open(level.Level, directory, start)
  } catch (error) {
    throw openError(directory, error)
  }
}

async function open<Result>(
  Database: typeof Level,
  directory: string,
  start: (store: Store) => Promise<Result>
): Promise<Result> {
  const removeMarker = markOpening(directory)
  const store: Store = new Database(directory, { keyEncoding: 'utf8', valueEncoding: 'view' })
  store.once('closed', removeMarker)
  try {
    await store.open()
    return await start(store)
  } catch (error) {
    await store.close()
    throw error
  }
}

async function moveAside(directory: string, damage: unknown): Promise<string> {
  for (let number = 1; number <= DAMAGED_MAX; number++) {
    const aside = `${directory}.damaged-${number}`
    if (existsSync(aside)) continue
    try {
      await rename(directory, aside)
      return aside
    } catch (cause) {
      throw openError(directory, new AggregateError([damage, cause], `${reason(damage)}; ${reason(cause)}`))
    }
  }
  throw openError(directory, damage)
}

const openError = (directory: string, cause: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_DB_OPEN', `cannot open ${directory}: ${reason(cause)}`), { cause })

/** Level wraps the errors of leveldb. */
function isLock(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) if ('code' in at && at.code === 'LEVEL_LOCKED') return true
  return false
}

/** Level passes errors of the system only as text. */
function isFull(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause)
    if (/no space left|quota exceeded|ENOSPC|EDQUOT/i.test(at.message)) return true
  return false
}

const fullError = (what: string, cause: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_DB_FULL', `${what}: ${reason(cause)}`), { cause })

/** The message of the innermost cause. */
export function reason(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error ? reason(error.cause) : error.message
}

/**
 * Run an operation and wrap its errors.
 *
 * @param what - what failed, for the error message
 * @throws {HivemindError} HIVE_DB_FULL, HIVE_DB_FAILED
 */
export async function wrapErrors<Result>(what: string, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work()
  } catch (cause) {
    if (cause instanceof HivemindError) throw cause
    if (isFull(cause)) throw fullError(what, cause)
    throw new HivemindError(errorOf('HIVE_DB_FAILED', `${what}: ${reason(cause)}`), { cause })
  }
}
