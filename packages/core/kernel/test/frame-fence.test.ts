/**
 * Goal: failure detection ignores frames from unknown nodes, other clusters and earlier epochs. False reports of
 * members are tested in packages/tools/sim/src/swim/forged-messages.ts.
 *
 * Method: 100,000 random frames with a wrong stamp or from an unknown node; compare the state before and after.
 */
import { clusterId, draw, epoch, nodeId, prng } from '@hivemind/base'
import t from 'tap'
import { type Stamp, step } from '../src/index.ts'
import { boot, clusterDisk } from './fixtures/disk.ts'
import { randomSwimMessage } from './fixtures/random-inputs.ts'

const NOW = 1_000_000
const FRAMES = 100_000
/** A frame with an old epoch still shows that the member is alive, so leave out the time of the last frame. */
const plain = (key: string, value: unknown): unknown =>
  key === 'heardSince' ? null : value instanceof Set ? [...value] : value
const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(nodeId) as [never, never, never, never]

t.test('100,000 frames with a wrong stamp or from an unknown node change nothing', async t => {
  const { kernel } = boot(a, clusterDisk([a, b, c], [d], NOW), null, 7, NOW)
  for (const peer of [b, c, d]) step(kernel, { type: 'opened', peer })
  const { cluster, epoch: current } = kernel.control
  const right: Stamp = { cluster: cluster?.id ?? clusterId(''), lineage: 0, epoch: current }
  const wrong: readonly Stamp[] = [
    { ...right, cluster: clusterId('another') },
    { ...right, cluster: clusterId('') },
    { ...right, epoch: epoch(current - 1) },
    { ...right, cluster: clusterId('another'), epoch: epoch(current + 1) }
  ]
  const before = JSON.stringify([...kernel.swim.peers], plain)
  const random = { prng: prng(3) }
  const message = () =>
    randomSwimMessage(
      kernel,
      Array.from({ length: 12 }, () => draw(random, 100))
    )
  const effects = Array.from({ length: FRAMES }, () => {
    const isUnknown = draw(random, 5) === 0
    const from = isUnknown ? nodeId('z') : nodeId(['b', 'c', 'd'][draw(random, 3)] ?? '')
    const stamp = isUnknown ? right : (wrong[draw(random, wrong.length)] ?? right)
    return step(kernel, { type: 'frame', from, stamp, framed: { protocol: 'swim', message: message() } }).length
  })
  t.equal(
    effects.reduce((sum, one) => sum + one, 0),
    0,
    'nothing is answered'
  )
  t.equal(JSON.stringify([...kernel.swim.peers], plain), before)
  t.equal(
    Object.values(kernel.refusedFrames).reduce((sum, one) => sum + one, 0),
    FRAMES
  )
})
