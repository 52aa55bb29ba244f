/**
 * Goal: a cluster of release 0.1.3 (data format 4) is upgraded node by node; its clients notice nothing, and all its
 * data stays, also in a standby and in backups. Method: real agents of that release run the shipped roles, one of a
 * team, and an application with a protected volume. Clients of all of them go on during the upgrade.
 *
 * Roles: all.
 */
import t from 'tap'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.3')
const { addDataSteps, addUpgradeSteps, start } = await import('./cluster/protected-application.ts')

t.test('a cluster of 0.1.3 serves its clients, and protects a volume', async t => await start(t, old))
addUpgradeSteps('0.1.3')
addDataSteps('0.1.3')
