/** Fingerprints depend on neither the order of keys nor the order of changes to a set. */
import * as fc from 'fast-check'
import t from 'tap'
import {
  canonical,
  exclude,
  type Fingerprint,
  fingerprint,
  fingerprintAfter,
  fingerprintText,
  include,
  listStart,
  noFingerprint
} from '../src/hash.ts'

/** The published algorithm of cyrb53 for a text. */
function ofText(text: string): Fingerprint {
  let high = 0xdeadbeef
  let low = 0x41c6ce57
  for (const unit of text.split('')) {
    high = Math.imul(high ^ unit.charCodeAt(0), 2654435761)
    low = Math.imul(low ^ unit.charCodeAt(0), 1597334677)
  }
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909)
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  return { high: high >>> 0, low: low >>> 0 }
}

t.test('the order of keys and undefined fields do not matter', async t => {
  t.same(fingerprint({ a: 1, b: [{ c: 2, d: 3 }] }), fingerprint({ b: [{ d: 3, c: 2, e: undefined }], a: 1 }))
  t.equal(canonical({ b: 1, a: [null, 'x'] }), '{"a":[null,"x"],"b":1}')
})

t.test('different data has different fingerprints', async t => {
  const all = [null, 0, '0', '', [], {}, [1, 2], [2, 1], [[1], 2], { a: 1 }, { a: '1' }, { b: 1 }, true, false]
  t.equal(new Set(all.map(one => fingerprintText(fingerprint(one)))).size, all.length)
})

t.test('the fingerprint of a set depends on its records only', async t => {
  const left = noFingerprint()
  const right = noFingerprint()
  const records = Array.from({ length: 100 }, (_, at) => fingerprint({ at }))
  for (const one of records) include(left, one)
  for (const one of records.toReversed()) include(right, one)
  t.same(left, right)
  for (const one of records) exclude(left, one)
  t.same(left, noFingerprint())
})

t.test('the fingerprint is the same in all releases, which compare it', async t => {
  t.equal(fingerprintText(noFingerprint()), '0000000000000000')
  t.equal(fingerprintText({ high: 1, low: 0xffffffff }), '00000001ffffffff')
  t.equal(fingerprintText(fingerprint({ name: 'a' })), 'c448688f014f58cd')
})

t.test('a value has the fingerprint of its canonical JSON', async t => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.string({ unit: 'binary' }), (value, text) => {
      for (const one of [value, text, { [text]: value, a: [text, undefined], b: undefined }, [[], {}, -0, 1e21]]) {
        const written = canonical(one)
        t.same(JSON.parse(written), JSON.parse(JSON.stringify(one)), written)
        t.same(fingerprint(one), ofText(written), written)
      }
    })
  )
  t.equal(canonical(['\ud800', 'a"\n\\', Number.NaN, undefined]), '["\\ud800","a\\"\\n\\\\",null,null]')
})

t.test('a list has the same fingerprint when its start was read before', async t => {
  const count = fc.oneof(
    fc.nat(120),
    fc.maxSafeNat(),
    fc.nat(15).chain(n => fc.constantFrom(10 ** n, 10 ** n - 1))
  )
  const text = fc.string({ unit: 'binary' })
  await fc.assert(
    fc.property(text, fc.array(count), text, (name, counts, last) => {
      const start = listStart(['row', name])
      t.same(fingerprintAfter(start, counts), fingerprint(['row', name, ...counts]))
      t.same(fingerprintAfter(start, counts, last), fingerprint(['row', name, ...counts, last]))
    })
  )
})
