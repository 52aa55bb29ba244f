/** An archive counts as stored only once it is checked and flushed, however many senders complete it at once. */
import { hash } from 'node:crypto'
import t from 'tap'
import { ArchiveStore } from '../../../src/roles/code/archive-store.ts'

const BYTES = Buffer.from('archive')
const SHA256 = hash('sha256', BYTES)

t.test('two senders complete one archive, which takes no more bytes meanwhile', async t => {
  const store = new ArchiveStore(t.testdir())
  store.append(SHA256, 0, BYTES)
  const both = Promise.all([store.complete(SHA256), store.complete(SHA256)])
  t.same([store.append(SHA256, BYTES.length, BYTES), store.bytesOf(SHA256)], [BYTES.length, 0])
  t.same(await both, [true, true])
  t.same([store.bytesOf(SHA256), await store.isIntact(SHA256)], [BYTES.length, true])
})
