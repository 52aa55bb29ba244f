/**
 * Goal: services observe under `apply` what they observe under Docker Compose, except for what `differences.ts` lists.
 * Method: one real agent runs the Compose files that `npm run record:docker` has run under the real Docker.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { buildImage } from '../rig/fixtures/images/debian-images.ts'
import { enterOwnNetwork, unavailable } from '../rig/index.ts'
import { appsUnavailable } from '../rig/steps/applications.ts'
import { DIFFERING, RECORDED } from './differences.ts'
import { Hivemind, startEngineSite } from './engines/hivemind.ts'
import { Observer } from './observations.ts'
import { deployStack, POSTGRES, projectOf } from './stacks/stacks.ts'
import { Surroundings } from './surroundings.ts'

const skip = appsUnavailable() || unavailable('docker-registry', 'skopeo', 'setcap', 'tini-static', 'pg_ctlcluster')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = await startEngineSite({ t })
const directory = mkdtempSync(site.path('conformance-'))
const engine = new Hivemind(site)
const surroundings = await Surroundings.create(site.cleanup, directory)

t.test('at least 120 observations are recorded, and each listed difference is one', async t => {
  t.ok(Object.keys(RECORDED.observations).length >= 120)
  for (const [question, answer] of Object.entries(DIFFERING))
    t.not(RECORDED.observations[question] ?? answer, answer, `Docker has another answer to "${question}"`)
})

t.test('services observe what they do under Docker, apart from the listed differences', async t => {
  const observed = await new Observer(engine, surroundings).observe()
  t.strictSame(observed, { ...RECORDED.observations, ...DIFFERING })
})

t.test('a migration waits for the init scripts of PostgreSQL, and prints its rows without a pager', async t => {
  const archive = join(directory, 'postgres.tar')
  buildImage('postgres', archive)
  await engine.importImage('postgres', archive)
  // With this interval only the open port can make it healthy, however slow the host is.
  await t.resolves(deployStack(engine, POSTGRES, { ...projectOf(POSTGRES, 1), variables: { INTERVAL: '1h' } }))
})
