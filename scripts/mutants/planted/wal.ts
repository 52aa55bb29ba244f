/**
 * Bugs of the log on disk.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

/** Writing: what is durable when, and what stops after a failure. */
const WRITING: readonly Mutant[] = [
  {
    id: 'wal-writes-without-sync',
    rows: ['D1'],
    file: 'disk.ts',
    bug: 'an append resolves when its bytes are written, before they are synced',
    text: '  await file.sync()\n',
    becomes: ''
  },
  {
    id: 'wal-answers-before-the-write',
    rows: ['D1'],
    file: 'writing/writer.ts',
    bug: 'the appends of a group are acknowledged before the write',
    text: '    await this.#write(group.map(',
    becomes: '    for (const { resolve } of group) resolve()\n    await this.#write(group.map('
  },
  {
    id: 'wal-tries-a-failed-sync-again',
    rows: ['D2'],
    file: 'disk.ts',
    bug: 'a failed sync is repeated, and its success is trusted',
    text: 'await file.sync()',
    becomes: 'await file.sync().catch(() => file.sync())'
  },
  {
    id: 'wal-goes-on-after-a-failed-sync',
    rows: ['D2'],
    file: 'writing/writer.ts',
    bug: 'after a failed write or sync the next append is accepted',
    text: '    if (!isFull) this.#failure = error\n',
    becomes: ''
  },
  {
    id: 'wal-vote-in-the-same-write',
    rows: ['RF1', 'RF2'],
    file: 'writing/writer.ts',
    bug: 'a vote and the entries after it share one write, so a torn write can lose only the vote',
    text: 'if (changesLog(first) && stateAfter(this.#state, first) !== this.#state) await this.#writeStateFirst(first)',
    becomes: ''
  },
  {
    id: 'wal-commit-before-the-cut',
    rows: ['RF23'],
    file: 'writing/writer.ts',
    bug: 'a state is synced with the commit index of a truncation and entries that are written later',
    text:
      'const stateOnly: PendingAppend = {\n      ...job,\n      truncateTo: null,\n      chains: NO_CHAINS,\n' +
      '      entries: [],\n      commit: 0,\n      last: this.#last\n    }',
    becomes:
      'const stateOnly: PendingAppend = { ...job, truncateTo: null, chains: NO_CHAINS, entries: [], last: this.#last }'
  },
  {
    id: 'wal-commit-in-the-copy-before-the-cut',
    rows: ['RF23'],
    file: 'writing/write-plan.ts',
    bug: 'a copy of the state before a truncation already has the commit index after it',
    text: '    if (job.truncateTo === null) commit =',
    becomes: '    commit ='
  },
  {
    id: 'wal-vote-behind-waiting-entries',
    rows: ['RF2'],
    file: 'writing/write-plan.ts',
    bug: 'a group of appends continues past one that changes the vote',
    text: '    if (changesLog(job) && state !== current) break\n',
    becomes: ''
  },
  {
    id: 'wal-state-without-its-vote',
    rows: ['RF2', 'RF3'],
    file: 'writing/write-plan.ts',
    bug: 'a write that only changes the vote is skipped, since the term is the same',
    text: 'const same = hard.term === state.term && hard.votedFor === state.votedFor &&',
    becomes: 'const same = hard.term === state.term &&'
  },
  {
    id: 'wal-copies-no-state',
    rows: ['RF29', 'D3'],
    file: 'writing/write-plan.ts',
    bug: 'the current term and vote are not copied before they leave the header ring',
    text: '  const copyInterval = stateCopyInterval(ringSlots)\n',
    becomes: '  const copyInterval = 2 ** 40\n'
  },
  {
    id: 'wal-end-stays-after-a-refusal',
    rows: ['D4'],
    file: 'writing/writer.ts',
    bug: 'entries that a full disk refused still count as the end of the log',
    text: '    this.#options.onReset(this.#last)\n',
    becomes: ''
  },
  {
    id: 'wal-no-reserve',
    rows: ['D4'],
    file: 'writing/write-plan.ts',
    bug: 'entries fill a segment completely, so a node with a full disk cannot write its vote',
    text: 'if (bytes > available - (changesLog(job) ? RESERVE_BYTES : SEAL_BYTES)',
    becomes: 'if (bytes > available - SEAL_BYTES'
  },
  {
    id: 'wal-full-disk-is-the-end',
    rows: ['D4'],
    file: 'disk-space.ts',
    bug: 'a full disk stops the log for good, as a failed sync does',
    text: "error instanceof HivemindError && error.code === 'HIVE_WAL_FULL'",
    becomes: "error instanceof HivemindError && error.code === 'HIVE_WAL_ORDER'"
  },
  {
    id: 'wal-partial-write-stays',
    rows: ['D4'],
    file: 'writing/writer.ts',
    bug: 'a write that a full disk rejected remains in the file, so a rejected vote can come back',
    text: '      if (isFullError(error)) this.#leftoverEnd = await eraseTornTail(active, { offset, bytes })\n',
    becomes: ''
  },
  {
    id: 'wal-seals-before-there-is-a-next',
    rows: ['D6'],
    file: 'writing/writer.ts',
    bug: 'the old segment is sealed before the next one exists, so a crash in between looks like a lost log',
    text: '    const old = this.#active\n    const { owner, ringSlots } = this.#sizes\n',
    becomes:
      '    const old = this.#active\n    const { owner, ringSlots } = this.#sizes\n' +
      '    for (const early of encodeGroup(old, this.#cursor, [sealRecord(this.#last, this.#commit, null)]).writes) await old.file.write(early.bytes, early.at)\n' +
      '    await old.file.sync()\n'
  },
  {
    id: 'wal-rotates-without-its-entries',
    rows: ['D6', 'RF23'],
    file: 'writing/writer.ts',
    bug: 'a new segment with a truncation starts at the end of the old one',
    text: '    const base = job.truncateTo ?? this.#last\n',
    becomes: '    const base = this.#last\n'
  }
]

