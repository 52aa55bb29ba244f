/**
 * Goal: a site serves although two of its nodes get no tunnel, and what cannot work stops nothing.
 * Method: the stages of `npm run torture -- --nat`, with a short quiet time.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import t from 'tap'
import { enterOwnNetwork } from '../rig/index.ts'
import { runStages } from '../torture/nat/run.ts'
import { siteUnavailable } from '../torture/nat/site.ts'
import { FORGETTING_MS } from '../torture/nat/stages.ts'

const skip = siteUnavailable()
if (skip === false) enterOwnNetwork()

t.test('a site behind routers with random ports serves, and its drains do what they announce', { skip }, async t => {
  for await (const { summary, errors } of runStages('random-ports', FORGETTING_MS)) t.strictSame(errors, [], summary)
})
