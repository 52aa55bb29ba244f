/**
 * The role `floating-ip`: IP addresses that one node has at a time, and another one when it fails. See
 * docs/how-to/floating-ip.md.
 */

import { TOKEN_SECRETS } from '@hivemind/clouds'
import { type DeclaredImpact, logSchemas, MACHINE, ROUTES } from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import { ADDRESSES } from './address.ts'
import { AddressKeeper } from './address-keeper.ts'
import { addressAsks, commands } from './commands.ts'
import { config } from './config.ts'
import { isOnInterface } from './interfaces.ts'
import { addressMetrics } from './monitoring/metrics.ts'
import { addressProblems } from './monitoring/problems.ts'
import { ReadinessReports } from './readiness-reports.ts'
import { READINESS, selectView, writeProblem } from './view.ts'
import { warningOf } from './warning-types.ts'

const readiness = new ReadinessReports()
const keeper = new AddressKeeper(readiness)

export const role = defineRole({
  name: 'floating-ip',
  version: '1.0.0',
  about: 'IP addresses that one node has at a time, and another one when it fails.',
  holders: 'every',
  degraded: 'continue', // The leases of the addresses end by themselves, and a short loss of the quorum ends none.
  stallMs: 120_000,
  nice: 0,
  watches: { members: true, resources: [ADDRESSES.name, MACHINE.name], feeds: [READINESS, ROUTES.name] },
  protects: { reserved: ['address'] },
  publishes: [READINESS],
  proposes: { resources: [ADDRESSES.name] },
  kinds: logSchemas(ADDRESSES),
  secrets: [...TOKEN_SECRETS],
  systemPackages: { iproute2: 'ip', 'perl-base': 'perl' },
  config,
  select: selectView,
  checkResource: writeProblem,
  losses: (change, { addresses }): readonly DeclaredImpact[] =>
    addresses
      .filter(({ holderName }) => change.type === 'stop' && change.withAgent && holderName === change.node)
      .map(({ address, holderName }) =>
        warningOf('address-moves', `takes the address ${address.ip} from ${holderName}, and ends its connections`)
      ),
  reconcile: async (_view, context) => await keeper.run(context),
  every: {
    renewal: { ms: 100, run: async context => await keeper.run(context) },
    readiness: {
      ms: 200,
      run: async context => {
        if (await readiness.update(context)) await keeper.run(context)
      }
    }
  },
  async release(reason, context) {
    // A new version continues at once, and the address outlasts the restart.
    if (reason !== 'updating') await keeper.release(context, `${context.self.name} stopped`)
  },
  problems: ({ view, self }) =>
    addressProblems(view, ({ address }) => address.holder === self.id && !isOnInterface(address.ip)),
  metrics: ({ view }) => addressMetrics(view, isOnInterface),
  asks: addressAsks,
  commands
})

/** For the catalogue: no interface has the addresses while no node holds this role. */
export const monitoring = { serves: [{ kind: 'address', noun: 'floating IP', list: 'address list' }] }

export { problemTypes } from './monitoring/problem-types.ts'
