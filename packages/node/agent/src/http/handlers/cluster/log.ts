/** The handlers for the replicated log: append events, and read, follow and search its entries. */

import type { Consistency, LogPage, LogRow } from '@hivemind/api'
import { API_VERSION, errorOf, isActor, isObject } from '@hivemind/api/internal'
import { HivemindError, type Index, index } from '@hivemind/base'
import { resourcesNamed } from '@hivemind/control'
import { rowOf, rowWithOutcome, typeOf } from '../../../history/log-rows.ts'
import { readPosition } from '../../../history/position.ts'
import { READ_BYTES_MAX } from '../../../history/row-reader.ts'
import { lastOfBlockWith, type Matches, type Search } from '../../../history/search-index.ts'
import { mapInSlices } from '../../../os/slices.ts'
import type { LocalNode } from '../../../status/local-node.ts'
import { metaOf } from '../../../status/status.ts'
import { PRODUCER_META } from '../../auth/producers.ts'
import { appendEvents } from '../../call/appends/event-appends.ts'
import { type AnyCall, accepts, type Call, type HandlersOf, list } from '../../call/call.ts'
import { catchUp, waitForApplied } from '../../call/write-commands.ts'
import { CHUNK } from '../../streams/log-pages.ts'
import { LogStream, type StreamStart } from '../../streams/log-stream.ts'
import { Streamed } from '../../streams/streamed.ts'

const PAGE_ROWS = 100
/** The entries that one page with a filter covers. The page then says where to continue. */
const FILTERED_ROWS_MAX = 10_000
const FILTERED_BYTES_MAX = 4 * READ_BYTES_MAX

/** The time limit for one page of a search. Indexing a long log is slow, and pages let the client show progress. */
const PAGE_MS = 1_000
/** How many IDs of removed resources a page returns. They must fit into the query for the next page. */
const IDS_MAX = 30
const PREVIEW_MAX = 200

export const handlers: HandlersOf<'log'> = {
  async 'log-append'(call) {
    const items = await appendEvents(call)
    const meta = call.caller.permission === 'producer' ? PRODUCER_META : metaOf(call, 'linearizable')
    return { apiVersion: API_VERSION, kind: 'AppendResultList', items, meta }
  },

  async 'log-read'(call) {
    const isExport = accepts(call, 'application/x-ndjson')
    // An export shows what is on this node's disk, so by default it needs no quorum.
    const consistency = await ensureConsistency(call, call.query.consistency ?? (isExport ? 'stale' : 'linearizable'))
    if (isExport) return exportRows(call, call.query.from)
    const { node, query } = call
    const first = node.firstIndex()
    const end = node.readableIndex()
    const from = query.tail === undefined ? (query.from ?? first) : Math.max(first, end - query.tail + 1)
    checkKept(node, from)
    const limit = query.limit ?? query.tail ?? PAGE_ROWS
    const { type } = query
    const { rows, next } = await (type === undefined
      ? readRows(node, from, end, limit)
      : readType(node, from, end, limit, type))
    return { ...list(call, 'LogRowList', rows, consistency), page: { first, next, end } } satisfies LogPage
  },

  async 'log-follow'(call) {
    const { query } = call
    if (query.after !== undefined && query.from !== undefined)
      throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'after and from cannot be used together'))
    const last = lastEventId(call) ?? query.after
    const hasPositions = query.positions === 'true' || query.after !== undefined || typeof last === 'string'
    const form = { hasPositions, types: query.type?.split(',') ?? null }
    const stream = new LogStream(call, form, await startOf(call, last, hasPositions))
    return new Streamed('text/event-stream', (disconnected, connection) => stream.pieces(disconnected, connection))
  },

  async 'log-search'(call) {
    const { node, deadlineMs, query } = call
    const indexes = await indexesIn(call)
    const end = node.readableIndex()
    const { actor = '', object = '', event = '', from = 1, through = end, limit = 100 } = query
    const present = idsOf(node, object)
    const ids = new Set([...present, ...(query.ids?.split(',').filter(id => id !== '') ?? [])])
    const lateMs = performance.now() + Math.min(PAGE_MS, deadlineMs / 4)
    const isLate = (): boolean => performance.now() > lateMs
    const search = { actor, object, event, ids, from, through, end, limit, isLate }
    const { found, next } = await (indexes === null ? node.searchLog(search) : findAmong(node, indexes, search))
    const form: PageForm =
      query.preview === 'true'
        ? { isPreview: true, isFull: bytes => bytes >= READ_BYTES_MAX && isLate() }
        : { isPreview: false, isFull: bytes => bytes >= READ_BYTES_MAX }
    const { items, omitted } = await readMatches(node, found, form)
    const learned = [...ids].filter(id => !present.includes(id)).slice(-IDS_MAX)
    const page = { next: omitted ?? next, ids: learned.join(), first: node.firstIndex() }
    return { ...list(call, 'LogMatchList', items), page }
  },

  async 'log-show'(call) {
    const consistency = await ensureConsistency(call, call.query.consistency)
    const at = call.params.index
    checkKept(call.node, at)
    const end = call.node.readableIndex()
    const [stored] = at <= end ? await call.node.readLog(index(at), 1) : []
    if (stored === undefined) {
      throw new HivemindError(errorOf('HIVE_NOT_FOUND', `the log has no entry ${at}; the last applied entry is ${end}`))
    }
    const item = rowWithOutcome(stored, call.node.events)
    return { apiVersion: API_VERSION, kind: 'LogRow', item, meta: metaOf(call, consistency) }
  }
}

