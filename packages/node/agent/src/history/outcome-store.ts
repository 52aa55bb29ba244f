/**
 * Keeps the record of outcomes in the database. Only its part up to the snapshot is stored, because every start applies
 * the later entries again. So a write to the log never waits for it.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import type { Db } from '@hivemind/db'
import type { Effect } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import { OUTCOMES_BYTES_MAX, OutcomeRecord, readOutcomes } from './outcome-record.ts'
import { positionIn } from './position.ts'

const FACT = 'outcomes'

interface Disk {
  readonly db: Pick<Db, 'getFact' | 'putFact'>
  readonly wal: Pick<Wal, 'first' | 'hashAt'>
}

export class OutcomeStore {
  readonly record: OutcomeRecord
  readonly #disk: Disk
  /** The index of the latest snapshot, which may still be on its way to the disk. */
  #snapshotIndex: Index

  constructor(disk: Disk, record: OutcomeRecord, snapshotIndex: Index) {
    this.#disk = disk
    this.record = record
    this.#snapshotIndex = snapshotIndex
  }

  /** A record that is missing, damaged or of another history leaves a gap up to the snapshot. */
  static async open(disk: Disk, snapshotIndex: Index): Promise<OutcomeStore> {
    const fact = Object(await disk.db.getFact(FACT)) as { readonly position?: unknown }
    const saved = readOutcomes(fact)
    const record = new OutcomeRecord()
    record.skipTo(snapshotIndex)
    if (saved !== null && fact.position === positionIn(disk.wal, toIndex(saved.through))) record.fill(saved)
    return new OutcomeStore(disk, record, snapshotIndex)
  }

  /** Take an effect of the kernel before it enters its lane, because the two lanes overtake each other. */
  observe(effect: Effect): void {
    if (effect.type !== 'applied') return
    for (const { outcome } of effect.rows) this.record.add(outcome)
  }

  /** A snapshot at this entry is about to be saved, or has come from a peer. */
  noteSnapshot(index: Index): void {
    this.record.skipTo(index)
    if (index > this.#snapshotIndex) this.#snapshotIndex = index
  }

  /** @throws {HivemindError} HIVE_DB_FAILED, HIVE_DB_FULL */
  async save(): Promise<void> {
    const { db, wal } = this.#disk
    this.record.forgetBefore(wal.first())
    const outcomes = this.record.through(this.#snapshotIndex)
    await db.putFact(FACT, { ...outcomes, position: positionIn(wal, toIndex(outcomes.through)) }, OUTCOMES_BYTES_MAX)
  }
}
