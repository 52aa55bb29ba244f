/** The team of the consumers' run follows only remedies that keep every event, and can edit today's example. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { exactSeekIn } from '../../../test/torture/consumers/team/advice.ts'
import { FIRST_RELEASE, type Release, sourceOf } from '../../../test/torture/consumers/team/release.ts'

const example = readFileSync(join(import.meta.dirname, '../../../examples/metering/billing/index.ts'), 'utf8')
const edited = (edits: Partial<Release>): string => sourceOf(example, { ...FIRST_RELEASE, ...edits }, '/trigger')

t.test('the team takes no seek that may skip or repeat an event', async t => {
  const replay = 'Only if its tables are meant to start empty, apply its events again: hivemind role seek b u --to 1'
  const restore = 'If its tables still have its work, restore the row: hivemind role seek b u --to next'
  t.equal(exactSeekIn(`${restore}. ${replay}`), 'role seek b u --to next')
  t.equal(exactSeekIn(replay), undefined)
})

t.test('a release changes the names, the version, the types and the SQL of the example', async t => {
  t.match(
    edited({ role: 'invoicing', version: '1.0.7', consumer: 'usage2', sql: 'failing', extras: 1 }),
    /'extra\.kind1'.*name: 'invoicing'.*version: '1\.0\.7'.*usage2: inPostgres.*\/ 0\)/s
  )
  t.match(edited({ formerly: 'billing/usage' }), /proposes: .*formerly: 'billing\/usage'/s)
  t.notMatch(edited({ consumer: null }), 'consumes')
})
