/**
 * Goal: a node leaves only after its teardown, or else a problem says what is left. Method: real agents, and roles
 * whose `release` fails.
 */
import t from 'tap'
import { HostSetup } from '../rig/fixtures/roles/host-setup.ts'
import { isAlive, type Node, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: 'a', timeout: '60s' })
const setup = new HostSetup(site)
await site.a.run('secret set registry --roles host-setup', { input: 'token' })
await site.a.run(`role enable ${setup.path} --set secret=registry`)
await site.a.run('role enable', setup.witnessPath)

async function serving(name: string, words: readonly string[] = []): Promise<Node> {
  const node = await site.join(name, 'a', words)
  await until(`${name} to serve`, () => setup.journal(name) === 'setup serve')
  return node
}
const memberOf = async (name: string) => (await site.a.client.members()).find(member => member.name === name)
const leftovers = async (): Promise<string[]> =>
  (await site.a.problems('not-torn-down')).map(({ cause }) => cause.replace(/ \(.*\)/, '')).sort()

t.test('the last voter is refused before anything happens to it', async t => {
  t.match(await site.a.try('leave --yes'), { code: 6, stderr: 'HIVE_VOTER_LAST' })
  t.strictSame([(await memberOf('a'))?.draining, setup.journal('a')], [undefined, 'setup serve'])
})

t.test('a voter whose teardown fails stays, serves nothing after a crash, and leaves after the repair', async t => {
  const b = await serving('b', ['--voter'])
  setup.break('teardown')
  const failure = await b.try('leave --yes')
  t.match(failure, { code: 6, stderr: /skips:host-setup .* on b, which has failed: the teardown got a 503/ })
  t.notMatch(failure.stderr, 'nothing was changed')
  t.match(await memberOf('b'), { leaving: true, raft: 'voter' })
  t.match(await site.a.run('node list'), /^b +\w+, leaving/m)
  t.match(await site.a.problems('node-leaving'), [{ cause: 'the teardown of role host-setup fails' }])

  await Promise.all([site.a.kill(), b.kill()])
  await b.start()
  t.strictSame((await b.client.members()).find(({ name }) => name === 'b')?.roles, [], 'even without a quorum')
  await site.a.start()
  await site.leader()
  t.match(await b.try('leave --yes'), { code: 6, stderr: 'skips:host-setup' })
  t.equal(setup.journal('b'), 'setup serve stop')

  setup.repair('teardown')
  t.match(await b.try('leave --yes'), { code: 0, stdout: /^b left/ })
  t.strictSame(
    [setup.journal('b'), await memberOf('b'), await leftovers()],
    ['setup serve stop teardown', undefined, []]
  )
  await until('the end of its agent', () => !isAlive(b.pid))
  b.pid = 0
})

t.test('an update of the role repairs a teardown, and the end of the drain sets the node up again', async t => {
  const c = await serving('c')
  await site.a.run('role update host-setup --set secret=missing --accept reveals:host-setup/secret')
  t.match(await c.try('leave --yes'), { code: 6, stderr: /skips:host-setup.*missing/ })
  await site.a.run('role update host-setup --set secret=registry')
  await until('the teardown', () => setup.journal('c') === 'setup serve stop teardown')
  await site.a.run('node drain c --undo')
  t.match(setup.journal('c'), /^setup serve stop teardown setup/)
  await until('c to serve', () => setup.journal('c') === 'setup serve stop teardown setup serve')
})

t.test('a removal that skips a teardown names each role, and leaves a problem', async t => {
  for (const step of ['stop', 'teardown'] as const) setup.break(step)
  const remove = site.a.client.call('member-remove', { params: { name: 'c' } }, { deadlineMs: 60_000 })
  await t.rejects(remove, { code: 'HIVE_LOSS_REFUSED' })
  t.match(await site.a.try('node remove c --yes --accept skips:witness'), { code: 6, stderr: 'skips:host-setup' })
  await site.a.run('node remove c --yes --accept skips:witness,skips:host-setup')
  t.strictSame(await leftovers(), ['c is no longer a member, but roles host-setup, witness did not tear it down'])
})

t.test('neither --force nor an unreachable node waits, and the remedy ends their problems', async t => {
  const [, e] = [await serving('d'), await serving('e')]
  await site.a.run('node remove d --yes --force --reason sold')
  await e.kill()
  await site.a.run('node remove e --yes')
  t.strictSame(
    (await leftovers()).slice(1),
    ['d', 'e'].map(name => `${name} is no longer a member, but role host-setup did not tear it down`)
  )
  for (const { object } of await site.a.problems('not-torn-down')) await site.a.run(`resource remove ${object} --yes`)
  t.strictSame(await leftovers(), [])
})

t.test('a failed teardown must be accepted even after the agent has stopped', async t => {
  const f = await serving('f')
  t.match(await site.a.try('node remove f --yes'), { code: 6, stderr: 'skips:host-setup' })
  await f.kill()
  await until('its failure', async () => (await memberOf('f'))?.condition === 'unreachable')
  t.match(await site.a.try('node remove f --yes'), { code: 6, stderr: 'skips:host-setup' })
  await site.a.run('node remove f --yes --accept skips:witness,skips:host-setup')
})
