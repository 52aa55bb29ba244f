/** Goal: the space that a shortage says to add ends it, and is not much more than is missing. */
import t from 'tap'
import { type SpaceNeed, spaceShortage } from '../src/index.ts'

const GIB = 1_024
const nodes = ['a', 'b']
const replica = (gib: number, node?: string, isJob = false) => ({ sizeMiB: gib * GIB, node, isJob })
const volume = (gib: number, more: Partial<SpaceNeed> = {}): SpaceNeed => ({ nodes, sizeMiB: gib * GIB, ...more })

const CASES: ReadonlyArray<readonly [string, readonly SpaceNeed[], freeGiB: readonly number[], string | undefined]> = [
  ['a node leaves half a GiB free', [volume(4)], [4, 0], '1 GiB on a'],
  ['that is all it leaves', [volume(4)], [4.5, 0], undefined],
  ['a replica needs a new disk', [volume(4, { home: 'a', replicas: [replica(3, 'a')] })], [5, 0], '3 GiB on a'],
  ['old disks are freed', [volume(4, { replicas: [replica(3, 'a'), replica(3, 'a')] })], [7.5, 0], undefined],
  ['but only on their node', [volume(4, { replicas: [replica(3, 'a'), replica(3, 'a')] })], [0, 7], '4 GiB on b'],
  ['a job has no successor', [volume(4, { replicas: [replica(3), replica(3, 'a', true)] })], [0, 7.5], undefined],
  ['the present node gets the addition', [volume(4, { home: 'a' })], [1, 3], '4 GiB on a'],
  ['another node with room is enough', [volume(4, { home: 'a' })], [1, 5], undefined],
  ['a need is not split', [volume(4), volume(4), volume(4)], [7, 7], '2 GiB on a'],
  ['each node is named', nodes.map(node => volume(4, { nodes: [node] })), [1, 2], '4 GiB on a and 3 GiB on b'],
  ['space cannot help without a node', [volume(4, { nodes: [] })], [0, 0], undefined]
]
for (const [title, needs, freeGiB, addition] of CASES) {
  t.test(title, async t => {
    const freeMiBOf = (node: string): number => (freeGiB[nodes.indexOf(node)] ?? 0) * GIB
    t.equal(spaceShortage(needs, freeMiBOf)?.addition, addition)
    const addedMiB = (node: string): number => Number(addition?.match(`(\\d+) GiB on ${node}`)?.[1] ?? 0) * GIB
    t.equal(
      spaceShortage(needs, node => freeMiBOf(node) + addedMiB(node)),
      undefined
    )
  })
}
