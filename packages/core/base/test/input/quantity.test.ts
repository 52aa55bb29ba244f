/** Durations, sizes and counts as people write them. */
import * as fc from 'fast-check'
import t from 'tap'
import { parseCount, parseDuration, parseSize } from '../../src/index.ts'

t.test('durations are read as people write them', async t => {
  for (const [text, ms] of [
    ['0', 0],
    ['250ms', 250],
    ['30s', 30_000],
    ['30sec', 30_000],
    ['1.5s', 1_500],
    ['5m', 300_000],
    ['5 min', 300_000],
    ['1h30m', 5_400_000],
    ['1h 30m', 5_400_000],
    ['1 Hour, 30 minutes', 5_400_000],
    ['1 hour and 30 min', 5_400_000],
    ['1 day', 86_400_000],
    ['7d', 604_800_000],
    ['1w', 604_800_000],
    [' 2 weeks\r\n', 1_209_600_000]
  ] as const)
    t.equal(parseDuration(text), ms, text)
  t.equal(parseDuration('300', 's'), 300_000)
})

t.test('a duration that is unclear is an error with its readings', async t => {
  for (const [text, message] of [
    ['300', 'a duration with a unit: 300 may be seconds (300s) or milliseconds (300ms)'],
    ['5M', 'a duration with a clear unit: "5M" may be minutes (5m) or months (150d)'],
    ['2 months', 'a duration in days, such as 60d, since months and years differ in length; found "2 months"'],
    ['1 year', 'a duration in days, such as 365d, since months and years differ in length; found "1 year"']
  ] as const)
    t.throws(() => parseDuration(text), { name: 'SyntaxError', message })
  for (const text of ['', 'm', '-5s', '1e3s', '5m!', 'five', '1h30', '1,5h', '5m,', '5m and', ',5m', '1:30', '∞'])
    t.throws(() => parseDuration(text), { message: /^a duration, such as 30s, 5m or 1h30m; found "/ }, text)
  t.throws(() => parseDuration('999999999999999w'), { message: /^a shorter duration/ })
})

t.test('sizes are read as people write them', async t => {
  for (const [text, bytes] of [
    ['1048576', 1_048_576],
    ['10GB', 10e9],
    ['10 gb', 10e9],
    ['10GiB', 10 * 2 ** 30],
    ['1.5 MiB', 1_572_864],
    ['7 bytes', 7],
    ['1Ki', 1_024]
  ] as const)
    t.equal(parseSize(text), bytes, text)
  t.throws(() => parseSize('10 G'), {
    message: 'a size with a clear unit: "10 G" may be 10GB (10000000000 bytes) or 10GiB (10737418240 bytes)'
  })
  for (const text of ['', 'GB', '-1MB', '1,5GB', '10 pounds', '999999999TB'])
    t.throws(() => parseSize(text), SyntaxError, text)
})

t.test('counts are whole numbers', async t => {
  for (const [text, count] of [
    ['0', 0],
    [' 8080 ', 8080],
    ['81 234', 81_234],
    ['1_000_000', 1_000_000]
  ] as const)
    t.equal(parseCount(text), count, text)
  t.throws(() => parseCount('1,000'), { message: 'a whole number in plain digits: "1,000" may be 1000 or 1.000' })
  for (const text of ['', '-1', '1.5', '1e3', '0x10', '12 34', '1234567890123456'])
    t.throws(() => parseCount(text), SyntaxError, text)
})

t.test('any duration, size or count is read again; any other text is an error', async () => {
  const unit = fc.constantFrom(['ms', 1], ['s', 1_000], [' min', 60_000], ['h', 3_600_000], [
    ' days',
    86_400_000
  ] as const)
  const part = fc.tuple(fc.nat(100_000), unit as fc.Arbitrary<readonly [string, number]>)
  const runs = { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  await fc.assert(
    fc.property(
      fc.array(part, { minLength: 1, maxLength: 5 }),
      fc.constantFrom('', ' ', ', '),
      (parts, between) =>
        parseDuration(parts.map(([count, [name]]) => `${count}${name}`).join(between)) ===
        parts.reduce((sum, [count, [, ms]]) => sum + count * ms, 0)
    ),
    runs
  )
  await fc.assert(
    fc.property(fc.nat(), count => parseCount(String(count)) === count && parseSize(`${count}B`) === count),
    runs
  )
  const piece = fc.constantFrom('1', '30', '.', ',', ' ', '-', 'm', 's', 'min', 'and', 'G', 'iB', 'B', '_', '\n', 'é')
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 10 }), pieces =>
      [parseDuration, parseSize, parseCount].every(parse => {
        try {
          return Number.isSafeInteger(parse(pieces.join('')))
        } catch (error) {
          return (
            error instanceof SyntaxError && /^a (shorter |smaller |whole )?(duration|size|number)/.test(error.message)
          )
        }
      })
    ),
    runs
  )
})

/** Quadratic time would exceed the time limit of this test by far. */
t.test('long texts take linear time', async () => {
  for (const text of ['1'.repeat(1e5), '1m'.repeat(1e5), '1 '.repeat(1e5), `1${' '.repeat(1e5)}x`, '1 000'.repeat(1e5)])
    for (const parse of [parseDuration, parseSize, parseCount])
      try {
        parse(text)
      } catch {
        /* Expected. */
      }
})
