/**
 * Startup recovery: opens the log and the database, and finds out what is still usable. When entries may be lost, the
 * node has a repair mark: it gets the entries through that index from peers before it votes freely again.
 */
import { HivemindError, type Index, index as toIndex, term as toTerm } from '@hivemind/base'
import type { ControlSnapshot } from '@hivemind/control'
import { type Db, openDb } from '@hivemind/db'
import type { Identity } from '@hivemind/net'
import type { Entry, Repair } from '@hivemind/raft'
import { type Damage, NO_CHAIN, openWal, type Wal, type WalOptions } from '@hivemind/wal'
import { decodeState, entryOf } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import type { DataDirectory } from './data-directory.ts'
import { FlushTimes } from './flush-times.ts'
import { readRejoin } from './rejoin.ts'

const READ_BYTES = 4 * 1024 * 1024
type OnFull = NonNullable<WalOptions['onFull']>

/** Database key of the commit index. */
const COMMITTED = 'committed'

export interface Storage {
  readonly identity: Identity
  readonly wal: Wal
  readonly flushes: FlushTimes
  readonly db: Db
  readonly snapshot: ControlSnapshot | null
  readonly snapshotIndex: Index
  readonly entries: readonly Entry[]
  readonly commit: Index
  readonly repair: Repair | null
  /** Problems that were found, one sentence each, for the log and for `status`. */
  readonly notes: readonly string[]
}

/**
 * Open identity, log and database. The database comes first because it has the lock: when two agents start at once,
 * only one creates an identity.
 *
 * @throws {HivemindError} HIVE_AGENT_RUNNING; HIVE_AGENT_KEY_OPEN; HIVE_WAL_*; HIVE_AGENT_AMNESIA when the key, the
 *   term, the vote or the whole log of a member is gone. Nothing is left open
 */
export async function openStorage(directory: DataDirectory, onFull: OnFull = () => {}): Promise<Storage> {
  const db = await openDatabase(directory)
  const flushes = new FlushTimes(directory.path)
  const onFlush = (ms: number): void => flushes.record(ms)
  let wal: Wal | null = null
  try {
    const identity = await directory.identity()
    wal = await openWal({ directory: directory.file('wal'), identity: identity.id, onFull, onFlush })
    return { ...(await recover(directory, identity, db, wal)), flushes }
  } catch (error) {
    await wal?.close()
    await db.close()
    throw error
  }
}

const UNTIL_REPAIRED =
  'until they are restored, this node votes only for nodes that have them, and cannot become leader'

const latestMark = (known: Repair | null, { index, term }: Repair): Repair => ({
  index: toIndex(Math.max(known?.index ?? 0, index)),
  term: toTerm(Math.max(known?.term ?? 0, term))
})

export async function openDatabase(directory: DataDirectory): Promise<Db> {
  try {
    return await openDb({ directory: directory.file('db') })
  } catch (error) {
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_DB_LOCKED') throw error
    throw new HivemindError(errorOf('HIVE_AGENT_RUNNING', `another agent uses ${directory.path}`), { cause: error })
  }
}

async function recover(
  directory: DataDirectory,
  identity: Identity,
  db: Db,
  wal: Wal
): Promise<Omit<Storage, 'flushes'>> {
  const notes = wal.restored.damage.map(describeDamage)
  const rejoin = readRejoin(directory)
  if (rejoin !== null)
    notes.push(`the state from before this node rejoined is in ${rejoin.archive} of its data directory`)
  checkAmnesia(directory, wal, db.snapshotIndex() > 0)
  const found = await usableSnapshot(db, wal, notes)
  let repair = wal.restored.repair ?? directory.readRepair()
  const snapshotIndex = found?.appliedIndex ?? toIndex(0)
  if (wal.first() > snapshotIndex + 1 && wal.last().index > 0) {
    // No snapshot covers the entries before the log, so everything is fetched from peers. The repair mark covers the
    // whole old log, because this node may have acknowledged all of it.
    repair = latestMark(repair, wal.last())
    notes.push(`the applied state is lost and the log begins at ${wal.first()}; the node fetches everything from peers`)
    directory.writeRepair(repair)
    await wal.startAt({ index: toIndex(0), term: toTerm(0), chain: NO_CHAIN })
  }
  const entries = await readEntries(wal, toIndex(snapshotIndex + 1))
  const hint = Math.max(wal.restored.commit, await readCommitted(db, wal))
  const commit = toIndex(Math.max(snapshotIndex, Math.min(hint, wal.last().index)))
  if (repair !== null) notes.push(`entries through ${repair.index} may be lost on this node; ${UNTIL_REPAIRED}`)
  return { identity, wal, db, snapshot: found, snapshotIndex, entries, commit, repair, notes }
}

