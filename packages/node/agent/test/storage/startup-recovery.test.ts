/**
 * After data loss the node is repaired, fetches its data again, or does not start. Each test damages a real directory
 * and opens it again.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { index, nodeId, term } from '@hivemind/base'
import { encodeState } from '@hivemind/wire'
import t from 'tap'
import { DataDirectory } from '../../src/storage/data-directory.ts'
import { openStorage, type Storage, writeCommitted } from '../../src/storage/startup-recovery.ts'
import { append, eventEntries, newDirectory, type Test } from '../fixtures/disk.ts'
import { stateAt } from '../fixtures/log-transfer.ts'

const END = 50

async function closed({ wal, db }: Storage): Promise<void> {
  await wal.close()
  await db.close()
}

/** The directory of a member with some log entries. */
async function used(t: Test, end = END): Promise<DataDirectory> {
  const directory = new DataDirectory(newDirectory(t))
  const opened = await openStorage(directory)
  await opened.wal.append({
    hard: { term: term(1), votedFor: nodeId('x') },
    truncateFrom: null,
    entries: [],
    commit: index(0)
  })
  await append(opened.wal, eventEntries(1, end))
  directory.becomeMember('c1', opened.identity.id)
  await closed(opened)
  return directory
}

async function reopened(t: Test, directory: DataDirectory): Promise<Storage> {
  const opened = await openStorage(directory)
  t.teardown(() => closed(opened))
  return opened
}

/** Damage the payload of one event. */
function rot(directory: DataDirectory): void {
  const wal = directory.file('wal')
  const path = join(wal, readdirSync(wal).find(one => /\d/.test(one)) ?? '')
  const bytes = readFileSync(path)
  let at = 0
  for (let nth = 0; nth < 5; nth++) at = bytes.indexOf('third', at + 1)
  bytes[at] = 0x58
  writeFileSync(path, bytes)
}

t.test('a new directory is empty and undamaged', async t => {
  const opened = await reopened(t, new DataDirectory(newDirectory(t)))
  t.match(opened, { entries: { length: 0 }, snapshot: null, commit: 0, repair: null, notes: { length: 0 } })
})

t.test('entries and the commit index are restored after a clean stop', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  t.equal(before.entries.length, END)
  t.equal(before.commit, 0, 'the log knew of no commit')
  await writeCommitted(before, index(40))
  await closed(before)
  t.equal((await reopened(t, directory)).commit, 40)
})

t.test('a commit index of different entries is ignored', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await writeCommitted(before, index(40))
  await before.wal.append({
    hard: null,
    truncateFrom: index(30),
    entries: eventEntries(30, END, 2),
    commit: index(0)
  })
  await closed(before)
  t.equal((await reopened(t, directory)).commit, 0)
})

t.test('a directory can be used by one agent only', async t => {
  const directory = await used(t)
  await reopened(t, directory)
  await t.rejects(openStorage(directory), { code: 'HIVE_AGENT_RUNNING', details: { exit: 6 } })
})

t.test('a member without its log does not start', async t => {
  const directory = await used(t)
  rmSync(directory.file('wal'), { recursive: true })
  await t.rejects(openStorage(directory), { code: 'HIVE_AGENT_AMNESIA', details: { exit: 79 } })
  await t.rejects(openStorage(directory), { code: 'HIVE_AGENT_AMNESIA' }, 'nor at the second try')
})

t.test('a snapshot ahead of the log is ignored', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await before.db.saveSnapshot({ index: index(10_000), term: term(1), bytes: encodeState(stateAt(10_000)) })
  await closed(before)
  const opened = await reopened(t, directory)
  t.match(opened, { snapshot: null, repair: null, notes: [/ahead of the log/] })
  t.equal(opened.entries.length, END)
})

t.test('a snapshot that contradicts the log is ignored', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await before.db.saveSnapshot({ index: index(40), term: term(2), bytes: encodeState(stateAt(10_000)) })
  await closed(before)
  const opened = await reopened(t, directory)
  t.match(opened, { snapshot: null, repair: null, notes: [/entry 40 has term 1 in the log and term 2 in/] })
  t.equal(opened.entries.length, END)
})

t.test('an invalid snapshot is ignored', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await before.db.saveSnapshot({ index: index(10), term: term(1), bytes: new Uint8Array([1, 2, 3]) })
  await closed(before)
  const opened = await reopened(t, directory)
  t.match(opened, { snapshot: null, notes: [/cannot be read/] })
  t.equal(opened.entries.length, END)
})

t.test('a log that starts after the snapshot is fetched again, with a repair mark', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await before.wal.startAt({ index: index(100), term: term(1), chain: new Uint8Array(32) })
  await append(before.wal, eventEntries(101, 120))
  await closed(before)
  const mark = { index: 120, term: 1 }
  const opened = await openStorage(directory)
  t.match(opened, { entries: { length: 0 }, repair: mark, notes: [/state is lost/, /votes only for nodes that have/] })
  t.equal(opened.wal.last().index, 0)
  await closed(opened)
  t.ok(existsSync(directory.file('repair.json')))
  t.match((await reopened(t, directory)).repair, mark, 'the mark outlives the next start')
})

t.test('the repair mark covers damaged entries of a log that is fetched again', async t => {
  const directory = await used(t)
  const before = await openStorage(directory)
  await before.wal.startAt({ index: index(100), term: term(1), chain: new Uint8Array(32) })
  await append(before.wal, eventEntries(101, 120))
  await closed(before)
  rot(directory)
  t.match((await reopened(t, directory)).repair, { index: 120, term: 1 })
})

t.test('damaged entries are reported, and the node gets a repair mark', async t => {
  const directory = await used(t)
  rot(directory)
  const after = await reopened(t, directory)
  t.match(after.repair, { index: END, term: 1 })
  t.ok(after.entries.length < END)
  t.match(after.notes.join('\n'), /damaged/)
})