interface Rows {
  readonly rows: LogRow[]
  readonly next: number
}

async function readRows(node: LocalNode, from: number, end: number, limit: number): Promise<Rows> {
  const stored = from > end ? [] : await node.readLog(index(from), Math.min(limit, end - from + 1))
  return { rows: await mapInSlices(stored, row => rowWithOutcome(row, node.events)), next: from + stored.length }
}

/** Reads only the blocks that have the type, according to the search index. */
async function readType(node: LocalNode, from: number, end: number, limit: number, type: string): Promise<Rows> {
  const through = Math.min(end, from + FILTERED_ROWS_MAX - 1)
  const rows: LogRow[] = []
  const bytes = { read: 0, kept: 0 }
  const lateMs = performance.now() + PAGE_MS
  const isLate = (): boolean => performance.now() > lateMs
  const isFull = (): boolean => rows.length === limit || bytes.kept >= READ_BYTES_MAX
  let next = from
  while (next <= through && !isFull() && bytes.read < FILTERED_BYTES_MAX) {
    next = await node.skipToType(type, next, through, isLate)
    const count = Math.min(through, lastOfBlockWith(next)) - next + 1
    const read = count > 0 ? await node.readLog(index(next), count) : []
    if (read.length === 0) break
    for (const stored of read) {
      if (isFull()) break
      next = stored.index + 1
      bytes.read += stored.bytes
      if (typeOf(stored) !== type) continue
      rows.push(rowWithOutcome(stored, node.events))
      bytes.kept += stored.bytes
    }
  }
  return { rows, next }
}

/** @returns the latest first. They may come from the state, which can be ahead of the disk, so this waits for them */
async function indexesIn(call: Call<'log-search'>): Promise<readonly number[] | null> {
  const { indexes: text, object = '', event = '' } = call.query
  if (text === undefined) return null
  if (object !== '' || event !== '')
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'indexes cannot be used with object or event'))
  await waitForApplied(call, call.node.clusterStatus().appliedIndex)
  return [...new Set(text.split(',').map(Number))].sort((one, other) => other - one)
}

/** Search some entries by their actor. Neighbours are read together. */
async function findAmong(node: LocalNode, indexes: readonly number[], search: Search): Promise<Matches> {
  const { actor, from, through, end, limit, isLate } = search
  const wanted = indexes.filter(at => at >= Math.max(from, node.firstIndex()) && at <= Math.min(through, end))
  const found: Array<Matches['found'][number]> = []
  const actors = new Map<number, string | undefined>()
  for (const [nth, at] of wanted.entries()) {
    if (found.length === limit || (nth > 0 && isLate())) return { found, next: at }
    let next = at
    if (!actors.has(at)) while (wanted[nth + at - next + 1] === next - 1) next--
    while (!actors.has(at)) {
      const rows = await node.readLog(index(next), at - next + 1)
      if (rows.length === 0) throw new Error(`the log ends before entry ${next}, although ${end} was applied`)
      for (const row of rows) actors.set(row.index, row.envelope?.actor)
      next += rows.length
    }
    const own = actors.get(at)
    if (own !== undefined && isActor(own, actor)) found.push({ index: index(at), resource: null })
  }
  return { found, next: null }
}

interface PageForm {
  readonly isPreview: boolean
  /** @param bytes - the stored size of the entries that were read for it */
  readonly isFull: (bytes: number) => boolean
}

function withPreview(row: LogRow, json = JSON.stringify(row.payload ?? null)): LogRow & { preview: string } {
  const preview = json.length > PREVIEW_MAX ? `${json.slice(0, PREVIEW_MAX - 1).replace(/\p{Surrogate}$/u, '')}…` : json
  return { ...row, payload: null, preview }
}

/** @returns the rows of a search, and the index of the first match that does not fit into the page any more */
async function readMatches(
  node: LocalNode,
  found: Matches['found'],
  { isPreview, isFull }: PageForm
): Promise<{ items: Array<LogRow & { object?: string; member?: string }>; omitted: Index | null }> {
  const removed = new Map<unknown, string>(node.view().tombstones.map(({ id, name }) => [id, name]))
  const items = []
  let bytes = 0
  for (const { index, resource } of found) {
    if (isFull(bytes)) return { items, omitted: index }
    const named = resource?.name ? { object: resource.kind ? `${resource.kind}/${resource.name}` : resource.name } : {}
    const rows = await mapInSlices(await node.readLog(index, 1, { keepsPayloadText: isPreview }), stored => {
      const row = rowWithOutcome(stored, node.events)
      const member = removed.get(Object(row.payload).member)
      bytes += stored.bytes
      const shown = isPreview ? withPreview(row, stored.payloadJson) : row
      return { ...shown, ...named, ...(member !== undefined && { member }) }
    })
    items.push(...rows)
  }
  return { items, omitted: null }
}

