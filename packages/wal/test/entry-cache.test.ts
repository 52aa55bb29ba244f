/** The cache keeps little more memory alive than its payloads have. */
import type { Index, Term } from '@hivemind/base'
import t from 'tap'
import { EntryCache } from '../src/entry-cache.ts'
import { CHAIN_BYTES } from '../src/format.ts'

for (const [bytes, count] of [[300, 1_000], [33_000, 50], [70_000, 50]] as const) {
  t.test(`payloads of ${bytes} bytes do not keep the larger buffers in which they came`, async t => {
    const cache = new EntryCache()
    const payloads = Array.from({ length: count }, (_, nth) => new Uint8Array(10 * bytes).subarray(-bytes).fill(nth))
    for (const [nth, payload] of payloads.entries()) {
      const entry = { index: nth + 1 as Index, term: 1 as Term, kind: 'command', payload } as const
      cache.add({ entries: [entry], chains: Buffer.alloc(CHAIN_BYTES) })
    }
    const cached = (cache.read(1, count) ?? []).map(entry => entry.payload)
    t.ok(Buffer.concat(cached).equals(Buffer.concat(payloads)))
    const kept = new Set(cached.map(payload => payload.buffer)).values().reduce((sum, one) => sum + one.byteLength, 0)
    t.ok(kept <= 2 * bytes * count, `${kept} bytes are kept`)
  })
}
