/**
 * Verifies a backup while reading it: sections, order, hash chain, the state, and the state that follows from the
 * history.
 *
 * A restore receives the parts as they are read, and must not use them before the end is verified.
 */

import { createHash, hash } from 'node:crypto'
import { LIMITS } from '@hivemind/base'
import { type Control, type ControlSnapshot, importState, start } from '@hivemind/control'
import { CHAIN_BYTES, type ChainedEntries, chainsAfter, type LogEntry } from '@hivemind/wal'
import { decodeState, entryOf } from '@hivemind/wire'
import { OutcomeRecord, type Outcomes, readOutcomes } from '../history/outcome-record.ts'
import { applyRow } from '../recovery/survivor.ts'
import {
  type BackupDone,
  type BackupMeta,
  damaged,
  decodeCode,
  decodeEntries,
  type Section,
  sectionsOf
} from './format.ts'

export interface CheckedBackup {
  readonly meta: BackupMeta
  readonly done: BackupDone
  readonly bytes: number
  /** Whether the state was also rebuilt from the history, which requires all entries from the first. */
  readonly replayed: boolean
}

/** Receives the parts of a backup while it is read. */
export interface BackupReader {
  readonly meta: (meta: BackupMeta) => Promise<void>
  /** Consecutive entries, with their chain hashes. */
  readonly entries: (entries: ChainedEntries) => Promise<void>
  readonly state: (bytes: Buffer, snapshot: ControlSnapshot, control: Control) => Promise<void>
  /** Which of the entries had no effect, as far as the backup tells. */
  readonly outcomes: (record: OutcomeRecord) => void
  /** Consecutive parts of an archive with the code of a role. */
  readonly code: (sha256: string, bytes: Buffer) => void
}

export const DISCARD: BackupReader = {
  meta: async () => {},
  entries: async () => {},
  state: async () => {},
  outcomes: () => {},
  code: () => {}
}

/** @throws {HivemindError} HIVE_BACKUP_FORMAT, HIVE_BACKUP_DAMAGED */
export async function checkBackup(
  source: AsyncIterable<Uint8Array>,
  reader: BackupReader,
  progress: (step: string) => void = () => {}
): Promise<CheckedBackup> {
  const checking = new BackupVerifier(reader, progress)
  for await (const section of sectionsOf(source)) await checking.take(section)
  return await checking.end()
}

class BackupVerifier {
  readonly #reader: BackupReader
  readonly #progress: (step: string) => void
  readonly #all = createHash('sha256')
  readonly #state: Buffer[] = []
  #meta: BackupMeta | null = null
  #done: BackupDone | null = null
  #stateBytes = 0
  #bytes = 12
  readonly #code = new Map<string, ReturnType<typeof createHash>>()
  #at = 0
  #term = 0
  #chain: Uint8Array = new Uint8Array(32)
  #entries = 0
  /** The state rebuilt from the history; null when that does not begin with the first entry. */
  #replay: Control | null = null
  #outcomes = new OutcomeRecord()

  constructor(reader: BackupReader, progress: (step: string) => void) {
    this.#reader = reader
    this.#progress = progress
  }

