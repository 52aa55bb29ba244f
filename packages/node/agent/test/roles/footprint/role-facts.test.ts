/** Which services of a role an update waits for. */
import { join } from 'node:path'
import { SERVICES } from '@hivemind/role/protocol'
import t from 'tap'
import { RoleFacts } from '../../../src/roles/footprint/role-facts.ts'
import type { RoleCaller } from '../../../src/roles/requests/role-requests.ts'

t.test('an instance with "yields" is not offered to balancers for admission', async t => {
  const file = join(t.testdir(), 'served.json')
  const facts = new RoleFacts({ file, publish: () => {}, isOnline: () => true, log: { warn: () => {} } })
  const caller = { role: { id: 'nginx', revision: 1, publishes: [SERVICES] } } as unknown as RoleCaller
  const instance = { port: 80, protocol: 'tcp', tags: [], accepting: true, standby: false }
  facts.serve(caller, { service: 'web', instance: { ...instance, yields: true } })
  facts.serve(caller, { service: 'shop', instance })
  t.same(facts.offered('nginx'), [{ service: 'shop', port: 80 }])
})
