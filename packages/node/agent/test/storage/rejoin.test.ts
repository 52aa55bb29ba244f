/** Before a node rejoins, it archives its state and saves its peers, also after an interruption. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeId } from '@hivemind/base'
import t, { type Test } from 'tap'
import { DataDirectory } from '../../src/storage/data-directory.ts'
import { archiveState, finishArchiving, readRejoin } from '../../src/storage/rejoin.ts'

const PEERS = ['10.0.0.1:7400', '10.0.0.2:7400']
const NOW = new Date('2026-11-21T10:11:12.345Z')
const ARCHIVE = 'archive/20261121T101112345Z'

/** The directory of a member. */
function member(t: Test): DataDirectory {
  const path = mkdtempSync(join(tmpdir(), 'hm-'))
  t.teardown(() => rmSync(path, { recursive: true }))
  for (const name of ['wal', 'db']) mkdirSync(join(path, name))
  writeFileSync(join(path, 'wal', 'log'), 'what it knew')
  for (const name of ['member.json', 'peers.json', 'identity.key', 'boots', 'agent.json'])
    writeFileSync(join(path, name), name)
  return new DataDirectory(path)
}

function isPutAside(t: Test, directory: DataDirectory): void {
  t.same(readdirSync(directory.path).sort(), ['agent.json', 'archive', 'boots', 'identity.key', 'rejoin.json'])
  t.same(readdirSync(directory.file(ARCHIVE)).sort(), ['db', 'member.json', 'peers.json', 'wal'])
  t.equal(readFileSync(join(directory.file(ARCHIVE), 'wal', 'log'), 'utf8'), 'what it knew')
  t.same(readRejoin(directory), { peers: PEERS, avoid: [], archive: ARCHIVE, moved: true })
}

t.test('the state moves to the archive, and the identity stays', async t => {
  const directory = member(t)
  t.equal(readRejoin(directory), null)
  t.same(archiveState(directory, PEERS, [], NOW), { peers: PEERS, avoid: [], archive: ARCHIVE, moved: true })
  isPutAside(t, directory)
  t.notOk(directory.wasMember(), 'an empty log is none that was lost')
})

t.test('an interrupted archive is completed, without later files', async t => {
  const directory = member(t)
  directory.writeFile('rejoin.json', JSON.stringify({ peers: PEERS, archive: ARCHIVE, moved: false }))
  mkdirSync(directory.file(ARCHIVE), { recursive: true })
  renameSync(directory.file('wal'), join(directory.file(ARCHIVE), 'wal'))
  t.equal(finishArchiving(directory)?.moved, true)
  isPutAside(t, directory)
  mkdirSync(directory.file('wal'))
  t.equal(finishArchiving(directory)?.moved, true)
  t.ok(existsSync(directory.file('wal')), 'the log of its new life')
})

t.test('nodes to avoid are saved, and a file of an older release has none', async t => {
  const directory = member(t)
  const avoid = [nodeId('12D3KooWliar')]
  archiveState(directory, PEERS, avoid, NOW)
  t.same(readRejoin(directory)?.avoid, avoid)
  directory.writeFile('rejoin.json', JSON.stringify({ peers: PEERS, archive: ARCHIVE, moved: true }))
  t.same(readRejoin(directory)?.avoid, [])
  for (const wrong of ['x', [7], Array.from({ length: 65 }, () => 'x')]) {
    directory.writeFile('rejoin.json', JSON.stringify({ peers: PEERS, avoid: wrong, archive: ARCHIVE, moved: true }))
    t.throws(() => readRejoin(directory), { code: 'HIVE_AGENT_SETTINGS' })
  }
})

t.test('becoming a member removes rejoin.json', async t => {
  const directory = member(t)
  archiveState(directory, PEERS, [], NOW)
  directory.becomeMember('c-1', 'm')
  t.equal(readRejoin(directory), null)
  t.ok(existsSync(directory.file(ARCHIVE)), 'what it knew is kept')
})

t.test('an invalid file prevents the node from creating a cluster', async t => {
  for (const text of [
    '',
    '{',
    '[]',
    '{}',
    JSON.stringify({ peers: [], archive: ARCHIVE, moved: true }),
    JSON.stringify({ peers: PEERS, archive: '/etc', moved: false }),
    JSON.stringify({ peers: PEERS, archive: '../elsewhere', moved: false }),
    JSON.stringify({ peers: [7400], archive: ARCHIVE, moved: false }),
    JSON.stringify({ peers: PEERS, archive: ARCHIVE })
  ]) {
    const directory = member(t)
    writeFileSync(directory.file('rejoin.json'), text)
    t.throws(() => finishArchiving(directory), { code: 'HIVE_AGENT_SETTINGS' }, text)
    t.ok(existsSync(directory.file('wal')), `${text}: nothing is moved`)
  }
})
