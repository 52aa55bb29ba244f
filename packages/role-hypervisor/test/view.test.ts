/** What hypervisors see of each other. */
import type { MemberRow } from '@hivemind/role'
import t from 'tap'
import { role } from '../src/hypervisor/index.ts'
import { imageFacts, trackView } from '../src/hypervisor/view.ts'

/** A fact has at most 8 KiB. */
t.test('others see all images of a node, however many there are', async t => {
  const images = Array.from({ length: 250 }, (_, at) => String(at).padStart(64, '0'))
  const facts = imageFacts(images)
  t.ok(Object.values(facts).every(fact => JSON.stringify(fact).length <= 8_192))
  const tracker = trackView()
  const member = { id: 'B', name: 'b', addresses: [], reachable: true } as unknown as MemberRow
  const feed = { topic: 'guest-moves', origin: 'B', boot: 1, seq: 1, at: 1, facts: { port: 7_456, ...facts } }
  tracker.apply({
    members: { put: [member], drop: [] }, resources: { put: [], drop: [] },
    feeds: { put: [feed], drop: [] }
  })
  t.same(tracker.view({ self: { id: 'A', name: 'a' }, degraded: false }).others[0]?.images, images)
})

t.test('volumes must arrive as files once the log has the manifest of this release', async t => {
  const movesFiles = (publishes: readonly string[]): boolean => {
    const [tracker, none] = [trackView(), { put: [], drop: [] }]
    const self = { id: 'A', name: 'a', addresses: [], reachable: true, publishes }
    tracker.apply({ members: { put: [self], drop: [] }, resources: none, feeds: none })
    return tracker.view({ self, degraded: false }).movesFiles
  }
  const { watches: { feeds = [] }, publishes } = role.manifest
  t.ok(movesFiles(feeds.filter(topic => publishes.includes(topic))))
  t.notOk(movesFiles(['guest-moves', 'hivemind-guest-networks', 'services']), 'the topics of release 0.1.2')
})
