/**
 * Goal: a role with one holder never works on two nodes. Method: its holder is frozen, killed and drained, and another
 * node takes over.
 */
import { hasOthersInGroup } from '@hivemind/system'
import t from 'tap'
import { expectOk, Fleet, until } from '../rig/fleet.ts'
import { overlaps, RoleHolders } from '../torture/core/role-holders.ts'

const fleet = new Fleet()
const holders = new RoleHolders(fleet)
t.teardown(() => fleet.stop())

t.before(async () => {
  await fleet.voters(3)
  await holders.enable()
})

t.test('a role and its script stop before another node begins, even if agent and role are frozen', async t => {
  const { pid } = fleet.agent(holders.holder())
  process.kill(pid, 'SIGSTOP')
  process.kill(Number(holders.calls().at(-1)?.pid), 'SIGSTOP')
  try {
    t.comment(`${await holders.nextHolder()} ms without a holder`)
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  const { length } = holders.calls()
  await until('more calls of the new holder', async () => holders.calls().length > length + 100)
  t.same(overlaps(holders.calls()), [])
})

t.test('a killed agent that returns does not work under its old grant', async t => {
  const old = holders.holder()
  await fleet.kill(old)
  t.comment(`${await holders.nextHolder()} ms without a holder`)
  await fleet.start(old)
  await until('the old holder to return', async () => (await fleet.agent(old).client.status()).health === 'healthy')
  const { length } = holders.calls()
  await until('more calls of the new holder', async () => holders.calls().length > length + 100)
  t.same(overlaps(holders.calls()), [])
})

t.test('a drained node hands over as soon as its process has ended', async t => {
  const old = holders.holder()
  const { length } = holders.calls()
  const next = holders.nextHolder()
  expectOk(await fleet.run(old, ['node', 'drain', old]))
  const ms = await next
  t.comment(`${ms} ms without a holder`)
  t.ok(holders.calls().length > length)
  t.same(overlaps(holders.calls()), [])
})

t.test('a script that its role has left running ends when the node has no quorum', async t => {
  const holder = holders.holder()
  const group = Number(holders.calls().at(-1)?.pid)
  t.ok(hasOthersInGroup(group))
  for (const name of fleet.agents.keys()) if (name !== holder) await fleet.kill(name)
  await until('the end of the script', () => !hasOthersInGroup(group))
})
