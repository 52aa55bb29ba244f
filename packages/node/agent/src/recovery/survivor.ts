/**
 * The survivors that a recovery compares. Opens the disk of a stopped agent and reports what it holds, or reads such a
 * report from a file that was made on another node.
 *
 * A data directory stays locked until it is closed, so no agent can start on it.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { decodeText, HivemindError, type Index, LIMITS, parseJson, index as toIndex } from '@hivemind/base'
import { type Control, importState, type Outcome, start, step } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import type { ReplacedVoters, ReportedEntry, SurvivorReport } from '@hivemind/kernel'
import type { Identity } from '@hivemind/net'
import { readAtMost } from '@hivemind/system'
import { openWal, type StoredEntry, type Wal } from '@hivemind/wal'
import { decodeEnvelope } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import type { OutcomeRecord } from '../history/outcome-record.ts'
import { OutcomeStore } from '../history/outcome-store.ts'
import { DataDirectory } from '../storage/data-directory.ts'
import { checkAmnesia, openDatabase, readCommitted, usableSnapshot } from '../storage/startup-recovery.ts'
import { VERSION } from '../version.ts'

/** A running agent reads with this too, and checks a whole read in one turn of its loop. */
const READ_BYTES = 512 * 1024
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
  readonly outcomes: OutcomeRecord
  readonly report: SurvivorReport
  readonly close: () => Promise<void>
}

/**
 * Open the data directory of a stopped agent.
 *
 * @throws {HivemindError} HIVE_RECOVER_UNUSABLE; HIVE_AGENT_RUNNING; HIVE_AGENT_AMNESIA; HIVE_WAL_*. Then nothing stays
 *   open
 */
export async function openSurvivor(path: string): Promise<Survivor> {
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
    const { control, outcomes, replaced } = await replay(db, wal, full, commit)
    const report = await reportOf({ directory, identity, wal, control }, commit, replaced)
    const opened = wal
    return { directory, identity, wal, db, control, outcomes, report, close: () => closeAll(opened, db) }
  } catch (error) {
    await closeAll(wal, db)
    throw error
  }
}

async function closeAll(wal: Wal | null, db: Db): Promise<void> {
  await wal?.close()
  await db.close()
}

/** The highest index that any record on this disk shows to be committed. */
async function knownCommitted(db: Db, wal: Wal): Promise<Index> {
  const { commit, base } = wal.restored
  const hint = Math.max(commit, await readCommitted(db, wal), base.index, db.snapshotIndex())
  return toIndex(Math.min(hint, wal.last().index))
}

/** Apply the whole log, and list the voters before each configuration change that may not be committed. */
async function replay(
  db: Db,
  wal: Wal,
  path: string,
  commit: Index
): Promise<Pick<Survivor, 'control' | 'outcomes'> & { readonly replaced: readonly ReplacedVoters[] }> {
  const saved = await usableSnapshot(db, wal, [])
  const control = saved === null ? start() : importState(saved)
  if ('code' in control) throw new HivemindError(control)
  if (wal.first() > control.appliedIndex + 1)
    throw unusable(`the applied state in ${path} is missing, and its log begins only at entry ${wal.first()}`)
  const { record: outcomes } = await OutcomeStore.open({ db, wal }, control.appliedIndex)
  const replaced: ReplacedVoters[] = []
  for await (const row of rowsOf(wal, toIndex(control.appliedIndex + 1), wal.last().index)) {
    const { voters, outgoing } = control
    outcomes.add(applyRow(control, row))
    if (row.index > commit && row.kind === 'configuration') replaced.push({ until: row.index, voters, outgoing })
  }
  if (control.cluster === null) throw unusable(`${path} belongs to no cluster`)
  return { control, outcomes, replaced }
}

/** Apply one stored entry to a state. */
export function applyRow(control: Control, { index, term, kind, payload }: Omit<StoredEntry, 'chain'>): Outcome {
  return step(control, { index, term, kind, envelope: kind === 'noop' ? null : decodeEnvelope(payload) })
}

export async function* rowsOf(wal: Wal, from: Index, through: Index): AsyncGenerator<StoredEntry, void, void> {
  for await (const rows of batchesOf(wal, from, through)) yield* rows
}

/** Read entries of a log. A batch has half a megabyte at most, or one entry. */
export async function* batchesOf(
  wal: Wal,
  from: Index,
  through: Index
): AsyncGenerator<readonly StoredEntry[], void, void> {
  for (let next = from; next <= through;) {
    const rows = await wal.read(next, through, READ_BYTES)
    if (rows.length === 0) return
    yield rows
    next = toIndex(next + rows.length)
  }
}

