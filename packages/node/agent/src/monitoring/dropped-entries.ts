/**
 * The entries that a node gave up when it joined again: those of its archived log that the cluster's log lacks. They
 * may have been acknowledged, so they are written to a file beside the archived log, one JSON object a line.
 */

import { createWriteStream, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Index, type NodeId, index as toIndex } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { renameDurably, replaceFileSync } from '@hivemind/system'
import { openWal, sameChain, type Wal } from '@hivemind/wal'
import { decodeEnvelope } from '@hivemind/wire'
import { rowOf } from '../history/log-rows.ts'
import { rowsOf } from '../recovery/survivor.ts'
import { COMPARED_FILE, DROPPED_FILE } from './recovery-findings.ts'

/**
 * Compare an archived log with that of the running node, which has caught up.
 *
 * @returns the number of entries in the file; without any there is no file
 * @throws {HivemindError} HIVE_WAL_*; errors of the file system
 */
export async function saveDroppedEntries(archive: string, self: NodeId, wal: Wal, control: Control): Promise<number> {
  const file = join(archive, DROPPED_FILE)
  let count = 0
  // A node that never became a member has only copied entries from a faulty source.
  const wasMember = existsSync(join(archive, 'member.json')) && existsSync(join(archive, 'wal'))
  const old = wasMember ? await openWal({ directory: join(archive, 'wal'), identity: self }) : null
  try {
    if (old !== null) {
      const from = await firstDifference(old, wal, control)
      await pipeline(
        async function* () {
          for await (const { index, term, kind, chain, payload } of rowsOf(old, from, old.last().index)) {
            if (kind === 'noop') continue
            const stored = {
              index,
              term,
              kind,
              hash: Buffer.from(chain).toString('hex'),
              envelope: decodeEnvelope(payload)
            }
            const { epoch: _, ...row } = rowOf({ ...stored, epoch: control.epoch })
            count++
            yield `${JSON.stringify(row)}\n`
          }
        },
        createWriteStream(`${file}.new`, { mode: 0o600, flush: true })
      )
      if (count > 0) renameDurably(`${file}.new`, file)
      else rmSync(`${file}.new`)
    }
  } finally {
    await old?.close()
  }
  replaceFileSync(join(archive, COMPARED_FILE), `${count}\n`)
  return count
}

/** The first entry of the old log that the present one lacks; the index after its last if there is none. */
async function firstDifference(old: Wal, wal: Wal, { epochs }: Control): Promise<Index> {
  // What the present log no longer keeps cannot be compared. But a recovery begins an epoch, after one other entry.
  for (const { index } of epochs.slice(1)) {
    if (index >= wal.first() || index < old.first() || index > old.last().index) continue
    const [row] = await old.read(index, index, 1)
    const type = row?.kind === 'command' ? decodeEnvelope(row.payload)?.type : undefined
    if (type !== 'cluster-recovered' && type !== 'epoch-bumped') return toIndex(Math.max(old.first(), index - 1))
  }
  // Hash chains that differ once differ from there on.
  let low = Math.max(old.first(), wal.first())
  if (low > old.last().index) return toIndex(old.last().index + 1)
  for (let high = Math.min(old.last().index, wal.last().index); low <= high;) {
    const at = toIndex(Math.floor((low + high) / 2))
    const [one] = await old.read(at, at, 1)
    const [other] = await wal.read(at, at, 1)
    if (one !== undefined && other !== undefined && sameChain(one.chain, other.chain)) low = at + 1
    else high = at - 1
  }
  return toIndex(low)
}
