/**
 * Goal: the reader returns exactly the events that took effect, or says why it cannot.
 * Method: a voter and a member with real logs and databases, whose calls pass through JSON in one process.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, index, type NodeId, nodeId } from '@hivemind/base'
import { type Member, start } from '@hivemind/control'
import t from 'tap'
import type { Dispatcher } from '../../src/calls/dispatcher.ts'
import { EventReader } from '../../src/events/event-reader.ts'
import { OutcomeStore } from '../../src/history/outcome-store.ts'
import { callsOf, dispatcherOf } from '../fixtures/calls.ts'
import { append, eventEntries, newDb, newWal, type Test } from '../fixtures/disk.ts'

const VOTER = nodeId('12D3KooWa')
const MEMBER = nodeId('12D3KooWb')
const END = index(1_200)
const REFUSED = 6
const WANTED = Array.from({ length: END / 3 }, (_, nth) => 3 * nth + 3).filter(at => at !== REFUSED)
const QUERY = { after: index(0), types: ['third'], limit: 50, bytesMax: 1_000_000 }
const LOST = 'HIVE_LOG_HISTORY_LOST'
const COMPACTED = 'HIVE_LOG_COMPACTED'
const NOT_KNOWN = 'HIVE_API_NOT_KNOWN'

/** @param snapshot - the node has applied only the entries after it */
async function newNode(t: Test, self: NodeId, network = new Map<NodeId, Dispatcher>(), snapshot = 0, term = 1) {
  const disk = { wal: await newWal(t), db: await newDb(t) }
  await append(disk.wal, eventEntries(1, END, term))
  const outcomes = await OutcomeStore.open(disk, index(snapshot))
  for (let at = snapshot + 1; at <= END; at++) {
    const error = at === REFUSED ? errorOf('HIVE_API_FORBIDDEN', 'fenced') : null
    outcomes.record.add({ index: index(at), error, repeats: null })
  }
  const control = { ...start(), voters: [VOTER], members: new Map([VOTER, MEMBER].map(id => [id, { id } as Member])) }
  const state = { applied: END, hasQuorum: true }
  const reader = new EventReader({
    kernel: { self, control },
    wal: disk.wal,
    outcomes,
    log: console,
    applied: () => state.applied,
    calls: callsOf(self, to => network.get(to)),
    async catchUp() {
      if (!state.hasQuorum) throw new HivemindError(errorOf('HIVE_TIMEOUT', 'no quorum'))
      state.applied = END
    }
  })
  network.set(self, dispatcherOf({ self, control }, reader.handlers))
  return { ...disk, reader, outcomes, control, state, network }
}

async function readAll(reader: EventReader, start = index(0)): Promise<number[]> {
  const found: number[] = []
  for (let after = start; after < END;) {
    const { events, scanned } = await reader.read({ ...QUERY, after })
    found.push(...events.map(event => event.index))
    after = await reader.check(scanned.position)
  }
  return found
}

t.test('batches have the wanted events that took effect, within their limits', async t => {
  const { reader, state } = await newNode(t, VOTER)
  t.strictSame(await readAll(reader), WANTED)
  t.equal((await reader.read(QUERY)).events.length, 50)
  const position = await reader.positionAt(index(3))
  const { events, scanned } = await reader.read({ ...QUERY, bytesMax: 1 })
  t.strictSame(events, [{ position, index: 3, type: 'third', payload: 1, at: 1, actor: 'test' }])
  t.equal(scanned.index, 8)
  state.applied = index(10)
  t.equal((await reader.read(QUERY)).scanned.index, 10, 'entries that are not applied stay hidden')
})

t.test('a position is lost if its entry differs, or a quorum confirms that there is none', async t => {
  const { reader, state } = await newNode(t, VOTER)
  const other = await newNode(t, VOTER, undefined, 0, 2)
  await t.rejects(reader.check(await other.reader.positionAt(index(9))), { code: LOST })
  await t.rejects(reader.check('1201-0123456789ab'), { code: LOST })
  const last = await reader.positionAt(END)
  Object.assign(state, { applied: 5, hasQuorum: false })
  await t.rejects(reader.check(last), { code: 'HIVE_TIMEOUT' })
  state.hasQuorum = true
  t.equal(await reader.check(last), END)
})

t.test('a member reads compacted entries from a voter of its history', async t => {
  const voter = await newNode(t, VOTER)
  const { reader, wal, control } = await newNode(t, MEMBER, voter.network)
  const first = await wal.dropBefore(index(1_000))
  t.strictSame(await readAll(reader), WANTED)
  t.equal((await reader.oldest()).index, 0)
  control.lineage = 1
  await t.rejects(reader.read(QUERY), { code: NOT_KNOWN })
  control.lineage = 0
  await voter.wal.dropBefore(index(1_000))
  await t.rejects(reader.read(QUERY), { code: COMPACTED })
  t.equal(await reader.check((await reader.oldest()).position), first - 1)
  voter.control.members.delete(MEMBER)
  await t.rejects(reader.oldest(), { code: NOT_KNOWN }, 'a removed node gets no answer')
})

t.test('a wanted event of unknown outcome is a reported gap', async t => {
  const { reader } = await newNode(t, VOTER, undefined, 100)
  await t.rejects(readAll(reader, (await reader.first()).index), { code: COMPACTED, message: /entry 3 took effect/ })
  t.strictSame(
    await readAll(reader, (await reader.oldest()).index),
    WANTED.filter(at => at > 100)
  )
  t.equal((await reader.read({ ...QUERY, types: ['new'] })).scanned.index, END, 'other types pass the gap')
})

t.test('a node keeps the record that a voter has passed on, but only for that history', async t => {
  const voter = await newNode(t, VOTER)
  const member = await newNode(t, MEMBER, voter.network, 100)
  member.reader.gaps.start()
  await member.reader.waitForOutcome(REFUSED)
  voter.network.clear()
  t.strictSame(await readAll(member.reader), WANTED)
  const { record } = await OutcomeStore.open(member, index(200))
  t.strictSame(
    [5, REFUSED, 101].map(at => record.outcomeOf(at)),
    [null, 'refused', 'unknown']
  )
  const { wal } = await newNode(t, VOTER, undefined, 0, 2)
  t.equal((await OutcomeStore.open({ db: member.db, wal }, index(100))).record.outcomeOf(5), 'unknown')
})
