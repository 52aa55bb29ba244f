/** What a write keeps of the fields that its version of a kind does not know. Here `old` is such a field. */
import * as fc from 'fast-check'
import t from 'tap'
import { keepUnknown } from '../../src/kinds/unknown-fields.ts'

t.test('an object keeps its unknown fields, unless the write removes that object', async t => {
  const stored = { tls: { on: true, old: 1 }, old: 2 }
  const read = { tls: { on: true } }
  t.strictSame(keepUnknown(stored, read, { tls: { on: false } }), { tls: { on: false, old: 1 }, old: 2 })
  t.strictSame(keepUnknown(stored, read, { tls: undefined }), { old: 2 })
})

t.test('an edited item keeps its unknown fields, and a write is refused if it could be another one', async t => {
  const stored = {
    list: [
      { n: 1, old: 'a' },
      { n: 2, old: 'b' },
      { n: 3, old: 'c' }
    ]
  }
  const after = (...numbers: number[]) =>
    keepUnknown(stored, { list: [{ n: 1 }, { n: 2 }, { n: 3 }] }, { list: numbers.map(n => ({ n })) })['list']
  t.strictSame(after(7, 2, 9), [
    { n: 7, old: 'a' },
    { n: 2, old: 'b' },
    { n: 9, old: 'c' }
  ])
  for (const numbers of [
    [3, 9],
    [7, 2, 3, 4]
  ])
    t.throws(() => after(...numbers), { code: 'HIVE_RESOURCE_DEFINITION', message: /list.*in a separate write/ })
  t.strictSame(after(0, 1, 2, 3), [{ n: 0 }, ...stored.list])
})

t.test('items without unknown fields can be edited and added in one write', async t => {
  const read = { list: [{ n: 1 }, { n: 2 }] }
  const stored = { list: [{ n: 1 }, { n: 2, old: 'b' }] }
  t.strictSame(keepUnknown(stored, read, { list: [{ n: 7 }, { n: 2 }, { n: 3 }] }), {
    list: [{ n: 7 }, { n: 2, old: 'b' }, { n: 3 }]
  })
})

t.test('items that are moved or left keep their own unknown fields', async t => {
  const lists = fc.uniqueArray(fc.integer()).chain(all => fc.tuple(fc.constant(all), fc.shuffledSubarray(all)))
  await fc.assert(
    fc.property(lists, ([all, left]) => {
      const read = (numbers: number[]) => ({ list: numbers.map(n => ({ n })) })
      const whole = (numbers: number[]) => ({ list: numbers.map(n => ({ old: `of ${n}`, n })) })
      return JSON.stringify(keepUnknown(whole(all), read(all), read(left))) === JSON.stringify(whole(left))
    }),
    { seed: 1 }
  )
  t.pass()
})
