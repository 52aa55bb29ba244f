/** Runs the unit tests of the examples that need PostgreSQL, in a network namespace. */
import t from 'tap'
import { runSystem } from '../../../test/support/cleanup.ts'
import { enterOwnNetwork, networkUnavailable } from '../../../test/support/host-network.ts'
import { Postgres, postgresUnavailable } from '../../../test/traffic/postgres.ts'
import { unitTestFailure } from '../../testing/example-projects.ts'

const skip = networkUnavailable() || postgresUnavailable()
if (skip === false) enterOwnNetwork()

t.test('copies of accounting and provisioning pass their tests', { skip }, async t => {
  const env = { PGHOST: '127.0.0.1', PGPORT: '5432', PGUSER: 'postgres' }
  const postgres = new Postgres()
  t.teardown(() => postgres.stop())
  runSystem('ip', 'link', 'set', 'lo', 'up')
  await postgres.start([env.PGHOST])
  const folder = t.testdir()
  for (const name of ['accounting', 'provisioning'] as const) t.equal(unitTestFailure(name, folder, env), null, name)
})
