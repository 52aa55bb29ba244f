/** The handlers for the replicated log: append events, and read, follow and search its entries. */
import {
  API_TIMES, API_VERSION, type AppendResult, type Consistency, checkEvent, errorOf, isObject, type LogPage, type LogRow
} from '@hivemind/api'
import { HivemindError, type Index, index } from '@hivemind/base'
import type { ProposeResult } from '@hivemind/kernel'
import { rowOf } from '../../../history/log-rows.ts'
import type { LocalNode } from '../../../status/local-node.ts'
import { problemOf } from '../../../status/problem-details.ts'
import { metaOf } from '../../../status/status.ts'
import { type AnyCall, accepts, type Call, type HandlersOf, list, type Service } from '../../call/call.ts'
import { catchUp, draft, propose } from '../../call/write-commands.ts'
import { CHUNK_ROWS } from '../../streams/log-pages.ts'
import { AutoResetEvent, eventText, HEARTBEAT, Streamed } from '../../streams/streamed.ts'

const PAGE_ROWS = 100
/** Reads for one page when a filter drops most rows. The page then says where to continue. */
const READS_MAX = 4
const FILTER_READ_ROWS = 2_500

/** The time limit for one page of a search. Indexing a long log is slow, and pages let the client show progress. */
const PAGE_MS = 1_000
/** How many IDs of removed resources a page returns. They must fit into the query for the next page. */
const IDS_MAX = 30

export const handlers: HandlersOf<'log'> = {
  async 'log-append' (call) {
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
  },

  async 'log-read' (call) {
    const isExport = accepts(call, 'application/x-ndjson')
    // An export shows what is on this node's disk, so by default it needs no quorum.
    const consistency = await ensureConsistency(call, call.query.consistency ?? (isExport ? 'stale' : 'linearizable'))
    if (isExport) return exportRows(call, call.query.from)
    const { node, query } = call
    const [first, end] = [node.firstIndex(), node.readableIndex()]
    const from = query.tail === undefined ? query.from ?? first : Math.max(first, end - query.tail + 1)
    checkKept(node, from)
    const limit = query.limit ?? query.tail ?? PAGE_ROWS
    const { rows, next } = await readRows(node, from, end, limit, query.type)
    return { ...list(call, 'LogRowList', rows, consistency), page: { first, next, end } } satisfies LogPage
  },

  'log-follow' (call) {
    const { node } = call
    const from = lastEventId(call) ?? call.query.from ?? node.readableIndex() + 1
    checkKept(node, from)
    return new Streamed('text/event-stream', disconnected => entryEvents(call, from, disconnected))
  },

  async 'log-search' (call) {
    const { node, deadlineMs, query } = call
    const end = node.readableIndex()
    const { actor = '', object = '', from = 1, through = end, limit = 100 } = query
    const present = idsOf(node, object)
    const ids = new Set([...present, ...query.ids?.split(',').filter(id => id !== '') ?? []])
    const lateMs = performance.now() + Math.min(PAGE_MS, deadlineMs / 4)
    const isLate = (): boolean => performance.now() > lateMs
    const { found, next } = await node.searchLog({ actor, object, ids, from, through, end, limit, isLate })
    const items = []
    const removed = new Map<unknown, string>(node.view().tombstones.map(({ id, name }) => [id, name]))
    for (const { index, resource } of found) {
      const named = resource?.name
        ? { object: resource.kind ? `${resource.kind}/${resource.name}` : resource.name }
        : {}
      for (const row of (await node.readLog(index, 1)).map(one => rowOf(one))) {
        const member = removed.get(Object(row.payload).member)
        items.push({ ...row, ...named, ...member !== undefined && { member } })
      }
    }
    const learned = [...ids].filter(id => !present.includes(id)).slice(-IDS_MAX)
    return { ...list(call, 'LogMatchList', items), page: { next, ids: learned.join() } }
  },

  async 'log-show' (call) {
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
}

function resultOf (result: ProposeResult, requestId: string): AppendResult {
  if (result.type === 'refused') return { type: 'refused', problem: problemOf(result.error, requestId) }
  const { index, term, epoch, txid } = result
  return { type: 'appended', index, term, epoch, txid }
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
async function ensureConsistency (call: AnyCall, wanted: Consistency = 'linearizable'): Promise<Consistency> {
  if (wanted === 'linearizable') await catchUp(call)
  return wanted
}

/** @throws {HivemindError} HIVE_LOG_COMPACTED */
function checkKept (node: LocalNode, from: number): Index {
  const first = node.firstIndex()
  if (from >= first) return index(from)
  throw new HivemindError(
    errorOf('HIVE_LOG_COMPACTED', `entry ${from} was compacted on this node; its first entry is ${first}`, {
      hint: `Start from ${first}, or ask a node that keeps more history.`
    })
  )
}

/** The IDs of the nodes and resources with this name. A search needs them, because entries refer to objects by ID. */
function idsOf (node: LocalNode, object: string): readonly string[] {
  if (object === '') return []
  const { members, tombstones } = node.view()
  return [
    ...[...members, ...tombstones].filter(({ name }) => name === object),
    ...[...node.control().resources.values()].filter(resource => isObject(resource, object))
  ].map(({ id }) => id)
}

/** The last id that a reconnecting client received. It has priority over `from`. */
function lastEventId ({ request }: Call<'log-follow'>): number | null {
  const given = request.headers['last-event-id']
  if (given === undefined) return null
  if (typeof given === 'string' && /^[0-9]{1,15}$/.test(given)) return Number(given) + 1
  throw new HivemindError(
    errorOf('HIVE_API_BAD_REQUEST', `header last-event-id is "${String(given).slice(0, 40)}"; expected an index`)
  )
}

async function * entryEvents (
  { node, logPages }: Service, from: number, disconnected: AbortSignal
): AsyncGenerator<string | Uint8Array, void, void> {
  const newEntries = new AutoResetEvent()
  const unsubscribe = node.onApplied(newEntries.set)
  disconnected.addEventListener('abort', newEntries.set)
  try {
    yield eventText('start', { next: from })
    let next = from
    while (!disconnected.aborted) {
      const end = node.readableIndex()
      while (next <= end && !disconnected.aborted) {
        const page = await logPages.from(next, end)
        if (page.next === next) break
        yield page.bytes
        next = page.next
      }
      if (!await newEntries.wait(API_TIMES.heartbeatMs)) yield HEARTBEAT
    }
  } finally {
    unsubscribe()
    disconnected.removeEventListener('abort', newEntries.set)
  }
}
