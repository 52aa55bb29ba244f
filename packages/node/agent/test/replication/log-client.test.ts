/**
 * The log client ends with exactly the log of its source, whatever it has already and whatever fails, and rejects
 * invalid data. Both sides use real logs and databases.
 */
import { index, LIMITS, term } from '@hivemind/base'
import type { PullFrame } from '@hivemind/kernel'
import type { BulkWriter } from '@hivemind/net'
import type { Wal } from '@hivemind/wal'
import { encodePullFrame, encodeState } from '@hivemind/wire'
import t from 'tap'
import { append, eventEntries } from '../fixtures/disk.ts'
import { NO_CHAIN, newSource, newTaker, saveState, stateAt } from '../fixtures/log-transfer.ts'

const NONE = index(0)
const state = stateAt(10_000)

async function chainOf(wal: Wal, at: number): Promise<string> {
  const [entry] = await wal.read(index(at), index(at), 1)
  return Buffer.from(entry?.chain ?? []).toString('hex')
}

const sending =
  (...frames: PullFrame[]) =>
  async (stream: BulkWriter): Promise<void> => {
    for (const frame of frames) await stream.write(encodePullFrame(frame))
  }

const start = (over: Partial<PullFrame & { type: 'start' }> = {}): PullFrame => ({
  type: 'start',
  baseIndex: NONE,
  baseTerm: term(0),
  baseChain: NO_CHAIN,
  state: null,
  ...over
})

t.test('entries arrive once, in order, with the same hash chain', async t => {
  const source = await newSource(t, 1_500)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 1_500))
  t.match(await taker.take(source, NONE, index(1_500)), { error: null })
  t.equal(taker.wal.last().index, 1_500)
  t.equal(await chainOf(taker.wal, 1_500), await chainOf(source.wal, 1_500))
  const seen = taker.inputs.flatMap(input => (input.type === 'pulled' ? input.entries.map(entry => entry.index) : []))
  t.same(
    seen,
    Array.from({ length: 1_500 }, (_, at) => at + 1)
  )
})

t.test('a snapshot and the log before it are on the disk before the kernel gets it', async t => {
  const source = await newSource(t, 10_050)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 10_050))
  await saveState(source.db, state)
  t.match(await taker.take(source, NONE, index(10_050)), { error: null })
  const installed = taker.inputs.findIndex(input => input.type === 'state-installed')
  t.match(taker.inputs[installed], { index: 10_000 })
  t.same(
    taker.inputs.slice(0, installed).filter(input => input.type === 'pulled'),
    [],
    'history is not applied'
  )
  t.equal((await taker.db.loadSnapshot())?.index, 10_000)
  t.equal(taker.wal.first(), 1)
  t.equal(await chainOf(taker.wal, 10_050), await chainOf(source.wal, 10_050))
})

t.test('the kernel hears how much of the log before a snapshot has arrived', async t => {
  const source = await newSource(t, 10_000)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 10_000))
  await saveState(source.db, state)
  await taker.take(source, NONE, index(10_000))
  const heard = taker.inputs.flatMap(input => (input.type === 'pull-heard' ? input.received : []))
  t.ok(new Set(heard.map(one => one.index)).size >= 10)
  t.strictSame(heard.at(-1), { statePercent: 100, index: 10_000 })
})

t.test('the log starts where the log of the source starts', async t => {
  const source = await newSource(t, 10_050)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 10_050))
  await saveState(source.db, state)
  const first = await source.wal.dropBefore(index(8_000))
  t.ok(first > 1)
  await append(taker.wal, eventEntries(1, 5))
  t.match(await taker.take(source, index(5), index(10_050)), { error: null })
  t.equal(taker.wal.first(), first + 1)
  t.equal(await chainOf(taker.wal, 10_050), await chainOf(source.wal, 10_050))
})

t.test('another source closes the gap that an interrupted transfer left', async t => {
  const short = await newSource(t, 10_050)
  const whole = await newSource(t, 10_050)
  const taker = await newTaker(t)
  for (const { wal, db } of [short, whole]) {
    await append(wal, eventEntries(1, 10_050))
    await saveState(db, state)
  }
  await short.wal.dropBefore(index(8_000))
  await append(taker.wal, eventEntries(1, 5))
  const [at] = await short.wal.read(short.wal.first(), short.wal.first(), 1)
  const broken = sending(
    start({
      baseIndex: index(at?.index ?? 0),
      baseTerm: term(1),
      baseChain: at?.chain ?? NO_CHAIN,
      state: { index: index(10_000), term: term(1), bytes: 10, sha256: NO_CHAIN }
    })
  )
  await taker.take(broken, index(5), index(10_050))
  t.ok(taker.wal.first() > 6, 'there is a hole')
  t.match(await taker.take(whole, index(5), index(10_050)), { error: null })
  t.equal(taker.wal.first(), 1, 'all of the history is here again')
  t.equal(await chainOf(taker.wal, 10_050), await chainOf(whole.wal, 10_050))
})

