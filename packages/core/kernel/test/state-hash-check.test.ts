/**
 * Goal: the state is compared with a new approval, although more entries were applied before it arrived.
 * Method: set the applied index by hand, because no answer is that late in a text test.
 */
import { fingerprintText, type Index, index, nodeId } from '@hivemind/base'
import t from 'tap'
import type { Digest, Effect } from '../src/index.ts'
import { checkAppliedState, checkDigest, needsNewerDigest } from '../src/join/state-hash-check.ts'
import { addressOf, boot, claimOf, emptyDisk } from './fixtures/disk.ts'

const self = nodeId('n')
const digestAt = (at: Index, hash: string): Digest => ({
  cluster: 'c1' as never,
  clusterName: 'prod',
  lineage: 0,
  epoch: 1 as never,
  index: index(3),
  member: self,
  voters: [nodeId('a'), nodeId('b')],
  peers: ['a', 'b'].map(id => ({ id: nodeId(id), name: id, addresses: [addressOf(id)] })),
  state: { index: at, hash }
})

/** A joining node with a snapshot of index 7 from a, newer than its approval, and one more entry. */
function newcomer() {
  const { name, addresses: listen, version } = claimOf(self)
  const plan = { addresses: [addressOf('b')], name, listen, version, voter: false, token: null }
  const { kernel } = boot(self, emptyDisk(), plan, 1, 0)
  const { joining } = kernel
  if (joining === null) throw new Error('the node does not join')
  const effects: Effect[] = []
  joining.digest = digestAt(index(5), '0000000000000000')
  joining.signer = nodeId('b')
  const pull = {
    id: 1,
    from: nodeId('a'),
    purpose: 'follow',
    through: index(0),
    answered: true,
    signers: null
  } as const
  kernel.pull = { ...pull, heardAt: kernel.tick }
  for (const at of [7, 8]) {
    kernel.control.appliedIndex = index(at)
    checkAppliedState(kernel, effects)
  }
  return { kernel, joining, effects }
}

t.test('an approval of an earlier applied state verifies the state', async t => {
  const { kernel, joining, effects } = newcomer()
  t.ok(needsNewerDigest(kernel, joining))
  const hash = fingerprintText(kernel.control.hash)
  checkDigest(kernel, joining, digestAt(index(6), hash), effects)
  t.notOk(joining.stateVerified, 'the hash at index 6 is unknown')
  checkDigest(kernel, joining, digestAt(index(7), hash), effects)
  t.ok(joining.stateVerified)
  t.notOk(needsNewerDigest(kernel, joining))
  t.same(effects, [])
})

t.test('a different hash stops the node, which then avoids the source', async t => {
  const { kernel, joining, effects } = newcomer()
  checkDigest(kernel, joining, digestAt(index(7), 'ffffffffffffffff'), effects)
  t.equal(kernel.phase, 'fenced')
  t.match(effects, [
    { type: 'note', level: 'error' },
    { type: 'fence', error: { code: 'HIVE_JOIN_DIVERGED' }, rejoin: ['b.example:7400'], avoid: ['a'] }
  ])
})

t.test('a node that knows no other source does not join again', async t => {
  const { kernel, joining, effects } = newcomer()
  joining.sources.add(nodeId('b'))
  checkDigest(kernel, joining, digestAt(index(7), 'ffffffffffffffff'), effects)
  const fence = effects.find(({ type }) => type === 'fence')
  t.match(fence, { error: { code: 'HIVE_JOIN_DIVERGED' } })
  t.notOk(Object.hasOwn(fence ?? {}, 'rejoin'))
})
