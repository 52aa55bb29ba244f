/**
 * Opens the disk of a stopped agent, and reports what it holds, so that a recovery can compare survivors.
 *
 * The data directory stays locked until it is closed, so no agent can start on it.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { type Control, importState, start, step } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import type { ReplacedVoters, ReportedEntry, SurvivorReport } from '@hivemind/kernel'
import type { Identity } from '@hivemind/net'
import { openWal, type StoredEntry, type Wal } from '@hivemind/wal'
import { decodeEnvelope } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import { DataDirectory } from '../storage/data-directory.ts'
import { checkAmnesia, openDatabase, readCommitted, usableSnapshot } from '../storage/startup-recovery.ts'
import { VERSION } from '../version.ts'

const READ_BYTES = 4 * 1024 * 1024
/** Entries at the end of a log that are compared term by term. A survivor that differs by more is just behind. */
const COMPARED_ENTRIES = 20_000
/** Limits the size of a report. */
const TAIL_ENTRIES = 512

export interface Survivor {
  readonly directory: DataDirectory
  readonly identity: Identity
  readonly wal: Wal
  readonly db: Db
  /** The state after its whole log, including entries that may not be committed. */
  readonly control: Control
  readonly report: SurvivorReport
  readonly close: () => Promise<void>
}

/**
 * Open the data directory of a stopped agent.
 *
 * @throws {HivemindError} HIVE_RECOVER_UNUSABLE; HIVE_AGENT_RUNNING; HIVE_AGENT_AMNESIA; HIVE_WAL_*. Then nothing stays
 *   open
 */
export async function openSurvivor (path: string): Promise<Survivor> {
  const full = resolve(path)
  for (const needed of ['identity.key', 'wal', 'db'])
    if (!existsSync(`${full}/${needed}`)) throw unusable(`${full} has no ${needed}`)
  const directory = new DataDirectory(full)
  const db = await openDatabase(directory)
  let wal: Wal | null = null
  try {
    const identity = await directory.identity()
    wal = await openWal({ directory: directory.file('wal'), identity: identity.id })
    checkAmnesia(directory, wal, db.snapshotIndex() > 0)
    const commit = await knownCommitted(db, wal)
    const { control, replaced } = await replay(db, wal, full, commit)
    const report = await reportOf({ directory, identity, wal, control }, commit, replaced)
    const opened = wal
    return { directory, identity, wal, db, control, report, close: () => closeAll(opened, db) }
  } catch (error) {
    await closeAll(wal, db)
    throw error
  }
}

async function closeAll (wal: Wal | null, db: Db): Promise<void> {
  await wal?.close()
  await db.close()
}

/** The highest index that any record on this disk shows to be committed. */
async function knownCommitted (db: Db, wal: Wal): Promise<Index> {
  const { commit, base } = wal.restored
  const hint = Math.max(commit, await readCommitted(db, wal), base.index, db.snapshotIndex())
  return toIndex(Math.min(hint, wal.last().index))
}

/** Apply the whole log, and list the voters before each configuration change that may not be committed. */
async function replay (
  db: Db, wal: Wal, path: string, commit: Index
): Promise<{ readonly control: Control, readonly replaced: readonly ReplacedVoters[] }> {
  const saved = await usableSnapshot(db, wal, [])
  const control = saved === null ? start() : importState(saved)
  if ('code' in control) throw new HivemindError(control)
  if (wal.first() > control.appliedIndex + 1)
    throw unusable(`the applied state in ${path} is missing, and its log begins only at entry ${wal.first()}`)
  const replaced: ReplacedVoters[] = []
  for await (const row of rowsOf(wal, toIndex(control.appliedIndex + 1), wal.last().index)) {
    const { voters, outgoing } = control
    applyRow(control, row)
    if (row.index > commit && row.kind === 'configuration') replaced.push({ until: row.index, voters, outgoing })
  }
  if (control.cluster === null) throw unusable(`${path} belongs to no cluster`)
  return { control, replaced }
}

/** Apply one stored entry to a state. */
export function applyRow (control: Control, { index, term, kind, payload }: Omit<StoredEntry, 'chain'>): void {
  step(control, { index, term, kind, envelope: kind === 'noop' ? null : decodeEnvelope(payload) })
}

/** Read entries of a log, a few megabytes at a time. */
export async function * rowsOf (wal: Wal, from: Index, through: Index): AsyncGenerator<StoredEntry, void, void> {
  for (let next = from; next <= through;) {
    const rows = await wal.read(next, through, READ_BYTES)
    if (rows.length === 0) return
    yield * rows
    next = toIndex(next + rows.length)
  }
}

async function reportOf (
  { directory, identity, wal, control }: Pick<Survivor, 'directory' | 'identity' | 'wal' | 'control'>,
  commit: Index, replaced: readonly ReplacedVoters[]
): Promise<SurvivorReport> {
  const { hard } = wal.restored
  const last = wal.last()
  const repair = wal.restored.repair ?? directory.readRepair()
  const member = control.members.get(identity.id)
  const { runs, tail, lastAt } = await compareTerms(wal, commit)
  return {
    version: 1,
    id: identity.id,
    name: member?.name ?? identity.id,
    addresses: member?.addresses ?? [],
    software: VERSION,
    cluster: { id: control.cluster?.id ?? '', name: control.cluster?.name ?? '' },
    epoch: control.epoch, lineage: control.lineage, term: hard.term, votedFor: hard.votedFor,
    firstIndex: wal.first(), lastIndex: last.index, lastTerm: last.term, chain: hex(last.chain), commit, runs, tail,
    voters: control.voters, learners: control.learners, outgoing: control.outgoing, replaced,
    members: [...control.members.values()].map(({ id, name, wanted }) => ({ id, name, wanted })),
    lastAt, damagedThrough: repair?.index ?? null
  }
}

async function compareTerms (wal: Wal, commit: Index): Promise<Pick<SurvivorReport, 'runs' | 'tail' | 'lastAt'>> {
  const last = wal.last().index
  const from = toIndex(Math.max(wal.first(), last - COMPARED_ENTRIES + 1))
  const runs: Array<SurvivorReport['runs'][number]> = []
  const tail: ReportedEntry[] = []
  let lastAt = 0
  for await (const row of rowsOf(wal, from, last)) {
    const run = runs.at(-1)
    const { index, term } = row
    const chain = hex(row.chain)
    if (run?.term === term) runs[runs.length - 1] = { ...run, through: index, chain }
    else runs.push({ term, from: index, through: index, chain })
    const near = index > last - TAIL_ENTRIES || (index > commit && tail.length < TAIL_ENTRIES)
    const entry = near ? reportedEntry(row, chain) : null
    if (entry !== null) tail.push(entry)
    if (entry !== null && entry.at > 0) lastAt = entry.at
  }
  return { runs, tail, lastAt }
}

function reportedEntry (row: StoredEntry, chain: string): ReportedEntry {
  const { index, term } = row
  const envelope = row.kind === 'noop' ? null : decodeEnvelope(row.payload)
  const event = envelope?.type === 'event-appended' ? (envelope.body as { readonly event?: unknown }).event : null
  const type =
    row.kind === 'noop' ? 'leader-elected' : typeof event === 'string' ? event : (envelope?.type ?? 'undecodable')
  return { index, term, type, at: envelope?.at ?? 0, txid: envelope?.txid ?? '', chain }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const unusable = (message: string): HivemindError => new HivemindError(errorOf('HIVE_RECOVER_UNUSABLE', message))
