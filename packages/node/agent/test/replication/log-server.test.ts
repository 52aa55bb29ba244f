/** The log server sends only applied entries, in order, as fast as the client reads. Uses a real log and database. */
import { clusterId, epoch, index, TIMES, wallMs } from '@hivemind/base'
import type { ClusterStatus, PullFrame, PullMessage } from '@hivemind/kernel'
import { decodePullFrame } from '@hivemind/wire'
import t from 'tap'
import { EntryFrames, type LogServerOptions, serveLog, untilHeartbeatMs } from '../../src/replication/log-server.ts'
import { append, eventEntries } from '../fixtures/disk.ts'
import { CLUSTER, NO_CHAIN, newSource, type Source, saveState, stateAt, streamed } from '../fixtures/log-transfer.ts'

const asks = (over: Partial<PullMessage> = {}): PullMessage => ({
  stamp: { cluster: CLUSTER, lineage: 0, epoch: epoch(1) },
  after: index(0),
  chain: NO_CHAIN,
  wantState: true,
  through: index(0),
  ...over
})

/** Decoded frames of one transfer, which the reader ends. */
async function* frames(
  { wal, db, waiters }: Source,
  message: PullMessage,
  gone = new AbortController(),
  history: ReturnType<LogServerOptions['history']> = { lineage: 0, epochs: [] }
): AsyncGenerator<PullFrame, void, void> {
  const cluster = { id: CLUSTER, name: 'lab' }
  const bearing = () => ({ cluster, leader: null, epoch: epoch(1), degraded: true }) as ClusterStatus
  const stream = streamed(gone.signal, stream =>
    serveLog(
      {
        wal,
        db,
        clusterStatus: bearing,
        frames: new EntryFrames(wal),
        applied: () => waiters.value,
        history: () => history,
        reserveSnapshot: () => () => {},
        waitForEntries: async (after, ms, signal) => {
          await waiters.waitFor(index(after + 1), ms, signal)
        }
      },
      message,
      stream
    )
  )
  for await (const bytes of stream) yield decodePullFrame(bytes)
}

async function all(source: Source, message: PullMessage): Promise<PullFrame[]> {
  const got: PullFrame[] = []
  for await (const frame of frames(source, message)) got.push(frame)
  return got
}

t.test('a transfer through an index ends there', async t => {
  const source = await newSource(t, 50)
  await append(source.wal, eventEntries(1, 50))
  const got = await all(source, asks({ through: index(20) }))
  t.same(
    got.map(({ type }) => type),
    ['start', 'entries', 'beat']
  )
  t.match(got[1], { entries: { length: 20 } })
  t.match(got[2], { commit: 50, leader: null, degraded: true })
})

t.test('entries are sent when they are applied, not before', async t => {
  const source = await newSource(t, 3)
  await append(source.wal, eventEntries(1, 6))
  const reader = frames(source, asks())
  t.match((await reader.next()).value, { type: 'start' })
  t.match((await reader.next()).value, { type: 'entries', entries: { length: 3 } })
  t.match((await reader.next()).value, { type: 'beat', commit: 3 })
  source.waiters.advance(index(6))
  t.match((await reader.next()).value, { type: 'entries', entries: { length: 3, 0: { index: 4 } } })
  await reader.return()
})

t.test('heartbeats arrive well before the client reports a degraded cluster', async t => {
  const pauses = Array.from({ length: 10_000 }, (_, at) => untilHeartbeatMs(at / 10))
  const tickMs = 20
  t.ok(Math.max(...pauses) < TIMES.degradedTicks * tickMs * 0.6, `the longest pause is ${Math.max(...pauses)} ms`)
  t.ok(Math.min(...pauses) >= 50, 'no beat comes twice')
})

t.test('a slow client gets everything, including later entries', async t => {
  const source = await newSource(t, 10)
  await append(source.wal, eventEntries(1, 10))
  const reader = frames(source, asks({ through: index(5_000) }))
  t.match((await reader.next()).value, { type: 'start' })
  for (let at = 11; at <= 5_000; at += 499) {
    await append(source.wal, eventEntries(at, Math.min(at + 498, 5_000)))
    source.waiters.advance(source.wal.last().index)
  }
  const seen: number[] = []
  for await (const frame of reader) if (frame.type === 'entries') seen.push(...frame.entries.map(entry => entry.index))
  t.same(
    seen,
    Array.from({ length: 5_000 }, (_, at) => at + 1)
  )
})

t.test('deleting entries that a slow client needs ends its transfer, and the next one starts later', async t => {
  const source = await newSource(t, 10_000)
  await append(source.wal, eventEntries(1, 10_000))
  const reader = frames(source, asks())
  t.match((await reader.next()).value, { type: 'start', state: null })
  t.match((await reader.next()).value, { type: 'entries' })
  await source.wal.dropBefore(index(9_900))
  await t.rejects(
    (async () => {
      for await (const frame of reader) if (frame.type === 'beat') return
    })(),
    {
      code: 'HIVE_WAL_COMPACTED'
    }
  )
  await saveState(source.db, stateAt(10_000))
  const [begin] = await all(source, asks({ through: index(10_000) }))
  t.match(begin, { type: 'start', baseIndex: source.wal.first(), state: { index: 10_000 } })
})

t.test('a client that is almost up to date gets no snapshot', async t => {
  const source = await newSource(t, 10_000)
  await append(source.wal, eventEntries(1, 10_000))
  await saveState(source.db, stateAt(10_000))
  const [entry] = await source.wal.read(index(9_500), index(9_500), 1)
  const near = asks({ after: index(9_500), chain: entry?.chain ?? NO_CHAIN, through: index(10_000) })
  t.match((await all(source, near))[0], { type: 'start', baseIndex: 9_500, state: null })
  t.match((await all(source, asks({ through: index(10_000) })))[0], { state: { index: 10_000 } })
  t.match((await all(source, asks({ through: index(10_000), wantState: false })))[0], { state: null })
})

t.test('an invalid request gets an error and nothing else', async t => {
  const source = await newSource(t, 5)
  await append(source.wal, eventEntries(1, 9))
  const stamp = { cluster: clusterId('c2'), lineage: 0, epoch: epoch(1) }
  t.match(await all(source, asks({ stamp })), [{ type: 'refused', code: 'HIVE_JOIN_WRONG_CLUSTER' }])
  t.match(await all(source, asks({ after: index(6) })), [{ type: 'refused', code: 'HIVE_PULL_ORDER' }])
  t.match(await all(source, asks({ after: index(3) })), [{ type: 'refused', code: 'HIVE_PULL_DIVERGED' }])
})

t.test('a peer whose log goes on beyond a recovery is told that it differs, however long it is', async t => {
  const source = await newSource(t, 10)
  const began = (number: number, at: number) => ({
    epoch: epoch(number),
    index: index(at),
    at: wallMs(1),
    reason: '',
    actor: ''
  })
  const answer = async (after: number, lineage: number): Promise<string | undefined> => {
    const message = asks({ after: index(after), stamp: { cluster: CLUSTER, lineage, epoch: epoch(1) } })
    for await (const frame of frames(source, message, undefined, { lineage: 7, epochs: [began(1, 1), began(2, 8)] }))
      return frame.type === 'refused' ? frame.code : frame.type
    return undefined
  }
  t.equal(await answer(500, 0), 'HIVE_PULL_DIVERGED')
  t.equal(await answer(0, 0), 'start', 'a log that ends before the recovery continues')
  t.equal(await answer(0, 9), 'HIVE_PULL_ORDER', 'a peer of a later recovery gets nothing of the old log')
})
