/** What `role seek` says that it repeats or skips. Method: a table of consumers and destinations. */
import t from 'tap'
import { type Destination, effectOn, type Reader } from '../../src/roles/seek-effects.ts'

const mail: Reader = {
  subject: 'mail on a',
  hasStore: false,
  position: '40-9c1f',
  entry: null,
  unread: { count: 3, first: 45, last: 50 }
}
const CASES: ReadonlyArray<readonly [Destination, Partial<Reader>, string | null]> = [
  ['oldest', {}, 'makes mail on a apply all its events up to entry 40 a second time'],
  ['oldest', { hasStore: true }, null],
  ['oldest', { position: null }, null],
  [40, {}, 'makes mail on a apply the events in entries 40 to 40 a second time'],
  [40, { hasStore: true }, null],
  [45, {}, null],
  [46, { hasStore: true }, 'makes mail on a skip the events in entries 45 to 45'],
  [46, { unread: null }, null],
  ['end', {}, 'makes mail on a skip at least 3 events (entries 45 to 50)'],
  ['end', { unread: null }, null],
  ['next', { entry: 45 }, 'makes mail on a skip entry 45'],
  ['next', {}, 'makes mail on a skip what blocks it']
]

t.test('each destination names the events that it repeats or skips', async t => {
  for (const [to, reader, expected] of CASES)
    t.equal(effectOn({ ...mail, ...reader }, to), expected, `${to} ${JSON.stringify(reader)}`)
})
