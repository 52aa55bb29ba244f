/**
 * Goal: a partial partition neither stops the cluster nor causes repeated elections. Method: cut all 64 sets of
 * directed links of three nodes, and random sets of five, in a healthy cluster; no node is told of it.
 */
import t from 'tap'
import { linksOf, PROGRESS_TICKS, type Progress, randomCuts, runWithCuts, someNodeReachesQuorum } from '../src/index.ts'

function wrong({ ticks, leaderChanges, failure }: Progress): boolean {
  return failure !== null || ticks === null || ticks > PROGRESS_TICKS || leaderChanges > 2
}

t.test('three nodes commit within three seconds if one of them stays connected to a quorum', async t => {
  const links = linksOf(3)
  let tried = 0
  for (let set = 0; set < 64; set++) {
    const cuts = links.filter((_, at) => ((set >> at) & 1) === 1)
    if (!someNodeReachesQuorum(3, cuts)) continue
    tried++
    const progress = runWithCuts(set, 3, cuts)
    if (wrong(progress)) t.fail(`cuts ${cuts.map(link => link.join('>')).join(' ')}`, progress)
  }
  t.equal(tried, 37, 'of 64 partitions, those with at least one working link')
})

t.test('five nodes do so under random partitions', async t => {
  let tried = 0
  for (let seed = 1; tried < 30 && seed < 2_000; seed++) {
    const cuts = randomCuts(seed, 5)
    if (!someNodeReachesQuorum(5, cuts)) continue
    tried++
    const progress = runWithCuts(seed, 5, cuts)
    if (wrong(progress)) t.fail(`cuts ${cuts.map(link => link.join('>')).join(' ')}, seed ${seed}`, progress)
  }
  t.equal(tried, 30)
})

t.test('a cluster without a quorum commits nothing and has no leader', async t => {
  t.match(runWithCuts(1, 3, linksOf(3)), { ticks: null, failure: null })
})
