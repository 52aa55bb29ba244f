/** Checksums find values that were changed, cut or moved to another key. */
import * as fc from 'fast-check'
import { test } from 'tap'
import { addChecksum, decodeJson, encodeJson, sortableHex, verifyValue } from '../src/checksummed-value.ts'

test('a value is valid only under its own key', async t => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), fc.uint8Array(), (key, other, value) => {
      t.strictSame(verifyValue(key, addChecksum(key, value)), value)
      if (other !== key) t.equal(verifyValue(other, addChecksum(key, value)), null)
    })
  )
  t.same(decodeJson('k', encodeJson('k', { a: [1, null] })), { a: [1, null] })
})

test('a value with a flipped bit or a missing end is invalid', t => {
  const bytes = encodeJson('fact:peers', ['one', 'two'])
  for (let at = 0; at < bytes.length; at++) {
    t.equal(decodeJson('fact:peers', bytes.slice(0, at)), undefined)
    for (let bit = 0; bit < 8; bit++) {
      t.equal(verifyValue('fact:peers', bytes.with(at, (bytes[at] ?? 0) ^ (1 << bit))), null)
    }
  }
  t.end()
})

test('sortableHex sorts like the numbers', t => {
  const numbers = [0, 1, 9, 10, 255, 256, 65_536, 2 ** 40, Number.MAX_SAFE_INTEGER]
  t.same(numbers.map(sortableHex).sort(), numbers.map(sortableHex))
  t.equal(new Set(numbers.map(one => sortableHex(one).length)).size, 1)
  t.end()
})
