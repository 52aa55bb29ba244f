/** What a holder does with its address when the role ends. Its interface does not exist, so no real one is changed. */
import type { ReleaseReason } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../src/index.ts'
import { READINESS } from '../src/view.ts'

/** The holders that the only node tries to write when it loses the role. */
async function holdersAfter(reason: ReleaseReason): Promise<unknown[]> {
  const cluster = harness(role, { self: { id: 'a', name: 'a' } })
  t.teardown(() => cluster.stop())
  const definition = { ip: '203.0.113.10', prefix: 24, interface: 'hm-missing', holder: 'a', former: '' }
  const resources = [{ id: 'R1', kind: 'address', name: 'web', definition, tags: {}, parent: '', keys: [], version: 1 }]
  const members = [{ id: 'a', name: 'a', addresses: [], reachable: true, publishes: [READINESS] }]
  await cluster.apply({ members, resources }).grant().settled()
  await cluster.revoke(reason)
  // The harness ends the fence before the role cleans up, so it refuses these writes.
  return cluster.refused.map(({ fact }) => fact.type === 'resource-changed' && fact.body.definition['holder'])
}

t.test('a holder keeps its address while the role is updated', async t => {
  t.strictSame(await holdersAfter('updating'), [])
})

t.test('a holder gives up its address when its agent stops', async t => {
  t.strictSame(await holdersAfter('stopping'), [''])
})
