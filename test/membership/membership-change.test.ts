/**
 * Goal: nodes that fail for good, are replaced, or stay away too long are treated as the cluster decided, and learn of
 * it when they return. Method: real agents on one voter; members are killed, and restarted too late.
 */
import t from 'tap'
import { expectOk, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: { a: {}, b: { voter: false }, c: { voter: false } } })

/** The last `--name` counts; the site always adds one. */
const REPLACE = ['--name', 'b', '--replace', 'b']

const memberOf = async (name: string) => (await site.a.client.members()).find(member => member.name === name)

const unreachable = (name: string): Promise<unknown> =>
  until(
    `${name} to be marked as unreachable`,
    async () =>
      (
        await site.a.client.call('member-why', {
          params: { name }
        })
      ).item.failure?.returned === null
  )

t.test('a running node keeps its name', async t => {
  const { result } = await site.tryJoin('b2', 'a', [...REPLACE, '--token', await site.token()])
  t.equal(result.code, 6)
  t.match(result.stderr, /HIVE_REPLACE_ALIVE: "b" is 12D3\w+ at 127[.\d:]+, and the cluster reaches it/)
})

t.test('one entry replaces a failed node by another one with its name, and its old identity is refused', async t => {
  const old = await memberOf('b')
  await site.b.kill()
  await unreachable('b')
  const { node: agent, result } = await site.tryJoin('b3', 'a', [...REPLACE, '--token', await site.token()])
  expectOk(result)
  t.match(result.stdout, /^b joined test/)
  const now = await memberOf('b')
  t.not(now?.id, old?.id)
  t.same(now?.addresses, [agent.address])
  const back = await site.b.runToEnd()
  t.equal(back.code, 79)
  t.match(back.stderr, /"b" was removed .*: replaced by 12D3\w+[\s\S]*HIVE_MEMBER_CUT/)
})

t.test('a member that stays away too long is removed, and told so when it returns', async t => {
  const set = await site.a.try('config set members.failed remove-after=1s --reason', 'short lives')
  t.match(expectOk(set).stdout, /^set members.failed to remove-after=1s\nindex \d+/)
  await site.c.kill()
  await until('c to be removed', async () => (await memberOf('c')) === undefined)
  const { stdout } = await site.a.try('log tail -n 3 -o json')
  const rows = (JSON.parse(stdout) as { items: ReadonlyArray<{ type: string; actor: string; reason: string }> }).items
  t.match(rows.at(-1), {
    type: 'member-removed',
    actor: 'leader',
    reason: /unreachable since index \d+; members.failed is remove-after=1s/
  })
  const back = await site.c.runToEnd()
  t.equal(back.code, 79)
  t.match(back.stderr, /HIVE_MEMBER_CUT/)
})
