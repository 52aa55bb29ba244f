/** What hypervisors see of each other. */
import { PROTECTED_VOLUMES } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import t from 'tap'
import { DamageSightings } from '../../../src/hypervisor/backups/sightings.ts'
import { role } from '../../../src/hypervisor/index.ts'
import { hashFacts, trackView } from '../../../src/hypervisor/view.ts'

/** A fact has at most 8 KiB. */
t.test('others see all images of a node, however many there are', async t => {
  const images = Array.from({ length: 250 }, (_, at) => String(at).padStart(64, '0'))
  const facts = hashFacts('images', images)
  t.ok(Object.values(facts).every(fact => JSON.stringify(fact).length <= 8_192))
  const tracker = trackView()
  const member = { id: 'B', name: 'b', addresses: [], reachable: true } as unknown as MemberRow
  const feed = { topic: 'guest-moves', origin: 'B', boot: 1, seq: 1, at: 1, facts: { port: 7_456, ...facts } }
  tracker.apply({
    members: { put: [member], drop: [] },
    resources: { put: [], drop: [] },
    feeds: { put: [feed], drop: [] }
  })
  t.same(tracker.view({ self: { id: 'A', name: 'a' }, degraded: false }).others[0]?.images, images)
})

t.test('a node that is shut out is in no network and has no ticket for standbys, until it is approved', async t => {
  const tracker = trackView()
  const none = { put: [], drop: [] }
  const address = {
    id: 'R1',
    kind: 'network-address',
    name: 'lan-b',
    definition: { network: 'lan', node: 'B', address: '10.20.0.2' },
    tags: {},
    parent: '',
    keys: [],
    version: 1
  }
  const feed = { topic: 'guest-moves', origin: 'B', boot: 1, seq: 1, at: 1, facts: hashFacts('tickets', ['hash']) }
  tracker.apply({ members: none, resources: { put: [address], drop: [] }, feeds: { put: [feed], drop: [] } })
  function grantedIf(isShutOut: boolean): readonly string[] {
    const member = { id: 'B', name: 'b', addresses: ['10.0.0.2:7400'], reachable: false, isShutOut }
    tracker.apply({ members: { put: [member], drop: [] }, resources: none, feeds: none })
    const { networkNodes, others } = tracker.view({ self: { id: 'A', name: 'a' }, degraded: false })
    return [...networkNodes.flatMap(({ hosts }) => hosts), ...others.flatMap(({ tickets }) => tickets)]
  }
  t.strictSame(grantedIf(true), [])
  t.strictSame(grantedIf(false), ['10.0.0.2', 'hash'])
})

t.test('damage is published only once the manifest in the log has its topic', async t => {
  const tracker = trackView()
  const none = { put: [], drop: [] }
  const sightings = new DamageSightings()
  for (const [capabilities, expected] of [
    [[PROTECTED_VOLUMES], 0],
    [role.manifest.performs, 1]
  ] as const) {
    tracker.apply({ members: none, resources: none, feeds: none, capabilities })
    const view = tracker.view({ self: { id: 'A', name: 'a' }, degraded: false })
    let published = 0
    sightings.report(
      {
        view,
        publish: () => {
          published++
        }
      },
      'secret'
    )
    t.equal(published, expected)
  }
})
