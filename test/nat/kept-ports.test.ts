/**
 * Goal: nodes behind ordinary routers are full members of a site with a database and a standby.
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

t.test('a site behind NAT serves through quiet times, drains and a new address', { skip }, async t => {
  for await (const { summary, errors } of runStages('kept-ports', FORGETTING_MS)) t.strictSame(errors, [], summary)
})
