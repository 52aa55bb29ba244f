/**
 * Goal: nodes behind ordinary routers are full members of a site with a database and a standby.
 * Method: the stages of `npm run torture -- --nat`, with a short quiet time.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import t from 'tap'
import { runStages } from '../../scripts/torture/nat.ts'
import { enterOwnNetwork } from '../support/host-network.ts'
import { siteUnavailable } from './site.ts'
import { FORGETTING_MS } from './stages.ts'

const skip = siteUnavailable()
if (skip === false) enterOwnNetwork()

t.test('a site behind NAT serves through quiet times, drains and a new address', { skip }, async t => {
  for await (const { summary, errors } of runStages('kept-ports', FORGETTING_MS)) t.strictSame(errors, [], summary)
})