  async take(section: Section): Promise<void> {
    const { type, payload, sha256 } = section
    if ((type === 'META') !== (this.#meta === null)) throw damaged(`section ${type} is in the wrong place`)
    this.#bytes += payload.length + 40
    if (type === 'DONE') {
      this.#done = parseDone(payload, this.#all.digest('hex'))
      return
    }
    this.#all.update(sha256)
    if (type === 'META') return await this.#start(payload)
    if (type === 'STAT') return this.#addState(payload)
    if (type === 'CODE') return this.#addCode(payload)
    return await this.#addEntries(payload)
  }

  async #start(payload: Buffer): Promise<void> {
    const { meta, outcomes } = parseMeta(payload)
    this.#meta = meta
    const { base } = this.#meta
    this.#at = base.index
    this.#term = base.term
    this.#chain = Buffer.from(base.chain, 'hex')
    this.#replay = base.index === 0 ? start() : null
    // A replay finds every outcome, also in a backup that lists none.
    if (this.#replay === null) this.#outcomes = new OutcomeRecord(outcomes)
    await this.#reader.meta(this.#meta)
  }

  #addState(payload: Buffer): void {
    if (this.#entries > 0) throw damaged('section STAT is in the wrong place')
    this.#stateBytes += payload.length
    if (this.#stateBytes > LIMITS.stateBytesMax) throw damaged(`its state is larger than ${LIMITS.stateBytesMax} bytes`)
    this.#state.push(Buffer.from(payload))
  }

  #addCode(payload: Buffer): void {
    const { sha256, bytes } = decodeCode(payload)
    const found = this.#code.get(sha256) ?? createHash('sha256')
    this.#code.set(sha256, found.update(bytes))
    this.#reader.code(sha256, bytes)
  }

  async #addEntries(payload: Buffer): Promise<void> {
    const entries = decodeEntries(payload, this.#at)
    for (const entry of entries) {
      if (entry.term < this.#term) throw damaged(`the term decreases at entry ${entry.index}`)
      checkEntry(entry)
      this.#term = entry.term
      this.#at = entry.index
      if (this.#replay !== null) this.#outcomes.add(applyRow(this.#replay, entry))
    }
    const chains = chainsAfter(this.#chain, entries)
    if (entries.length > 0) this.#chain = chains.subarray(-CHAIN_BYTES)
    this.#entries += entries.length
    this.#progress(`entries through ${this.#at} of ${this.#meta?.index ?? 0}`)
    await this.#reader.entries({ entries, chains })
  }

  async end(): Promise<CheckedBackup> {
    const meta = this.#meta
    const done = this.#done
    if (meta === null || done === null) throw damaged('its first or last section is missing')
    if (done.entries !== this.#entries || this.#at !== meta.index || this.#term !== meta.term)
      throw damaged(
        `its history ends at index ${this.#at}, term ${this.#term}, expected ${meta.index}, term ${meta.term}`
      )
    const chain = Buffer.from(this.#chain).toString('hex')
    if (chain !== meta.chain) throw damaged(`the hash chain of its history is ${chain}, expected ${meta.chain}`)
    const bytes = Buffer.concat(this.#state)
    if (hash('sha256', bytes, 'hex') !== done.stateSha256) throw damaged('the SHA-256 of its state is wrong')
    for (const [sha256, found] of this.#code)
      if (found.digest('hex') !== sha256) throw damaged(`role code ${sha256} does not match its SHA-256`)
    this.#progress('checking the state')
    const { snapshot, control } = decodeAndCheckState(bytes, meta)
    const rebuilt = this.#replay === null ? meta.stateHash : hashOf(this.#replay)
    if (rebuilt !== meta.stateHash)
      throw damaged(`replaying its history produces the state ${rebuilt}, expected ${meta.stateHash}`)
    await this.#reader.state(bytes, snapshot, control)
    this.#reader.outcomes(this.#outcomes)
    return { meta, done, bytes: this.#bytes, replayed: this.#replay !== null }
  }
}

function checkEntry(entry: LogEntry): void {
  try {
    entryOf(entry.index, entry.term, entry.kind, entry.payload)
  } catch (error) {
    throw damaged((error as Error).message)
  }
}

function decodeAndCheckState(
  bytes: Buffer,
  meta: BackupMeta
): { readonly snapshot: ControlSnapshot; readonly control: Control } {
  let snapshot: ControlSnapshot
  try {
    snapshot = decodeState(bytes)
  } catch (error) {
    throw damaged((error as Error).message)
  }
  const control = importState(snapshot)
  if ('code' in control) throw damaged(control.message)
  const { hash: found, appliedIndex, appliedTerm, cluster } = snapshot
  if (
    found !== meta.stateHash ||
    appliedIndex !== meta.index ||
    appliedTerm !== meta.term ||
    cluster?.id !== meta.cluster.id
  )
    throw damaged(`its state is ${found} at index ${appliedIndex}, expected ${meta.stateHash} at ${meta.index}`)
  return { snapshot, control }
}

const hashOf = ({ hash: { high, low } }: Control): string =>
  high.toString(16).padStart(8, '0') + low.toString(16).padStart(8, '0')

const HEX_64 = /^[0-9a-f]{64}$/
const whole = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

function parseMeta(payload: Buffer): { readonly meta: BackupMeta; readonly outcomes: Outcomes | undefined } {
  const { outcomes: listed, ...meta } = parseJson(payload) as Partial<BackupMeta> & { readonly outcomes?: unknown }
  const outcomes = listed === undefined ? undefined : readOutcomes(listed)
  const { base, index, term, epoch, lineage, chain, cluster, from, stateHash } = meta
  const fits =
    [base?.index, base?.term, index, term, epoch, lineage].every(whole) &&
    [base?.chain, chain].every(one => typeof one === 'string' && HEX_64.test(one)) &&
    [cluster?.id, cluster?.name, from?.id, from?.name, stateHash, meta.software, meta.createdAt].every(
      one => typeof one === 'string'
    )
  if (!fits || outcomes === null) throw damaged('its metadata is invalid')
  return { meta: meta as BackupMeta, outcomes }
}

function parseDone(payload: Buffer, sectionsHash: string): BackupDone {
  const done = parseJson(payload) as Partial<BackupDone>
  if (!whole(done.entries) || !whole(done.stateBytes) || typeof done.stateSha256 !== 'string')
    throw damaged('its last section is invalid')
  if (done.sectionsSha256 !== sectionsHash) throw damaged('sections are missing, reordered or repeated')
  return done as BackupDone
}

function parseJson(payload: Buffer): object {
  try {
    return Object(JSON.parse(payload.toString('utf8'))) as object
  } catch {
    throw damaged('a JSON section contains invalid JSON')
  }
}
