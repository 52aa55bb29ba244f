/**
 * Creates a backup as a stream: the applied state, and the history that leads to it.
 *
 * The agent may go on writing, since applied entries never change. At most one section is held in memory.
 */

import { createHash } from 'node:crypto'
import { type Index, index as toIndex } from '@hivemind/base'
import { archivesOf, type ControlSnapshot } from '@hivemind/control'
import { NO_CHAIN, type Wal } from '@hivemind/wal'
import type { OutcomeRecord } from '../history/outcome-record.ts'
import { batchesOf } from '../recovery/survivor.ts'
import type { ArchiveStore } from '../roles/code/archive-store.ts'
import { encodeSnapshot } from '../storage/snapshot-store.ts'
import { VERSION } from '../version.ts'
import { type BackupDone, type BackupMeta, encodeCode, encodeEntries, jsonBytes, SectionWriter } from './format.ts'

/** Far below the limit of a section. */
const BATCH_BYTES = 1024 * 1024

export interface BackupSource {
  readonly wal: Wal
  /** The state after an entry that the log holds. */
  readonly state: ControlSnapshot
  readonly outcomes: OutcomeRecord
  readonly from: { readonly id: string; readonly name: string }
  /** The code of roles on this node. */
  readonly code: ArchiveStore
}

/** Create a backup in parts of about a megabyte at most. */
export async function* createBackup(source: BackupSource): AsyncGenerator<Buffer, void, void> {
  const { wal, state, from, code } = source
  const outcomes = source.outcomes.through(state.appliedIndex)
  const writer = new SectionWriter()
  const base = await baseOf(wal)
  yield writer.head()
  // Earlier releases ignore a new field, but would refuse a new section.
  yield writer.section('META', jsonBytes({ ...(await metaOf(wal, state, from, base)), outcomes }))
  const stateBytes = await encodeSnapshot(state)
  const stateHash = createHash('sha256')
  for (let at = 0; at < stateBytes.length; at += BATCH_BYTES) {
    const part = stateBytes.subarray(at, at + BATCH_BYTES)
    stateHash.update(part)
    yield writer.section('STAT', part)
  }
  let entries = 0
  for await (const batch of batchesOf(wal, toIndex(base.index + 1), state.appliedIndex)) {
    entries += batch.length
    yield writer.section('HIST', encodeEntries(batch))
  }
  for await (const payload of codeParts(code, state)) yield writer.section('CODE', payload)
  const done: BackupDone = {
    entries,
    stateBytes: stateBytes.length,
    stateSha256: stateHash.digest('hex'),
    sectionsSha256: writer.bound()
  }
  yield writer.section('DONE', jsonBytes(done))
}

/** Archives that enabled roles need. A damaged or missing one is left out, and must be sent again after a restore. */
async function* codeParts(code: ArchiveStore, { roles = [] }: ControlSnapshot): AsyncGenerator<Buffer, void, void> {
  for (const sha256 of new Set(roles.flatMap(archivesOf))) {
    if (!(await code.isIntact(sha256))) continue
    for (let at = 0; at < code.bytesOf(sha256); at += BATCH_BYTES)
      yield encodeCode(sha256, code.read(sha256, at, BATCH_BYTES))
  }
}

/**
 * The entry before the kept history. After a compaction its chain hash may be unknown; then the first entry is left
 * out.
 */
async function baseOf(wal: Wal): Promise<BackupMeta['base'] & { readonly index: Index }> {
  const first = wal.first()
  const { base } = wal.restored
  if (first === 1) return { index: toIndex(0), term: 0, chain: hex(NO_CHAIN) }
  if (first === base.index + 1) return { index: base.index, term: base.term, chain: hex(base.chain) }
  const [row] = await wal.read(first, first, 1)
  return { index: first, term: row?.term ?? 0, chain: hex(row?.chain ?? NO_CHAIN) }
}

async function metaOf(
  wal: Wal,
  state: ControlSnapshot,
  from: BackupSource['from'],
  base: BackupMeta['base']
): Promise<BackupMeta> {
  const { cluster, epoch, lineage, appliedIndex, appliedTerm, members, eventCount } = state
  return {
    software: VERSION,
    createdAt: new Date().toISOString(),
    from,
    cluster: { id: cluster?.id ?? '', name: cluster?.name ?? '' },
    epoch,
    lineage,
    base,
    index: appliedIndex,
    term: appliedTerm,
    chain: await chainAt(wal, appliedIndex),
    stateHash: state.hash,
    members: members.length,
    events: eventCount
  }
}

/** Chain hash through an entry that the log holds. */
export async function chainAt(wal: Wal, index: Index): Promise<string> {
  if (index === wal.restored.base.index) return hex(wal.restored.base.chain)
  const [row] = await wal.read(index, index, 1)
  return hex(row?.chain ?? NO_CHAIN)
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
