/** The team of the consumers' run takes only named entries as excuses, and can edit today's example. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { namedEntriesIn } from '../../../test/torture/consumers/team/advice.ts'
import { sourceOf } from '../../../test/torture/consumers/team/release.ts'

t.test('skipped and repeated entries are named', async t => {
  t.strictSame(namedEntriesIn('old on a stopped before at least 2 events (entries 7 to 9), and new began after them'), [
    { as: 'skipped', first: 7, last: 9 }
  ])
  t.strictSame(namedEntriesIn('new has replaced it up to entry 5; at least 1 event (entry 8) may be repeated, if'), [
    { as: 'repeated', first: 8, last: 8 }
  ])
})

t.test('a forecast names no entries', async t => {
  t.strictSame(namedEntriesIn('removes the consumer old while it still has at least 1 event (entry 8) to read'), [])
  t.strictSame(namedEntriesIn('because it could apply at least 2 events (entries 7 to 9) a second time'), [])
})

t.test('a release changes the version, the consumer and the SQL of the example', async t => {
  const example = readFileSync(join(import.meta.dirname, '../../../examples/metering/billing/index.ts'), 'utf8')
  const source = sourceOf(example, { version: '1.0.7', consumer: 'usage2', sql: 'failing' })
  t.match(source, /version: '1\.0\.7'.*usage2: inPostgres.*\/ 0\)/s)
})
