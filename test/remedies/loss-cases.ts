/** The problems after the loss of the node `b`, which has the volumes, and then of the quorum. */
import { failoverWithheld } from '../../packages/roles/hypervisor/src/placement/fencing/policy.ts'
import { type Case, dryRun } from './case.ts'

const options = dryRun('app restore', 'volume promote')
const REPLICAS = ['replicas-missing app/shop/db', 'replicas-missing app/shop/queue']

/** The last remedy removes `b`. */
export const DEAD_NODE: readonly Case[] = [
  { from: 'hypervisor', raises: ['not-as-ordered vm/bank', 'not-as-ordered vm/shop.'] },
  { from: 'hypervisor', raises: ['not-as-ordered vm/volume.'], options },
  { from: 'hypervisor', raises: ['volume-lost', 'standby-behind'], options },
  { from: 'deployer', raises: REPLICAS, options },
  { from: 'nginx', raises: ['no-instance route/queue.test'] },
  {
    from: 'hypervisor',
    raises: ['failover-withheld'],
    values: { VOLUME: 'ledger', TEXT: 'unplugged' },
    options,
    compute: () => [failoverWithheld({ name: 'b' }, ['its standby is behind'])]
  },
  { from: 'agent', raises: ['capability-missing role/pages'], ends: true },
  { from: 'agent', raises: ['no-holder role/wiki'], values: { NODE: 'a' }, ends: true },
  { from: 'agent', raises: ['unreachable node/b'], values: { TEXT: 'burnt' }, ends: true }
]

export const REMOVED_NODE: readonly Case[] = [
  { from: 'hypervisor', raises: ['no-node vm/volume.shop_data', 'no-node vm/volume.shop_jobs'], options },
  { from: 'hypervisor', raises: ['standby-missing'] },
  { from: 'deployer', raises: REPLICAS, ends: true },
  { from: 'hypervisor', raises: ['volume-lost'], ends: true }
]

export const UNSERVED: readonly Case[] = [
  {
    from: 'agent',
    raises: ['unserved role/nginx'],
    make: ['role disable nginx'],
    options: { enable: '--on a' },
    ends: true
  }
]

/** Its remedy stops `a`. */
export const NO_QUORUM: readonly Case[] = [
  { from: 'agent', raises: ['no-quorum'], values: { DATA_DIRECTORY: '$PWD/a' } }
]
