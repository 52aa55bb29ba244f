/** Runs the unit tests of the projects that need no database. */
import t from 'tap'
import { unitTestFailure } from '../../testing/example-projects.ts'

for (const name of ['user-sync', 'directory'] as const) {
  t.test(`a copy of ${name} passes its tests`, async t => {
    t.equal(unitTestFailure(name, t.testdir()), null)
  })
}
