/** Goal: `--at` never means another moment than the one that its user has written. */
import t from 'tap'
import { parseMoment } from '../src/index.ts'

const NOW = Date.UTC(2027, 2, 1, 12)

t.test('a time means the end of its day or second, and a minute its first second', async t => {
  for (const [text, expected] of Object.entries({
    '2 hours ago': '2027-03-01T10:00:00.000Z',
    '1 day ago': '2027-02-28T12:00:00.000Z',
    '1h30m ago': '2027-03-01T10:30:00.000Z',
    '2027-02-03': '2027-02-03T23:59:59.999Z',
    '2027-02-03 14:00': '2027-02-03T14:00:00.999Z',
    '2027-02-03T14:00:05+02:00': '2027-02-03T12:00:05.999Z'
  }))
    t.equal(new Date(parseMoment(text, NOW)).toISOString(), expected, text)
})

t.test('other texts are no time', async t => {
  for (const text of [
    '',
    '5',
    '5 ago',
    ' ago',
    '2 months ago',
    '-1h ago',
    '2027-02-31',
    '2027-02-03T25:00',
    '03/02/2027'
  ])
    t.ok(Number.isNaN(parseMoment(text, NOW)), text)
})

t.test('each beginning of a printed time is refused, or is within its day, minute or second', async t => {
  const wrong: string[] = []
  for (let [round, seed] = [0, 1]; round < 500; round++, seed = (seed * 48_271) % 2_147_483_647) {
    const ms = seed * 997
    const printed = new Date(ms).toISOString()
    if (parseMoment(printed, NOW) !== ms) wrong.push(printed)
    for (let length = 0; length < printed.length; length++) {
      const read = parseMoment(printed.slice(0, length), NOW)
      const [least, spanMs] = length === 16 ? [ms - (ms % 60_000), 1_000] : [ms, length === 10 ? 86_400_000 : 1_000]
      if (read < least || read >= least + spanMs) wrong.push(printed.slice(0, length))
    }
  }
  t.same(wrong, [])
})