/** Segments: names, directories, what a crash leaves. */
const SEGMENTS: readonly Mutant[] = [
  {
    id: 'wal-name-before-content',
    rows: ['D5'],
    file: 'segment.ts',
    bug: 'a segment gets its name before its first record is durable',
    text: '    await file.sync()\n  })\n  await space.retry',
    becomes: '  })\n  await space.retry'
  },
  {
    id: 'wal-directory-not-synced',
    rows: ['D5'],
    file: 'segment.ts',
    bug: 'entries are written to a segment whose name may be lost in a crash',
    text: '  await disk.syncDirectory()\n  const segment: Segment',
    becomes: '  const segment: Segment'
  },
  {
    id: 'wal-removes-the-newest-first',
    rows: ['D5', 'D8'],
    file: 'segment.ts',
    bug: 'the newest segments are deleted first, so a crash in between leaves a gap',
    text: 'for (const segment of segments) {',
    becomes: 'for (const segment of [...segments].reverse()) {'
  },
  {
    id: 'wal-drops-what-is-kept',
    rows: ['RF23', 'D8'],
    file: 'writing/writer.ts',
    bug: 'compaction deletes one segment too many',
    text: '?? index) < index) count++',
    becomes: '?? index) <= index) count++'
  },
  {
    id: 'wal-truncates-below-its-first',
    rows: ['RF23'],
    file: 'wal.ts',
    bug: 'a truncation below the first stored entry is accepted',
    text: '    if (from < this.first()) throw orderError(',
    becomes: '    if (from < 0) throw orderError('
  },
  {
    id: 'wal-takes-a-gap',
    rows: ['RF14', 'RF23'],
    file: 'wal.ts',
    bug: 'an entry after a gap is accepted',
    text: '  if (index !== previous.index + 1)',
    becomes: '  if (index <= previous.index)'
  }
]

