/** Routes of the log: append events, read pages, export everything. */
import {
  API_VERSION,
  type AppendResult,
  type Consistency,
  checkEvent,
  errorOf,
  type LogPage,
  type LogRow,
  type RouteName
} from '@hivemind/api'
import { HivemindError, type Index, index } from '@hivemind/base'
import type { ProposeResult } from '@hivemind/kernel'
import type { LocalNode } from '../../status/local-node.ts'
import { problemOf } from '../../status/problem-details.ts'
import { accepts, type Call, type Handler, list, Streamed } from '../service.ts'
import { metaOf } from '../../status/status.ts'
import { catchUp, draft, propose } from '../write-commands.ts'
import { rowOf } from '../../history/log-rows.ts'

const PAGE_ROWS = 100
/** Rows that an export or a follower reads from disk in one go. */
export const CHUNK_ROWS = 256
/** Reads for one page when a filter drops most rows. The page then says where to continue. */
const READS_MAX = 4
const FILTER_READ_ROWS = 2_500

export const appendEvents: Handler<'log-append'> = async call => {
  const { events, session = '', sequence = 0, reason } = call.body
  // All events are checked before the first is proposed, so a refused request has changed nothing.
  for (const { type, payload } of events) checkEvent(type, payload)
  const drafts = events.map(({ type, payload }, at) =>
    draft(
      call,
      'event-appended',
      { event: type, payload },
      { reason, session, sequence: session === '' ? 0 : sequence + at }
    )
  )
  const results = await propose(call, drafts)
  const items = results.map(result => resultOf(result, call.request.id))
  return { apiVersion: API_VERSION, kind: 'AppendResultList', items, meta: metaOf(call, 'linearizable') }
}

function resultOf (result: ProposeResult, requestId: string): AppendResult {
  if (result.type === 'refused') return { type: 'refused', problem: problemOf(result.error, requestId) }
  const { index, term, epoch, txid } = result
  return { type: 'appended', index, term, epoch, txid }
}

export const readLog: Handler<'log-read'> = async call => {
  const whole = accepts(call, 'application/x-ndjson')
  // An export shows checkers the disk of this node, so it needs a quorum only when that is requested.
  const consistency = await ensureConsistency(call, call.query.consistency ?? (whole ? 'stale' : 'linearizable'))
  if (whole) return exportRows(call, call.query.from)
  const { node, query } = call
  const [first, end] = [node.firstIndex(), node.readableIndex()]
  const from = query.tail === undefined ? query.from ?? first : Math.max(first, end - query.tail + 1)
  checkKept(node, from)
  const limit = query.limit ?? query.tail ?? PAGE_ROWS
  const { rows, next } = await readRows(node, from, end, limit, query.type)
  return { ...list(call, 'LogRowList', rows, consistency), page: { first, next, end } } satisfies LogPage
}

async function readRows (
  node: LocalNode,
  from: number,
  end: number,
  limit: number,
  type: string | undefined
): Promise<{ rows: LogRow[], next: number }> {
  const rows: LogRow[] = []
  let next = from
  const reads = type === undefined ? 1 : READS_MAX
  for (let read = 0; read < reads && next <= end && rows.length < limit; read++) {
    const wanted = type === undefined ? limit : FILTER_READ_ROWS
    for (const stored of await node.readLog(index(next), Math.min(wanted, end - next + 1))) {
      if (rows.length === limit) break
      const row = rowOf(stored)
      if (type === undefined || row.type === type) rows.push(row)
      next = stored.index + 1
    }
  }
  return { rows, next }
}

export const showEntry: Handler<'log-show'> = async call => {
  const consistency = await ensureConsistency(call, call.query.consistency)
  const at = call.params.index
  checkKept(call.node, at)
  const end = call.node.readableIndex()
  const [stored] = at <= end ? await call.node.readLog(index(at), 1) : []
  if (stored === undefined) {
    throw new HivemindError(errorOf('HIVE_NOT_FOUND', `the log has no entry ${at}; its last applied one is ${end}`))
  }
  return { apiVersion: API_VERSION, kind: 'LogRow', item: rowOf(stored), meta: metaOf(call, consistency) }
}

/** All rows that are applied now, as NDJSON. */
function exportRows ({ node }: Call<'log-read'>, given: number | undefined): Streamed {
  const from = given ?? node.firstIndex()
  checkKept(node, from)
  const end = node.readableIndex()
  return new Streamed('application/x-ndjson', async function * (disconnected) {
    for (let next = from; next <= end && !disconnected.aborted;) {
      const rows = await node.readLog(index(next), Math.min(CHUNK_ROWS, end - next + 1), 'disk')
      if (rows.length === 0) throw new Error(`the log ends before entry ${next}, although ${end} was applied`)
      yield rows.map(row => `${JSON.stringify(rowOf(row))}\n`).join('')
      next += rows.length
    }
    // The client must be able to tell an incomplete export from a complete one.
    if (disconnected.aborted) throw new Error('the export was interrupted')
  })
}

/** Catch up with the log unless a stale read was requested. */
async function ensureConsistency (call: Call<RouteName>, wanted: Consistency = 'linearizable'): Promise<Consistency> {
  if (wanted === 'linearizable') await catchUp(call)
  return wanted
}

/** @throws {HivemindError} HIVE_LOG_COMPACTED */
export function checkKept (node: LocalNode, from: number): Index {
  const first = node.firstIndex()
  if (from >= first) return index(from)
  throw new HivemindError(
    errorOf('HIVE_LOG_COMPACTED', `entry ${from} was compacted on this node; its first entry is ${first}`, {
      hint: `Start from ${first}, or ask a node that keeps more history.`
    })
  )
}
