/**
 * Goal: nodes that fail for good, are replaced, or stay away too long are treated as the cluster decided, and learn of
 * it when they return. Method: real agents on one voter; members are killed, and restarted too late.
 */
import t from 'tap'
import { expectOk, Fleet, until } from '../rig/fleet.ts'

const fleet = new Fleet()
t.teardown(() => fleet.stop())

/** The last `--name` counts; the fleet always adds one. */
const REPLACE = ['--name', 'b', '--replace', 'b']

const memberOf = async (name: string) => (await fleet.agent('a').client.members()).find(member => member.name === name)

const unreachable = (name: string): Promise<unknown> =>
  until(
    `${name} to be marked as unreachable`,
    async () =>
      (
        await fleet.agent('a').client.call('member-why', {
          params: { name }
        })
      ).item.failure?.returned === null
  )

t.before(async () => {
  await fleet.init('a')
  await fleet.join('b', 'a')
  await fleet.join('c', 'a')
})

t.test('a running node keeps its name', async t => {
  const { result } = await fleet.tryJoin('b2', 'a', [...REPLACE, '--token', await fleet.token()])
  t.equal(result.code, 6)
  t.match(result.stderr, /HIVE_REPLACE_ALIVE: "b" is 12D3\w+ at 127[.\d:]+, and the cluster reaches it/)
})

t.test('one entry replaces a failed node by another one with its name, and its old identity is refused', async t => {
  const old = await memberOf('b')
  await fleet.kill('b')
  await unreachable('b')
  const { agent, result } = await fleet.tryJoin('b3', 'a', [...REPLACE, '--token', await fleet.token()])
  expectOk(result)
  t.match(result.stdout, /^b joined test/)
  const now = await memberOf('b')
  t.not(now?.id, old?.id)
  t.same(now?.addresses, [agent.address])
  const back = await fleet.runToEnd('b')
  t.equal(back.code, 79)
  t.match(back.stderr, /"b" was removed .*: replaced by 12D3\w+[\s\S]*HIVE_MEMBER_CUT/)
})

t.test('a member that stays away too long is removed, and told so when it returns', async t => {
  const set = await fleet.run('a', ['config', 'set', 'members.failed', 'remove-after=1s', '--reason', 'short lives'])
  t.match(expectOk(set).stdout, /^set members.failed to remove-after=1s\nindex \d+/)
  await fleet.kill('c')
  await until('c to be removed', async () => (await memberOf('c')) === undefined)
  const { stdout } = await fleet.run('a', ['log', 'tail', '-n', '3', '-o', 'json'])
  const rows = (JSON.parse(stdout) as { items: ReadonlyArray<{ type: string; actor: string; reason: string }> }).items
  t.match(rows.at(-1), {
    type: 'member-removed',
    actor: 'leader',
    reason: /unreachable since index \d+; members.failed is remove-after=1s/
  })
  const back = await fleet.runToEnd('c')
  t.equal(back.code, 79)
  t.match(back.stderr, /HIVE_MEMBER_CUT/)
})