/** All rows that are applied now, as NDJSON. They have no outcomes, so that the exports of all nodes are equal. */
function exportRows({ node }: Call<'log-read'>, given: number | undefined): Streamed {
  const from = given ?? node.firstIndex()
  checkKept(node, from)
  const end = node.readableIndex()
  return new Streamed('application/x-ndjson', async function* (disconnected) {
    for (let next = from; next <= end && !disconnected.aborted;) {
      const { bytes, count } = await exportPage(node, next, end)
      yield bytes
      next += count
    }
    // The client must be able to tell an incomplete export from a complete one.
    if (disconnected.aborted) throw new Error('the export was interrupted')
  })
}

/** Only the bytes outlive this call, so a stalled export does not hold the decoded rows as well. */
async function exportPage(node: LocalNode, from: number, end: number): Promise<{ bytes: Buffer; count: number }> {
  const rows = await node.readLog(index(from), Math.min(CHUNK.rows, end - from + 1), { ...CHUNK, fromDisk: true })
  if (rows.length === 0) throw new Error(`the log ends before entry ${from}, although ${end} was applied`)
  return { bytes: Buffer.from(rows.map(row => `${JSON.stringify(rowOf(row))}\n`).join('')), count: rows.length }
}

/** Catch up with the log unless a stale read was requested. */
async function ensureConsistency(call: AnyCall, wanted: Consistency = 'linearizable'): Promise<Consistency> {
  if (wanted === 'linearizable') await catchUp(call)
  return wanted
}

/** @throws {HivemindError} HIVE_LOG_COMPACTED */
function checkKept(node: LocalNode, from: number): Index {
  const first = node.firstIndex()
  if (from >= first) return index(from)
  throw new HivemindError(
    errorOf('HIVE_LOG_COMPACTED', `entry ${from} was compacted on this node; its first entry is ${first}`, {
      hint: `Start from ${first}, or use a node that keeps more history.`
    })
  )
}

/** The IDs of the nodes and resources with this name. A search needs them, because entries refer to objects by ID. */
function idsOf(node: LocalNode, object: string): readonly string[] {
  if (object === '') return []
  const { members, tombstones } = node.view()
  return [
    ...[...members, ...tombstones].filter(({ name }) => name === object),
    ...resourcesNamed(node.control(), object.slice(object.indexOf('/') + 1)).filter(resource =>
      isObject(resource, object)
    )
  ].map(({ id }) => id)
}

/** The last index or position that a reconnecting client received. It has priority over the query. */
function lastEventId({ request }: Call<'log-follow'>): number | string | undefined {
  const given = request.headers['last-event-id']?.toString()
  if (given === undefined || readPosition(given) !== null) return given
  if (/^[0-9]{1,15}$/.test(given)) return Number(given)
  const message = `header last-event-id is "${given.slice(0, 40)}"; expected an index or a position`
  throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message))
}

/** @throws {HivemindError} HIVE_LOG_HISTORY_LOST, HIVE_LOG_COMPACTED */
async function startOf(
  call: Call<'log-follow'>,
  last: number | string | undefined,
  hasPositions: boolean
): Promise<StreamStart> {
  const { node, query, deadlineMs } = call
  if (typeof last === 'string')
    return { next: checkKept(node, (await node.events.check(last, deadlineMs)) + 1), position: last }
  const next = checkKept(node, last === undefined ? (query.from ?? node.readableIndex() + 1) : last + 1)
  const before = index(next - 1)
  if (before > node.readableIndex()) await checkBeyondEnd(call, before, last !== undefined)
  if (!hasPositions || before > node.readableIndex()) return { next, isImplicit: (last ?? query.from) === undefined }
  return { next, position: await node.events.positionAt(before) }
}

/**
 * An index names no history, so its loss shows only while the log is shorter. Clients may resume with `from`. In a
 * cluster that was never restored or recovered, that may also name a future entry, and a reader needs no quorum.
 *
 * @param wasReceived - whether the client says that it has got this entry
 */
async function checkBeyondEnd({ node, deadlineMs }: AnyCall, entry: Index, wasReceived: boolean): Promise<void> {
  const wasRestored = node.view().lineage > 0
  if (!wasRestored && !wasReceived) return
  try {
    await node.events.positionAt(entry, deadlineMs)
  } catch (error) {
    if (wasRestored || !(error instanceof HivemindError) || error.code === 'HIVE_LOG_HISTORY_LOST') throw error
  }
}