async function reportOf(
  { directory, identity, wal, control }: Pick<Survivor, 'directory' | 'identity' | 'wal' | 'control'>,
  commit: Index,
  replaced: readonly ReplacedVoters[]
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
    epoch: control.epoch,
    lineage: control.lineage,
    term: hard.term,
    votedFor: hard.votedFor,
    firstIndex: wal.first(),
    lastIndex: last.index,
    lastTerm: last.term,
    chain: hex(last.chain),
    commit,
    runs,
    tail,
    voters: control.voters,
    learners: control.learners,
    outgoing: control.outgoing,
    replaced,
    members: [...control.members.values()].map(({ id, name, wanted }) => ({ id, name, wanted })),
    lastAt,
    damagedThrough: repair?.index ?? null
  }
}

async function compareTerms(wal: Wal, commit: Index): Promise<Pick<SurvivorReport, 'runs' | 'tail' | 'lastAt'>> {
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

function reportedEntry(row: StoredEntry, chain: string): ReportedEntry {
  const { index, term } = row
  const envelope = row.kind === 'noop' ? null : decodeEnvelope(row.payload)
  const event = envelope?.type === 'event-appended' ? (envelope.body as { readonly event?: unknown }).event : null
  const type =
    row.kind === 'noop' ? 'leader-elected' : typeof event === 'string' ? event : (envelope?.type ?? 'undecodable')
  return { index, term, type, at: envelope?.at ?? 0, txid: envelope?.txid ?? '', chain }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const unusable = (message: string): HivemindError => new HivemindError(errorOf('HIVE_RECOVER_UNUSABLE', message))

const BYTES_MAX = 16 * 1024 * 1024
const HEX_CHAIN = /^[0-9a-f]{64}$/
type Check = (value: unknown) => boolean

const whole: Check = value => Number.isSafeInteger(value) && (value as number) >= 0
const text: Check = value => typeof value === 'string' && value.length <= LIMITS.reasonBytesMax
const chain: Check = value => typeof value === 'string' && HEX_CHAIN.test(value)
const orNull =
  (check: Check): Check =>
  value =>
    value === null || check(value)
const listOf =
  (check: Check, most: number): Check =>
  value =>
    Array.isArray(value) && value.length <= most && value.every(check)
const objectOf =
  (fields: Readonly<Record<string, Check>>): Check =>
  value => {
    if (typeof value !== 'object' || value === null) return false
    const record = value as Readonly<Record<string, unknown>>
    return Object.entries(fields).every(([name, check]) => check(record[name]))
  }

const FIELDS: Readonly<Record<Exclude<keyof SurvivorReport, 'version'>, Check>> = {
  id: text,
  name: text,
  addresses: listOf(text, LIMITS.addressesMax),
  software: text,
  cluster: objectOf({ id: text, name: text }),
  epoch: whole,
  lineage: whole,
  term: whole,
  votedFor: orNull(text),
  firstIndex: whole,
  lastIndex: whole,
  lastTerm: whole,
  chain,
  commit: whole,
  runs: listOf(objectOf({ term: whole, from: whole, through: whole, chain }), 100_000),
  tail: listOf(objectOf({ index: whole, term: whole, type: text, at: whole, txid: text, chain }), 10_000),
  voters: listOf(text, LIMITS.votersMax),
  learners: listOf(text, LIMITS.membersMax),
  outgoing: listOf(text, LIMITS.votersMax),
  replaced: listOf(
    objectOf({
      until: whole,
      voters: listOf(text, LIMITS.votersMax),
      outgoing: listOf(text, LIMITS.votersMax)
    }),
    10_000
  ),
  members: listOf(objectOf({ id: text, name: text, wanted: text }), LIMITS.membersMax),
  lastAt: whole,
  damagedThrough: orNull(whole)
}

/**
 * Read the output of `hivemind recover inspect -o json`.
 *
 * @throws {HivemindError} HIVE_RECOVER_REPORT naming the field that is wrong
 */
export function readReport(path: string): SurvivorReport {
  let found: unknown
  try {
    found = parseJson(decodeText(readAtMost(path, BYTES_MAX)))
  } catch (cause) {
    throw reportError(path, `it cannot be read as JSON: ${(cause as Error).message}`)
  }
  const envelope = found as { readonly kind?: unknown; readonly item?: unknown } | null
  const report = (envelope?.kind === 'SurvivorReport' ? envelope.item : found) as Record<string, unknown> | null
  const version = report?.['version']
  if (report === null || version !== 1) throw reportError(path, `its version is ${JSON.stringify(version)}, expected 1`)
  const field = Object.entries(FIELDS).find(([name, check]) => !check(report[name]))
  if (field !== undefined) throw reportError(path, `its field "${field[0]}" is invalid`)
  return report as unknown as SurvivorReport
}

const reportError = (path: string, why: string): HivemindError =>
  new HivemindError(errorOf('HIVE_RECOVER_REPORT', `${path} cannot be used: ${why}`))
