/**
 * Goal: no seed violates a property of Raft or of the kernel while there are faults, and every cluster recovers after
 * them.
 *
 * Method: simulate a cluster from each seed and give its history to all checkers. A failure prints the command that
 * replays it.
 */
import t from 'tap'
import { add, failureText, newSummary, run, type SimulationName, type Summary } from '../src/index.ts'
import { RARE, REGRESSIONS } from './known-seeds.ts'

/**
 * `npm run test:sweeps` takes all seeds. The sample has the first seed that finds each planted bug
 * (scripts/mutants/README.md), and every fault.
 */
const SEEDS = process.env['SWEEP'] === 'all' ? { raft: 240, kernel: 70 } : { raft: 80, kernel: 24 }

async function live(simulation: SimulationName, from: number, seeds: number): Promise<Summary> {
  const sum = newSummary()
  for (let seed = from; seed < from + seeds; seed++) add(sum, await run({ simulation, seed }))
  for (const { seed } of RARE.filter(one => one.simulation === simulation)) add(sum, await run({ simulation, seed }))
  return sum
}

t.test(`${SEEDS.raft} Raft simulations violate no property, and every fault occurs`, async t => {
  const { failures, counts } = await live('raft', 1, SEEDS.raft)
  t.same(failures.map(failureText), [])
  for (const what of [
    'messages lost',
    'messages duplicated',
    'messages replayed',
    'messages reordered',
    'messages dropped by partitions',
    'two-way partitions',
    'one-way partitions',
    'crashes',
    'writes lost in crashes',
    'entries lost by damaged disks',
    'damaged logs repaired',
    'disks that hung',
    'snapshots installed',
    'logs truncated',
    'proposals overwritten',
    'voter changes requested',
    'joint changes requested',
    'transfers requested',
    'reads served',
    'commands acknowledged',
    'blackouts',
    'bursts of commands',
    'clocks that drift',
    'processes paused',
    'partial partitions of a healthy cluster',
    'transfers in a healthy cluster',
    'membership changes in a healthy cluster'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test(`${SEEDS.kernel} kernel simulations violate no property, and every fault occurs`, async t => {
  const { failures, counts } = await live('kernel', 1, SEEDS.kernel)
  t.same(failures.map(failureText), [])
  for (const what of [
    'messages lost',
    'messages reordered',
    'two-way partitions',
    'one-way partitions',
    'one-way partitions with open connections',
    'crashes',
    'power cuts',
    'processes killed',
    'crashes between two effects',
    'power cuts while a disk writes',
    'sectors lost in power cuts',
    'disks that hung',
    'disks that hung for 30 s',
    'disks that filled up',
    'stopped by HIVE_WAL_FULL',
    'syncs that failed',
    'stopped by HIVE_WAL_FAILED',
    'bits flipped',
    'writes lost',
    'writes misdirected',
    'damage found: torn-tail',
    'damage found: damaged',
    'damaged logs repaired',
    'processes paused',
    'clocks that drift',
    'clock jumps',
    'connections closed',
    'frames lost with their connection',
    'snapshots installed',
    'logs truncated',
    'fenced with HIVE_TOKEN_FORGED',
    'fenced with HIVE_TOKEN_USED',
    'fenced with HIVE_MEMBER_CUT',
    'operator commands applied: voter-wanted',
    'operator commands applied: voter-unwanted',
    'operator commands applied: voter-replaced',
    'operator commands applied: member-removed',
    'operator commands applied: epoch-bumped',
    'transfers requested',
    'subscriptions resumed',
    'reads served',
    'commands acknowledged',
    'blackouts',
    'snapshots taken',
    'entries left out by a faulty source',
    'disks emptied',
    'fenced with HIVE_JOIN_AMNESIA'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('10 simulations run each task once and in order, and each cron tick once, with single role holders', async t => {
  const { failures, counts } = await live('tasks', 1, 10)
  t.same(failures.map(failureText), [])
  for (const what of [
    'attempts run',
    'attempts interrupted',
    'outcomes read from disk',
    'tasks done',
    'crashes',
    'leaders elected',
    'operator commands applied: task-added',
    'operator commands applied: role-enabled',
    'cron ticks applied',
    'grants applied',
    'cron jobs taken over by another leader',
    'writes of role holders',
    'writes refused for an old fencing token'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('members never continue with different histories after disks went back in time', async t => {
  const { failures, counts } = await live('restores', 1, 16)
  t.same(failures.map(failureText), [])
  for (const what of [
    'disks that went back in time',
    'copied disks that were noticed',
    'fenced with HIVE_LOG_DIVERGED'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('nodes find each other at new addresses, and the log gets them', async t => {
  const { failures, counts } = await live('moves', 1, 16)
  t.same(failures.map(failureText), [])
  for (const what of ['clusters whose voters all moved', 'nodes that moved alone', 'commands acknowledged'])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('a join that fails leaves its token to the next node', async t => {
  const { failures, counts } = await live('joins', 1, 4)
  t.same(failures.map(failureText), [])
  for (const what of ['nodes that died while joining', 'leaders that changed after a failed join'])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('nobody believes the Raft messages or the log of a member that does not vote', async t => {
  const { failures, counts } = await live('forgeries', 1, 4)
  t.same(failures.map(failureText), [])
  for (const what of ['forged messages', 'forged logs', 'logs withheld', 'pulls through relays'])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('a member that is shut out gets no log through crashes and partitions, and returns once approved', async t => {
  const { failures, counts } = await live('epochs', 1, 8)
  t.same(failures.map(failureText), [])
  for (const what of [
    'voters shut out',
    'plain members shut out',
    'operator commands applied: member-readmitted',
    'crashes',
    'two-way partitions',
    'pulls through relays',
    'snapshots installed'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('every role gets a holder that reaches the leader while links stay broken', async t => {
  const { failures, counts } = await live('links', 1, 4)
  t.same(failures.map(failureText), [])
  for (const what of [
    'links broken in one direction',
    'links broken in both directions',
    'nodes that can only dial',
    'broken links with a leader'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

t.test('a node that is behind calls no answer current, and one that has caught up is not stale', async t => {
  const { failures, counts } = await live('lags', 5, 8)
  t.same(failures.map(failureText), [])
  for (const what of [
    'disks that hung for long',
    'disks that were full for long',
    'disks that were slow for long',
    'processes that were frozen for long',
    'nodes that were down for long',
    'outdated answers of nodes that know a leader',
    'idle clusters of one node',
    'idle clusters of several nodes'
  ])
    t.ok((counts[what] ?? 0) > 0, what)
})

for (const { simulation, seed, showed } of REGRESSIONS) {
  t.test(`${simulation} seed ${seed} violates nothing: ${showed}`, async t => {
    const sum = newSummary()
    add(sum, await run({ simulation, seed }))
    t.same(sum.failures.map(failureText), [])
  })
}
