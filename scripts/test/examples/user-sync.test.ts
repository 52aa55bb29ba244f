/** Runs the unit tests of the example that needs no database. */
import t from 'tap'
import { unitTestFailure } from '../../testing/example-projects.ts'

t.test('a copy of user-sync passes its tests', async t => {
  t.equal(unitTestFailure('user-sync', t.testdir()), null)
})
