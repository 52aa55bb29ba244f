/**
 * The role `floating-ip`: IP addresses that one node has at a time, and another one when it fails. See
 * docs/floating-ip.md.
 */
import { TOKEN_SECRETS } from '@hivemind/clouds'
import { defineRole } from '@hivemind/role'
import { ADDRESS_KIND, ANYBODY, addressSchema, readAddress } from './address.ts'
import { AddressKeeper } from './address-keeper.ts'
import { addressAsks, commands } from './commands.ts'
import { config } from './config.ts'
import { ReadinessReports } from './readiness-reports.ts'
import { READINESS, selectView } from './view.ts'

/** Fields that only the role may change: on them depends that no two nodes have an address. */
const HELD = ['holder', 'former'] as const
/** Each node publishes whether it is ready for each of them. */
const ADDRESSES_MAX = 100
const NEW = { holder: '', former: ANYBODY }

const readiness = new ReadinessReports()
const keeper = new AddressKeeper(readiness)

export const role = defineRole({
  name: 'floating-ip',
  version: '1.0.0',
  about: 'IP addresses that one node has at a time, and another one when it fails.',
  holders: 'every',
  degraded: 'continue', // The leases of the addresses end by themselves, and a short loss of the quorum ends none.
  nice: 0,
  watches: { members: true, resources: [ADDRESS_KIND], feeds: [READINESS] },
  publishes: [READINESS],
  proposes: { resources: [ADDRESS_KIND] },
  kinds: { [ADDRESS_KIND]: addressSchema },
  secrets: [...TOKEN_SECRETS],
  config,
  select: selectView,
  checkResource (row, { addresses }) {
    const address = readAddress(row)
    if (typeof address === 'string') return address
    const present = addresses.find(({ row: { id } }) => id === row.id)?.address ?? { ...NEW, ip: address.ip }
    // A node may still have the other one, from a resource that was removed.
    if (address.ip !== present.ip) return 'ip cannot be changed; remove this address, and add the other one'
    if (addresses.length >= ADDRESSES_MAX && !addresses.some(({ row: { id } }) => id === row.id))
      return `there are ${ADDRESSES_MAX} addresses already, the most that there can be`
    return HELD.every(field => address[field] === present[field]) ? null
      : `${HELD.join(', ')} are written by the role; use hivemind address move`
  },
  reconcile: async (_view, context) => await keeper.run(context),
  every: {
    renewal: { ms: 100, run: async context => await keeper.run(context) },
    readiness: {
      ms: 200, run: async context => { if (await readiness.update(context)) await keeper.run(context) }
    }
  },
  async release (reason, context) {
    // A new version continues at once, and the address outlasts the restart.
    if (reason !== 'updating') await keeper.release(context, `${context.self.name} stopped`)
  },
  asks: addressAsks,
  commands
})
