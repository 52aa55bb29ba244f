/** What the scanner says about a text agrees with what `JSON.parse` makes of it. */
import t from 'tap'
import { cutField, draw, excessError, LIMITS, measureJson, parseJsonSteps, prng, splitList } from '../../src/index.ts'

const chance = { prng: prng(1) }
const some = <Item>(make: () => Item): Item[] => Array.from({ length: draw(chance, 4) }, make)
const text = (): string => some(() => '"\\,:[]{} é\n'[draw(chance, 11)]).join('')
const value = (): unknown =>
  [text, () => null, () => -1.5, () => some(value), () => Object.fromEntries(some(() => [text(), value()]))][
    draw(chance, 5)
  ]?.()
const written = (json: unknown): string => JSON.stringify(json, null, draw(chance, 2))
const cases = <Item>(make: () => Item): Item[] => Array.from({ length: 2_000 }, make)
const isSame = (json: string, other: unknown): boolean => JSON.stringify(JSON.parse(json)) === JSON.stringify(other)

t.test(
  'the count equals the number of values that JSON.parse builds, and no text is shorter than its minimum',
  async t => {
    const wrong = [...cases(() => written(value())), '[ ]', '{\n}', '"\\u0061\\u0061"'].filter(json => {
      let built = 0
      JSON.parse(json, () => built++)
      const { values, bytesMin } = measureJson(json)
      return built !== values || bytesMin > Buffer.byteLength(JSON.stringify(JSON.parse(json)))
    })
    t.strictSame(wrong, [])
  }
)

t.test('only keys count for the longest key', async t => {
  t.equal(measureJson('{"a":"a long text","b\\"cd" : ["another long text"]}').longestKey, 5)
})

t.test('a field is cut out of its own object, and not out of a nested one or a text', async t => {
  const wrong = cases(() => ({ a: { body: value() }, b: '"body":1', body: value(), c: value() })).filter(object => {
    const field = cutField(written(object), 'body')
    return field === null || !isSame(field.value, object.body) || !isSame(field.rest, { ...object, body: null })
  })
  t.strictSame(wrong, [])
  t.strictSame(
    ['[{"body":1}]', '{"a":{"body":1}}', '{"body":1', ''].map(json => cutField(json, 'body')),
    Array(4).fill(null)
  )
})

t.test('a list is split into its items', async t => {
  const wrong = cases(() => [value(), ...some(value)]).filter(list => !isSame(`[${splitList(written(list), 9)}]`, list))
  t.strictSame(wrong, [])
  t.strictSame(splitList('[1,2,3]', 2), ['1', '2'])
  t.strictSame(
    ['[ ]', '{"a":1}', '[1] [2]', '[1}', '[[1]', '\u00a0[1]', '[1]\u00a0'].map(json => splitList(json, 9)),
    Array(7).fill(null)
  )
})

const objectOf = (count: number, prefix = 'k') =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, 1]))
const excessOf = (payload: unknown) => excessError('x', written(payload))?.message ?? null

t.test('an event may have as much as its limits say, and no more', async t => {
  const { eventKeysMax, eventKeyLengthMax, eventContainersMax } = LIMITS
  const withMore = (more: number) => [
    objectOf(eventKeysMax + more),
    [objectOf(eventKeysMax / 2), objectOf(eventKeysMax / 2 + more, 'other')],
    { ['k'.repeat(eventKeyLengthMax + more)]: 1 },
    Array(eventContainersMax - 1 + more).fill([])
  ]
  t.strictSame(withMore(0).map(excessOf), Array(4).fill(null))
  t.match(withMore(1).map(excessOf), [/10000 keys/, /10000 keys/, /key of more than 8192/, /150000 objects and lists/])
})

t.test('rows with the same keys count once, and the same keys in another order count again', async t => {
  const row = objectOf(6_000)
  t.equal(excessOf(Array(10).fill(row)), null)
  t.equal(excessOf(Array(30_000).fill({ id: 1, address: { city: 'x', zip: 1 }, paid: true })), null)
  t.match(excessOf([row, Object.fromEntries(Object.entries(row).reverse())]), /10000 keys/)
})

t.test('a long text is checked in many steps, and its flaw is still found', async t => {
  const json = `[${Array(20_000).fill('1').join(', ')}, 1e400]`
  let steps = 0
  t.throws(() => parseJsonSteps(json).forEach(() => void steps++), /\[20000\] is 1e400/)
  t.ok(steps > 10)
})
