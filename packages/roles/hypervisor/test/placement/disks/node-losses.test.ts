/** What a change of a node's tags, its removal and the loss of its hypervisor take from its guests. */
import type { ResourceRow, Tags } from '@hivemind/role'
import t from 'tap'
import { abandonedGuests } from '../../../src/hypervisor/controllers/abandoned-guests.ts'
import { drainLosses, keptFilesLosses, nodeLosses } from '../../../src/placement/losses/nodes.ts'
import { trackPlacement } from '../../../src/placement/view.ts'
import { GUESTS, HYPERVISORS } from '../../../src/shared/facts.ts'
import { replicaOf } from '../replica-order.ts'

const SSD = { disk: 'ssd' }
const member = (id: string, tags: Tags) => ({
  id,
  name: id,
  addresses: [],
  reachable: true,
  publishes: [HYPERVISORS],
  tags
})
const replica = (spec: object = {}, more: object = {}): ResourceRow => ({
  id: 'R',
  kind: 'vm',
  name: 'shop.web.1',
  tags: {},
  parent: 'a',
  keys: [],
  version: 1,
  definition: { ...replicaOf(spec), wanted: 'running', nodeTags: 'disk=ssd', ...more }
})

function lossesOf(row: ResourceRow, tags: Tags | null, tagsOfOther: Tags): readonly string[] {
  const tracker = trackPlacement()
  const members = { put: [member('a', SSD), member('b', tagsOfOther)], drop: [] }
  tracker.apply({ members, resources: { put: [row], drop: [] }, feeds: { put: [], drop: [] } })
  return nodeLosses({ id: 'a', tags }, tracker.view({ self: { id: 'a', name: 'a' }, degraded: false }))
}

const WEB = 'the service web of shop on a'
const BROKEN = `breaks the constraint disk=ssd of ${WEB}`
for (const [title, row, tags, other, expected] of [
  ['another tag takes nothing', replica(), { ...SSD, zone: 'x' }, {}, []],
  ['a replica whose successor fits elsewhere loses nothing', replica(), {}, SSD, []],
  [
    'a replica that fits nowhere loses its updates',
    replica(),
    {},
    {},
    [`${BROKEN}; no other node meets it, so its next update or restart fails`]
  ],
  [
    'a replica with a volume has to be moved',
    replica({}, { volumes: [{ name: 'data', path: '/data' }] }),
    {},
    SSD,
    [`${BROKEN}; its next update or restart fails until you move it`]
  ],
  [
    'a global service stops',
    replica({ runtime: { global: true } }),
    {},
    SSD,
    [`stops ${WEB}, because it needs disk=ssd`]
  ],
  ['a removed node stops its replicas', replica(), null, SSD, [`stops ${WEB}`]]
] as const)
  t.test(title, async t => t.strictSame(lossesOf(row, tags, other), expected))

const COPY = { filesImage: 'files', files: [{ source: 'mount-1', path: '/uploads' }] }
const WITH_VOLUME = { ...COPY, volumes: [{ name: 'data', path: '/data' }] }
for (const [title, row, writtenCopies, expected] of [
  ['a replica that is replaced', replica(COPY), [0], ['shop/web:/uploads']],
  ['a replica that has written nothing', replica(COPY), [], []],
  ['a replica that moves with its disk', replica(WITH_VOLUME), [0], []],
  [
    'a privileged replica, which leaves its disk',
    replica({ ...WITH_VOLUME, rights: { privileged: true } }),
    [0],
    ['shop/web:/uploads']
  ],
  ['a job', replica({ ...COPY, job: true }), [0], []]
] as const) {
  t.test(`a drain ${expected.length > 0 ? 'deletes' : 'deletes no'} data of ${title}`, async t => {
    const tracker = trackPlacement()
    const feed = {
      topic: GUESTS,
      origin: 'a',
      boot: 1,
      seq: 1,
      at: 0,
      facts: { r: { state: 'running', writtenCopies } }
    }
    const members = { put: [member('a', SSD)], drop: [] }
    tracker.apply({ members, resources: { put: [row], drop: [] }, feeds: { put: [feed], drop: [] } })
    const losses = drainLosses('a', tracker.view({ self: { id: 'a', name: 'a' }, degraded: false }))
    t.strictSame(
      losses.map(({ name }) => name),
      expected
    )
  })
}

t.test('a node that loses its hypervisor is named if it has guests', async t => {
  const net = { isUpgraded: true, members: [member('a', {}), member('b', {})], reports: new Map(), services: [] }
  const view = { vms: new Map([['R', replica()]]), net }
  t.strictSame(abandonedGuests({ type: 'disabled', nodes: ['a', 'b'], isLast: false }, view), [
    'leaves shop.web.1 on a without a hypervisor; to move them first: hivemind node drain a'
  ])
})

t.test('a node that leaves takes its kept files along', async t => {
  const tracker = trackPlacement()
  const node = { cpus: 1, memoryMiB: 1, storages: {}, drivers: [], keptFiles: ['shop/web:/uploads'] }
  const feed = { topic: HYPERVISORS, origin: 'a', boot: 1, seq: 1, at: 0, facts: { node } }
  const members = { put: [member('a', {}), member('b', {})], drop: [] }
  tracker.apply({ members, resources: { put: [], drop: [] }, feeds: { put: [feed], drop: [] } })
  const view = tracker.view({ self: { id: 'a', name: 'a' }, degraded: false })
  t.strictSame(
    ['a', 'b'].map(id => keptFilesLosses(id, view).map(({ kind, name }) => `${kind}:${name}`)),
    [['deletes:shop/web:/uploads'], []]
  )
})
