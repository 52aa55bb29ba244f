/** Summaries of blocks of the log, also across an upgrade and a downgrade. */
import { join } from 'node:path'
import { Level } from 'level'
import t from 'tap'
import { decodeJson, encodeJson } from '../src/checksummed-value.ts'
import { SearchRecords } from '../src/search-records.ts'

const KEY = 'summary:00000000000400'

t.test('a summary of 0.1.8 is made again, and to 0.1.8 a new one may have any text', async t => {
  const store = new Level<string, Uint8Array>(join(t.testdir(), 'db'), { valueEncoding: 'view' })
  const records = new SearchRecords(store)
  await store.put(KEY, encodeJson(KEY, { actors: ['ann'], texts: [7] }))
  t.equal(await records.summary(1_024), null)
  for (const hashes of [Uint32Array.of(1, 2 ** 30 - 1), new Uint32Array(), null]) {
    await records.putSummary(1_024, { actors: ['ann'], types: ['tick'], hashes })
    t.strictSame(await records.summary(1_024), { actors: ['ann'], types: ['tick'], hashes })
    t.has(decodeJson(KEY, (await store.get(KEY)) as Uint8Array), { actors: ['ann'], texts: null })
  }
  await store.close()
})
