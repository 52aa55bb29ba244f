/** The problems of hosts and tokens. `test/monitoring/host-checks.test.ts` raises them on real agents. */
import { clockFindings } from '../../packages/node/agent/src/monitoring/host/clock.ts'
import { DataDirectoryCheck } from '../../packages/node/agent/src/monitoring/host/data-directory.ts'
import { DefaultRouteCheck } from '../../packages/node/agent/src/monitoring/host/default-route.ts'
import { accessTokenFindings } from '../../packages/node/agent/src/monitoring/host/expiry.ts'
import { addressFindings } from '../../packages/node/agent/src/monitoring/host/listen-addresses.ts'
import { outdatedFindings } from '../../packages/node/agent/src/monitoring/host/outdated-programs.ts'
import { supplyFindings } from '../../packages/node/agent/src/monitoring/host/supplies.ts'
import { casesOf } from './case.ts'

export const HOST = casesOf('agent', [
  {
    raises: ['running-out', 'clock-differs', 'data-directory-fails', 'programs-outdated'],
    compute: async () => [
      ...supplyFindings('a', [{ kind: 'memory', name: 'memory', left: 0, total: 1e9 }]),
      ...clockFindings('b', [{ voter: 'a', aheadMs: 60_000 }]),
      ...(await new DataDirectoryCheck('.').findings('a')),
      ...outdatedFindings('a', [{ kind: 'role', name: 'host', files: ['/usr/lib/libc.so.6'] }])
    ]
  },
  {
    // Later cases need the node where it is. The test of the host checks moves one with this remedy.
    raises: ['address-lost'],
    values: { ADDRESS: '10.0.0.12' },
    options: { agent: '--help' },
    compute: () => addressFindings('a', ['10.0.0.2:7400'])
  },
  {
    raises: ['default-route-lost'],
    compute() {
      const check = new DefaultRouteCheck()
      return ['eth0 00000000 FE00000A 0003 0 0 0 00000000', ''].flatMap(table => check.findings('a', table))
    }
  },
  {
    raises: ['expires-soon'],
    make: ['access-token create ci'],
    values: { NAME: 'ci-2', OPTIONS: '--ttl 30d' },
    async compute(site) {
      const { item } = await site.a.client.call('resource-show', { params: { name: 'access-token/ci' } })
      return accessTokenFindings({ ...item, createdAt: 0 } as never, Number(item.definition['expiresAt']))
    }
  }
])