/**
 * Save the commit index. The log stores it only with the next write, so without this a voter that
 * restarts without a quorum would serve fewer entries than before.
 */
export async function writeCommitted({ db, wal }: Pick<Storage, 'db' | 'wal'>, index: Index): Promise<void> {
  if (index < wal.first()) return
  const [entry] = await wal.read(index, index, 1)
  if (entry !== undefined) await db.putFact(COMMITTED, { index, chain: Buffer.from(entry.chain).toString('hex') })
}

/** @returns the commit index that was saved last, or 0 when the log no longer has that entry */
export async function readCommitted(db: Db, wal: Wal): Promise<Index> {
  const fact = (await db.getFact(COMMITTED)) as { readonly index?: unknown; readonly chain?: unknown } | null
  const index = toIndex(Number(fact?.index ?? 0))
  if (!Number.isSafeInteger(index) || index < wal.first() || index > wal.last().index) return toIndex(0)
  const [entry] = await wal.read(index, index, 1)
  return entry !== undefined && Buffer.from(entry.chain).toString('hex') === fact?.chain ? index : toIndex(0)
}

export function checkAmnesia(directory: DataDirectory, wal: Wal, hasState: boolean): void {
  const lost = wal.restored.damage.find(damage => damage.type === 'amnesia')
  if (lost !== undefined)
    throw new HivemindError(
      errorOf('HIVE_AGENT_AMNESIA', `${directory.file('wal')} has lost its term or vote: ${describeDamage(lost)}`)
    )
  const empty = wal.last().index === 0 && wal.restored.hard.term === 0
  if (directory.wasMember() && empty && !hasState)
    throw new HivemindError(errorOf('HIVE_AGENT_AMNESIA', `${directory.path} belongs to a member, but has no log`))
}

/**
 * Load the last snapshot. It is ignored when it is ahead of the log, which was truncated and must be followed from its
 * end, or when the log has an entry of another term at its index.
 */
export async function usableSnapshot(db: Db, wal: Wal, notes: string[]): Promise<ControlSnapshot | null> {
  const saved = await db.loadSnapshot()
  notes.push(...db.notes())
  if (saved === null) return null
  if (saved.index > wal.last().index) {
    notes.push(`the snapshot at ${saved.index} is ahead of the log at ${wal.last().index}; the state is rebuilt`)
    return null
  }
  const [under] = saved.index < wal.first() ? [] : await wal.read(saved.index, saved.index, 1)
  if (under !== undefined && under.term !== saved.term) {
    const terms = `has term ${under.term} in the log and term ${saved.term} in the snapshot`
    notes.push(`entry ${saved.index} ${terms}; the state is rebuilt`)
    return null
  }
  try {
    return decodeState(saved.bytes)
  } catch (error) {
    notes.push(`the snapshot at ${saved.index} cannot be read (${(error as Error).message}); the state is rebuilt`)
    return null
  }
}

export async function readEntries(wal: Wal, from: Index): Promise<readonly Entry[]> {
  const entries: Entry[] = []
  let next = from
  while (next <= wal.last().index) {
    const rows = await wal.read(next, wal.last().index, READ_BYTES)
    for (const { index, term, kind, payload } of rows) entries.push(entryOf(index, term, kind, payload))
    next = toIndex(next + rows.length)
  }
  return entries
}

function describeDamage(damage: Damage): string {
  switch (damage.type) {
    case 'torn-tail': {
      const { segment, offset, bytes } = damage
      return `removed an incomplete write, which was never acknowledged, from ${segment} at ${offset} (${bytes} bytes)`
    }
    case 'healed':
      return `a damaged record was restored from its copy: ${damage.where}`
    case 'damaged': {
      const { where, through, term } = damage
      return `the log is damaged at ${where}: acknowledged entries through ${through} of term ${term} may be lost here`
    }
    case 'amnesia':
      return damage.reason
  }
}
