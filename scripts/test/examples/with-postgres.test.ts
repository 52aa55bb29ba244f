/** Runs the unit tests of the examples that need PostgreSQL, in a network namespace. */
import t, { type Test } from 'tap'
import { enterOwnNetwork, networkUnavailable, runSystem } from '../../../test/rig/index.ts'
import { Postgres, postgresUnavailable, query } from '../../../test/rig/programs/postgres.ts'
import { unitTestFailure } from '../../testing/example-projects.ts'

const skip = networkUnavailable() || postgresUnavailable()
if (skip === false) enterOwnNetwork()

t.test('copies of accounting, metering and provisioning pass their tests', { skip }, async t => {
  const env = { PGHOST: '127.0.0.1', PGPORT: '5432', PGUSER: 'postgres' }
  const postgres = new Postgres()
  t.teardown(() => postgres.stop())
  runSystem('ip', 'link', 'set', 'lo', 'up')
  await postgres.start([env.PGHOST])
  const passes = (t: Test, env: NodeJS.ProcessEnv): void => {
    const folder = t.testdir()
    for (const name of ['accounting', 'metering', 'provisioning'] as const)
      t.equal(unitTestFailure(name, folder, env), null, name)
  }

  t.test('they connect without TLS', async t => passes(t, env))

  t.test('they connect to a server that requires TLS and has a private certificate authority', async t => {
    await query(env.PGHOST, 5_432, 'CREATE ROLE team LOGIN CREATEDB')
    passes(t, { ...env, PGUSER: 'team', PGSSLROOTCERT: await postgres.requireTls(env.PGHOST, 'team') })
  })
})
