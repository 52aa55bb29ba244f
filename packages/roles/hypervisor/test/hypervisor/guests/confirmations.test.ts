/** When containers wait for a volume whose standby may have taken its place, and when it was last written. */
import { utimesSync } from 'node:fs'
import { join } from 'node:path'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { VolumeConfirmations } from '../../../src/hypervisor/controllers/volumes/confirmations.ts'
import { forgetLastWrite, lastWriteAt, noteLastWrite } from '../../../src/hypervisor/volumes/last-write.ts'

const DB = { volumes: [{ name: 'data', path: '/data', readOnly: false }] }
const FAILOVER = { set: '1', at: 1, name: 'volume.data', head: { count: 1, phase: 'switching', promotion: 'failover' } }

const volume = (id: string, fields: object): readonly [string, ResourceRow] => [
  id,
  {
    id,
    kind: 'vm',
    name: `volume.${id}`,
    parent: 'a',
    tags: {},
    keys: [],
    version: 1,
    definition: { driver: 'hivemind-volume', diskMiB: 64, ...fields }
  }
]

function open({ hasStandby = true, hasCaughtUp = false, isFenced = false, isFailingOver = false } = {}) {
  const here = new Map([volume('data', hasStandby ? { standbySeconds: 10 } : {})])
  const vms = new Map([...here, volume('copy', isFailingOver ? { replaces: FAILOVER } : {})])
  return new VolumeConfirmations({
    view: () => ({ here, vms, isFenced }),
    storages: () => ({}),
    hasCaughtUp: () => hasCaughtUp
  })
}

for (const [title, situation, waits, problems] of [
  ['a volume with a standby waits for a quorum', {}, true, 1],
  ['a volume without a standby needs no confirmation', { hasStandby: false }, false, 0],
  ['a fresh log confirms a volume', { hasCaughtUp: true }, false, 0],
  ['a fenced node waits even with a fresh log', { hasCaughtUp: true, isFenced: true }, true, 1],
  ['a node that returns during a failover waits', { hasCaughtUp: true, isFailingOver: true }, true, 0]
] as const) {
  t.test(title, async t => {
    const node = open(situation)
    t.same([node.holdsBack(DB), node.problems('a').length], [waits, problems])
  })
}

t.test('a container that has outlived the role restarts without a quorum', async t => {
  const node = open()
  node.noteRunning(DB)
  t.equal(node.holdsBack(DB), false)
})

t.test('an admin ends the wait, but not with a dry run, a wrong name or during a failover', async t => {
  const node = open()
  node.confirm('data', 'a', true)
  t.throws(() => node.confirm('date', 'a', false), /a has no volume "date"/)
  t.equal(node.holdsBack(DB), true)
  node.confirm('data', 'a', false)
  t.same([node.holdsBack(DB), node.problems('a')], [false, []])
  t.throws(() => open({ isFailingOver: true }).confirm('data', 'a', false), /is taking its place/)
})

t.test('a change of a volume counts as a write only after a container has mounted it', async t => {
  const directory = t.testdir({ disks: { volume: '' } })
  const place = { directory, disks: join(directory, 'disks') }
  for (const seconds of [1, 2]) {
    utimesSync(join(place.disks, 'volume'), seconds, seconds)
    noteLastWrite(place)
  }
  t.equal(lastWriteAt(place), 1_000)
  forgetLastWrite(place)
  t.equal(lastWriteAt(place), 2_000)
})
