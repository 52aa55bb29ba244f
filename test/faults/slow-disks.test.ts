/**
 * Goal: slow disks make writes slow and are named as the problem, and a write that no quorum stores raises one. Method:
 * strace delays the syncs of three voters, beside a plain member. Times are printed, but not judged.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { HANGS, spoilSyncs, takes } from '../rig/hosts/spoiled-syncs.ts'
import { Site, unavailable, until } from '../rig/index.ts'

/** It notes when it must stop working, as it does when it has lost its lease. */
const leasedRole = (name: string, notes: string): string => `import { appendFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
export const role = defineRole({
  name: '${name}',
  version: '1.0.0',
  holders: 'one',
  reconcile() {},
  release: reason => appendFileSync(${JSON.stringify(notes)}, '${name} ' + reason + '\\n')
})
`

const skip = unavailable('strace')
const site = new Site({ t })

const append = async (node: string): Promise<unknown> =>
  await site.node(node).client.log.append({ type: 'test.event', payload: 1 }, { deadlineMs: 120_000 })
const termOf = async (node: string): Promise<number> => (await site.node(node).client.status()).term
const spoil = async (t: Test, nodes: string, fault: string): Promise<() => void> => {
  const ends = await Promise.all([...nodes].map(async node => await spoilSyncs(t, site.node(node).pid, fault)))
  return () => {
    for (const end of ends) end()
  }
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await work()
  return Math.round((performance.now() - startedMs) / 100) / 10
}

async function timed(t: Test, what: string, work: () => Promise<unknown>): Promise<void> {
  t.comment(`${what}: ${await secondsOf(work)} s`)
}

async function makeLeader(): Promise<void> {
  const leader = await until('a leader', async () => (await site.a.client.status()).leader)
  if (leader.name !== 'a') await site.a.run('cp transfer a')
}

async function heal(): Promise<void> {
  await until('a healthy cluster', async () => (await site.a.try('status')).stdout.includes('HEALTHY'))
  await makeLeader()
}

const metricsOf = async (node: string): Promise<string> => await site.node(node).client.call('metrics')
const releases = (): string => readFileSync(site.path('releases'), 'utf8')

t.test('flushes of two seconds on all voters cause no election, cost no lease, and are named', { skip }, async t => {
  await site.voters(3)
  await site.join('m', 'a')
  writeFileSync(site.path('releases'), '')
  for (const node of 'bm') {
    const file = site.path(`on-${node}.ts`)
    writeFileSync(file, leasedRole(`on-${node}`, site.path('releases')))
    await site.a.run(`role enable ${file} --on ${node}`)
  }
  await heal()
  const term = await termOf('a')
  // A leader that is slower than its followers may step down.
  const ends = [await spoil(t, 'bc', takes(2_000)), await spoil(t, 'a', takes(2_000))]
  await timed(t, 'a single write', () => append('a'))
  let isNamed = false
  const times: number[] = []
  const writers = [...'abcmabcm'].map(async node => {
    while (!isNamed) times.push(await secondsOf(() => append(node)))
  })
  await timed(t, 'all disks are named', () =>
    until('all disks to be named', async () => (await site.a.problems('disk-slow')).length === 3)
  ).finally(() => {
    isNamed = true
  })
  await Promise.all(writers)
  t.comment(`${times.length} writes of eight writers: ${Math.min(...times)} to ${Math.max(...times)} s`)
  t.match((await site.node('m').problems())[0]?.cause, /^the disk of voter . is slow/)
  t.match((await site.b.try('doctor')).stdout, /warning +disk speed +\d{4} ms for a flush/)
  const metrics = await metricsOf('c')
  const flushesWithin = (bound: string): number =>
    Number(metrics.split(`hivemind_log_flush_seconds_bucket{le="${bound}"} `)[1]?.split('\n')[0])
  t.ok(flushesWithin('+Inf') > flushesWithin('1'), 'the metric has the slow flushes')
  await timed(t, 'a role starts on the leader', async () => {
    await site.run(`role enable ${site.write('on-a.ts', leasedRole('on-a', site.path('releases')))} --on a`)
    await site.holder('on-a')
  })
  t.strictSame([await termOf('a'), releases()], [term, ''])
  for (const end of ends) end()
  await timed(t, 'the problems of the idle cluster end', heal)
})

for (const slow of ['b', 'bc']) {
  t.test(`writes resume after the leader freezes, with flushes of 500 ms on ${slow}`, { skip }, async t => {
    const term = await termOf('a')
    const end = await spoil(t, slow, takes(500))
    await append('a')
    site.a.freeze()
    await timed(t, 'writes resume', () => append('c')).finally(() => site.a.thaw())
    const elections = (await termOf('c')) - term
    t.ok(elections >= 1 && elections <= 5, `${elections} elections`)
    end()
    await heal()
  })
}

t.test('with one hung disk and one dead voter, the log is stalled', { skip }, async t => {
  const end = await spoil(t, 'b', HANGS)
  await append('a')
  await until('b to be stalled', async () => (await site.c.client.status()).quorum.stalled !== undefined)
  t.match((await site.c.try('agent stop')).stderr, 'warning: this leaves the cluster without a quorum')
  site.c.pid = 0
  const appended = append('a')
  for (const node of 'abm') {
    await timed(t, `log-stalled on ${node}`, () =>
      until(`the problem on ${node}`, async () => /^hivemind_problem\{.*"log-stalled"/m.test(await metricsOf(node)))
    )
    t.match(await metricsOf(node), /^hivemind_degraded 1$/m)
  }
  t.match(await site.a.client.call('healthz'), { status: 'failing', checks: [{ reason: 'b stores no entries' }] })
  end()
  await appended
  t.match(await metricsOf('a'), /^hivemind_degraded 0$/m)
})

t.test('when the disk of the leader hangs instead, the lost quorum names the disks', { skip }, async t => {
  await makeLeader()
  const end = await spoil(t, 'a', HANGS)
  append('b').catch(() => {})
  await timed(t, 'no-quorum', () => until('the problem', async () => (await site.b.problems('no-quorum'))[0]))
  for (const node of 'abm') {
    const { cause, remedy } = await until('the problem', async () => (await site.node(node).problems('no-quorum'))[0])
    t.match(cause, 'the disks of a, b may be slow or hang', node)
    t.notMatch(remedy, /recover|network/, node)
  }
  t.match(releases(), /on-m/, 'without a quorum, a role does lose its lease')
  end()
  await until('a leader', async () => (await site.b.client.status()).leader !== null)
  t.match((await site.b.try('agent stop')).stderr, 'warning: this leaves the cluster without a quorum')
  site.b.pid = 0
})