/** Reading back: torn or rotten, ours or not, durable or only in memory. */
const READING: readonly Mutant[] = [
  {
    id: 'wal-rot-is-a-torn-tail',
    rows: ['D3', 'D1'],
    file: 'format/segment-parser.ts',
    bug: 'a damaged last record counts as a torn write, although its header shows that it was written',
    text: 'if (slot !== null && slot.ordinal % block.ringSlots === nth) add(slot)',
    becomes: 'if (slot !== null && slot.ordinal < 0) add(slot)'
  },
  {
    id: 'wal-torn-tail-is-rot',
    rows: ['D3'],
    file: 'format/segment-parser.ts',
    bug: 'the rest of an unacknowledged write counts as lost entries',
    text: '  const lost = findLostEntries(parser)\n',
    becomes:
      '  const lost = findLostEntries(parser) ??\n    (parser.contentEnd > parser.position ? { through: parser.last.index + 1, term: parser.last.term } : null)\n'
  },
  {
    id: 'wal-no-header-ring',
    rows: ['D3'],
    file: 'format/record-encoder.ts',
    bug: 'headers are written only once',
    text: '...ringWrites(slots, ordinal - slotCount, ringSlots)]',
    becomes: '...ringWrites(slots, ordinal - slotCount, ringSlots).slice(9)]'
  },
  {
    id: 'wal-stops-at-the-first-rot',
    rows: ['D3', 'D8'],
    file: 'format/segment-parser.ts',
    bug: 'intact records after a damaged one are dropped',
    text: 'while (readNext(parser) || readFromSlot(parser) || skipDamage(parser));',
    becomes: 'while (readNext(parser) || (parser.ordinal < 0 && (readFromSlot(parser) || skipDamage(parser))));'
  },
  {
    id: 'wal-torn-bytes-stay',
    rows: ['D3', 'D7'],
    file: 'recovery.ts',
    bug: 'the rest of a torn write stays in the file, and the next start reads it',
    text: 'parsed.torn === null ? 0 : await eraseTornTail(segment, parsed.torn)',
    becomes: '0'
  },
  {
    id: 'wal-one-superblock',
    rows: ['D8'],
    file: 'format/segment-parser.ts',
    bug: 'only the first copy of the superblock is read',
    text: 'const block = copies.find(',
    becomes: 'const block = copies.slice(0, 1).find('
  },
  {
    id: 'wal-lost-segment-is-skipped',
    rows: ['D8', 'RF23'],
    file: 'recovery.ts',
    bug: 'a segment that does not continue the log is appended to it',
    text: '  } else if (!(await isOnLog(scan, base))) {',
    becomes: '  } else if (scan.log.length < 0) {'
  },
  {
    id: 'wal-commit-ahead-of-its-log',
    rows: ['D4'],
    file: 'recovery.ts',
    bug: 'a stored commit index beyond the end of the log is trusted',
    text: 'Math.max(base.index, Math.min(scan.commit, last.index))',
    becomes: 'Math.max(base.index, scan.commit)'
  },
  {
    id: 'wal-repair-mark-is-lost',
    rows: ['D8', 'RF29'],
    file: 'recovery.ts',
    bug: 'new damage replaces the mark of earlier lost entries',
    text: '    index: Math.max(known?.index ?? 0, lost.through) as Index,',
    becomes: '    index: lost.through as Index,'
  },
  {
    id: 'wal-amnesia-is-forgotten',
    rows: ['RF29'],
    file: 'recovery.ts',
    bug: 'a lost log is reported only at the first start',
    text: 'amnesia: known.amnesia || scan.amnesia !== null',
    becomes: 'amnesia: false'
  },
  {
    id: 'wal-newest-segment-may-miss',
    rows: ['RF29', 'D8'],
    file: 'recovery.ts',
    bug: 'a missing newest segment, possibly with a vote, is not detected',
    text: '    else if (newest.isSealed) scan',
    becomes: '    else if (newest.isSealed && newest.isEmpty) scan'
  },
  {
    id: 'wal-lost-state-goes-unnoticed',
    rows: ['RF29', 'RF1'],
    file: 'recovery.ts',
    bug: 'if the newest vote is damaged, an older one is used',
    text: 'else if (newest.isStateLost || newest.state === null) scan',
    becomes: 'else if (newest.state === null) scan'
  },
  {
    id: 'wal-opened-without-sync',
    rows: ['D7'],
    file: 'recovery.ts',
    bug: 'data read at the start is used although it may only be in the page cache',
    text: '  await segment.file.sync()\n  await repairHeader(segment, parsed)\n',
    becomes: '  await repairHeader(segment, parsed)\n'
  },
  {
    id: 'wal-slot-before-its-record',
    rows: ['D3', 'D7'],
    file: 'recovery.ts',
    bug: 'the header marks a record as durable that may only be in the page cache',
    text: '  await segment.file.sync()\n  await repairHeader(segment, parsed)\n',
    becomes: '  await repairHeader(segment, parsed)\n  await segment.file.sync()\n'
  },
  {
    id: 'wal-rolled-without-sync',
    rows: ['D7'],
    file: 'recovery.ts',
    bug: 'a new segment starts after entries that may only be in the page cache',
    text: '  for (const { file } of scan.log) await file.sync()\n',
    becomes: ''
  },
  {
    id: 'wal-record-of-another-place',
    rows: ['D9'],
    file: 'format/format.ts',
    bug: 'a record from another position in the file is accepted',
    text: '  if (bytes.readUInt32LE(at + 8) !== offset) return null\n',
    becomes: ''
  },
  {
    id: 'wal-record-of-another-segment',
    rows: ['D9'],
    file: 'format/format.ts',
    bug: 'checksums depend on the owner only, so a stale sector of an older segment is valid',
    text: '  return crc32c(bytes, crc32c(owner))',
    becomes: '  return crc32c(bytes, crc32c(owner)) === 0 ? 0 : crc32c(owner)'
  },
  {
    id: 'wal-reads-without-the-chain',
    rows: ['D9'],
    file: 'entry-reader.ts',
    bug: 'entries are read without a check of their hash chain',
    text: '  if (!continuesChain(before, record)) return null\n',
    becomes: ''
  },
  {
    id: 'wal-opens-without-the-chain',
    rows: ['D9'],
    file: 'format/segment-parser.ts',
    bug: 'entries are loaded at the start without a check of their hash chain',
    text: '        record.term >= last.term &&\n        sameChain(chainAfter(last.chain, record), record.chain)',
    becomes: '        record.term >= last.term'
  },
  {
    id: 'wal-believes-every-seal',
    rows: ['D3'],
    file: 'format/checksummed-range.ts',
    bug: 'a sealed segment is trusted without a check of its checksum',
    text: '|| checksumAfter(0, file.subarray(start, seal.offset)) !== checksum) return null',
    becomes: '|| (checksum < 0 && checksumAfter(0, file.subarray(start, seal.offset)) !== checksum)) return null'
  },
  {
    id: 'wal-believes-every-copy',
    rows: ['D3'],
    file: 'format/checksummed-range.ts',
    bug: 'records before a copy of the state are trusted without a check of its checksum',
    text: 'return checksumAfter(0, file.subarray(start, at)) === checksum',
    becomes: 'return start > 0'
  },
  {
    id: 'wal-of-somebody-else',
    rows: ['D9', 'RF29'],
    file: 'format/segment-parser.ts',
    bug: 'a segment of another node is opened',
    text: "  if (block.owner.some((byte, at) => byte !== owner[at])) return 'foreign'\n",
    becomes: ''
  },
  {
    id: 'wal-remembers-what-was-cut',
    rows: ['RF23', 'C2'],
    file: 'wal.ts',
    bug: 'readers still get truncated entries from memory',
    text: '      this.#cache.truncateTo(truncateTo.index)\n',
    becomes: ''
  }
]

export const WAL: readonly Mutant[] = [...WRITING, ...SEGMENTS, ...READING]