t.test('existing entries are kept, and conflicting ones are replaced', async t => {
  for (const inTerm of [1, 2]) {
    const source = await newSource(t, 10_000)
    const taker = await newTaker(t)
    await append(source.wal, eventEntries(1, 10_000, inTerm))
    await saveState(source.db, { ...state, appliedTerm: term(inTerm) })
    await append(taker.wal, eventEntries(1, 900, 1))
    let truncated = 0
    const { append: write } = taker.wal
    taker.wal.append = batch => {
      if (batch.truncateFrom !== null) truncated++
      return write.call(taker.wal, batch)
    }
    t.match(await taker.take(source, NONE, index(10_000)), { error: null })
    t.equal(truncated, inTerm - 1, `${truncated} truncations`)
    t.equal(await chainOf(taker.wal, 10_000), await chainOf(source.wal, 10_000))
  }
})

t.test('invalid frames are rejected, and nothing is written', async t => {
  const entries = eventEntries(1, 3)
  const whole = encodeState(state)
  const invalid: ReadonlyArray<readonly [string, PullFrame[]]> = [
    ['a wrong chain', [start(), { type: 'entries', entries, chain: NO_CHAIN }]],
    ['a gap', [start(), { type: 'entries', entries: entries.slice(1), chain: NO_CHAIN }]],
    ['entries before a start', [{ type: 'entries', entries, chain: NO_CHAIN }]],
    ['two starts', [start(), start()]],
    ['a later start without a snapshot', [start({ baseIndex: index(9) })]],
    ['a chunk without a snapshot', [start(), { type: 'state-chunk', bytes: new Uint8Array(9) }]],
    [
      'a snapshot that is too large',
      [start({ state: { index: index(5), term: term(1), bytes: LIMITS.stateBytesMax + 1, sha256: NO_CHAIN } })]
    ],
    [
      'more bytes than announced',
      [
        start({ state: { index: index(5), term: term(1), bytes: 3, sha256: NO_CHAIN } }),
        { type: 'state-chunk', bytes: new Uint8Array(4) }
      ]
    ],
    [
      'a snapshot with a wrong digest',
      [
        start({ state: { index: index(5), term: term(1), bytes: 3, sha256: NO_CHAIN } }),
        { type: 'state-chunk', bytes: new Uint8Array(3) }
      ]
    ],
    [
      'a valid snapshot with the digest of another one',
      [
        start({ state: { index: index(10_000), term: term(1), bytes: whole.length, sha256: NO_CHAIN } }),
        { type: 'state-chunk', bytes: whole }
      ]
    ],
    [
      'entries in the middle of a snapshot',
      [
        start({ state: { index: index(5), term: term(1), bytes: 3, sha256: NO_CHAIN } }),
        { type: 'entries', entries: [], chain: NO_CHAIN }
      ]
    ]
  ]
  for (const [what, frames] of invalid) {
    const taker = await newTaker(t)
    const ended = await taker.take(sending(...frames), NONE, NONE)
    t.match(ended, { error: { code: /^HIVE_(PULL_ORDER|WIRE_)/ } }, what)
    t.same(taker.inputs, [ended], `${what}: the node hears of nothing else`)
    t.equal(taker.wal.last().index, 0, `${what}: nothing is written`)
  }
})

t.test('a source with a different log is an error', async t => {
  const source = await newSource(t, 20)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 20, 2))
  await append(taker.wal, eventEntries(1, 5, 1))
  t.match(await taker.take(source, index(5), index(20)), { error: { code: 'HIVE_PULL_DIVERGED' } })
  t.equal(taker.wal.last().index, 5)
})

t.test('a cancelled transfer writes nothing and reports nothing', async t => {
  const source = await newSource(t, 100)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 100))
  void taker.take(source, NONE, NONE)
  taker.pulling?.stop()
  await taker.pulling?.ended
  t.same(
    taker.inputs.filter(({ type }) => type === 'pull-ended'),
    []
  )
  t.equal(taker.wal.last().index, 0)
})

t.test('a transfer that is cancelled while it reads the log overwrites nothing', async t => {
  const source = await newSource(t, 10_000)
  const taker = await newTaker(t)
  await append(source.wal, eventEntries(1, 10_000, 2))
  await saveState(source.db, { ...state, appliedTerm: term(2) })
  await append(taker.wal, eventEntries(1, 5, 1))
  const { read } = taker.wal
  taker.wal.read = (...span) => {
    taker.pulling?.stop()
    return read.apply(taker.wal, span)
  }
  void taker.take(source, NONE, index(10_000))
  await taker.pulling?.ended
  t.match(taker.wal.last(), { index: 5, term: 1 })
})
