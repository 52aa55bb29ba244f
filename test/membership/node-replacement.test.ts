/**
 * Goal: a failed voter is replaced in one change while there is a quorum, and the cluster survives the next failure.
 * Method: real agents; one voter is killed for good, then another one.
 */
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: { a: {}, b: {}, c: {}, d: { voter: false } } })

const votersSeenBy = async (via: string): Promise<readonly string[]> =>
  (await site.node(via).client.call('control-plane-list')).items.map(({ name }) => name).sort()

t.test('a failed voter is replaced', async t => {
  await site.c.kill()
  const { code, stdout, stderr } = await site.b.try('cp replace c d --yes --reason burnt')
  t.equal(code, 0, stderr)
  t.match(stdout, /^replaced voter c with d\nindex \d+/)
  for (const via of ['a', 'b', 'd'])
    await until(`three voters at ${via}`, async () => (await votersSeenBy(via)).join() === 'a,b,d')
})

t.test('it was one change with a joint configuration', async t => {
  const { stdout } = await site.b.try('log tail -n 20 -o json')
  const rows = (JSON.parse(stdout) as { items: ReadonlyArray<{ kind: string; payload: object }> }).items
  const changes = rows
    .filter(({ kind }) => kind === 'configuration')
    .slice(-3)
    .map(({ payload }) => payload)
  const parts = changes.map(body => Object.keys(body).sort().join())
  t.same(parts, ['learners,voters', 'learners,outgoing,voters', 'learners,voters'])
})

t.test('an unreachable node cannot replace a voter', async t => {
  await until('c to be marked as unreachable', async () =>
    (await site.a.client.members()).some(({ condition }) => condition === 'unreachable')
  )
  const { code, stderr } = await site.a.try('cp replace b c --yes')
  t.equal(code, 6)
  t.match(stderr, /HIVE_VOTER_UNREACHABLE: "c" is unreachable/)
  t.same(await votersSeenBy('a'), ['a', 'b', 'd'])
})

t.test('the cluster survives the next failure', async t => {
  const alive = (name: string) => site.node(name).client
  await site.b.kill()
  await site.leader()
  const { index } = await alive('d').log.append({ type: 'still', payload: 'here' })
  t.ok(index > 0)
})
