/** The peer cache returns what was saved, or nothing. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeId } from '@hivemind/base'
import { createIdentity } from '@hivemind/net'
import t from 'tap'
import { DataDirectory, decodePeerCache, encodePeerCache } from '../../src/storage/data-directory.ts'

const ids = (await Promise.all(Array.from({ length: 20 }, createIdentity))).map(({ id }) => id).sort()
const peer = (at: number, keep = true) => ({
  id: ids[at] ?? nodeId(''),
  name: `m${at}`,
  addresses: [`10.0.0.${at}:7400`],
  keep
})

t.test('permanently connected peers are saved, at most sixteen, sorted by id', async t => {
  const text = encodePeerCache('c-1', [peer(2), peer(0), peer(1, false)])
  t.same(
    decodePeerCache(text)?.peers.map(({ name }) => name),
    ['m0', 'm2']
  )
  t.equal(decodePeerCache(text)?.cluster, 'c-1')
  const many = ids.map((_, at) => ({ ...peer(at), votes: at === 19 }))
  const saved = decodePeerCache(encodePeerCache('c-1', many))?.peers
  t.equal(saved?.length, 16)
  t.same(
    saved?.filter(({ votes }) => votes).map(({ name }) => name),
    ['m19'],
    'a voter has precedence'
  )
})

t.test('an invalid file counts as missing', async t => {
  const good = { cluster: 'c-1', peers: [peer(0)] }
  t.not(decodePeerCache(JSON.stringify(good)), null)
  for (const wrong of [
    '',
    '{',
    'null',
    '[]',
    '{"cluster":"c-1"}',
    '{"cluster":1,"peers":[]}',
    '{"cluster":"c-1","peers":[null]}',
    JSON.stringify({ ...good, peers: [{ ...peer(0), id: 'nobody' }] }),
    JSON.stringify({ ...good, peers: [{ ...peer(0), name: 'n'.repeat(500) }] }),
    JSON.stringify({ ...good, peers: [{ ...peer(0), addresses: [7400] }] }),
    JSON.stringify({ ...good, peers: Array.from({ length: 17 }, () => peer(0)) }),
    `${JSON.stringify(good)}${' '.repeat(70_000)}`
  ])
    t.equal(decodePeerCache(wrong), null, wrong.slice(0, 60))
})

t.test('peers are saved when they change, at the latest at the stop', async t => {
  const path = mkdtempSync(join(tmpdir(), 'hm-'))
  t.teardown(() => rmSync(path, { recursive: true }))
  const directory = new DataDirectory(path)
  t.equal(directory.readPeers(), null)
  directory.savePeers('c-1', [peer(0)])
  t.same(
    new DataDirectory(path).readPeers()?.peers.map(({ id }) => id),
    [ids[0]]
  )
  writeFileSync(join(path, 'peers.json'), 'changed by hand')
  directory.savePeers('c-1', [peer(0)])
  t.equal(readFileSync(join(path, 'peers.json'), 'utf8'), 'changed by hand')
  directory.savePeers('c-1', [peer(0), peer(1)])
  t.equal(readFileSync(join(path, 'peers.json'), 'utf8'), 'changed by hand', 'not while others wait for news')
  directory.markStopped()
  t.equal(directory.readPeers()?.peers.length, 2)
})
