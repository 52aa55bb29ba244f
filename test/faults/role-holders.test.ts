/**
 * Goal: a role with one holder never works on two nodes. Method: its holder is frozen, killed and drained, and another
 * node takes over.
 */
import { hasOthersInGroup } from '@hivemind/system'
import t from 'tap'
import { Site, until } from '../rig/index.ts'
import { overlaps, RoleHolders } from '../torture/core/role-holders.ts'

const site = new Site({ t })
const holders = new RoleHolders(site)

t.before(async () => {
  await site.voters(3)
  await holders.enable()
})

t.test('a role and its script stop before another node begins, even if agent and role are frozen', async t => {
  const holder = site.node(holders.holder())
  holder.freeze()
  process.kill(Number(holders.calls().at(-1)?.pid), 'SIGSTOP')
  try {
    t.comment(`${await holders.nextHolder()} ms without a holder`)
  } finally {
    holder.thaw()
  }
  const { length } = holders.calls()
  await until('more calls of the new holder', async () => holders.calls().length > length + 100)
  t.same(overlaps(holders.calls()), [])
})

t.test('a killed agent that returns does not work under its old grant', async t => {
  const old = holders.holder()
  await site.node(old).kill()
  t.comment(`${await holders.nextHolder()} ms without a holder`)
  await site.node(old).start()
  await until('the old holder to return', async () => (await site.node(old).client.status()).health === 'healthy')
  const { length } = holders.calls()
  await until('more calls of the new holder', async () => holders.calls().length > length + 100)
  t.same(overlaps(holders.calls()), [])
})

t.test('a drained node hands over as soon as its process has ended', async t => {
  const old = holders.holder()
  const { length } = holders.calls()
  const next = holders.nextHolder()
  await site.node(old).run('node drain', old)
  const ms = await next
  t.comment(`${ms} ms without a holder`)
  t.ok(holders.calls().length > length)
  t.same(overlaps(holders.calls()), [])
})

t.test('a script that its role has left running ends when the node has no quorum', async t => {
  const holder = holders.holder()
  const group = Number(holders.calls().at(-1)?.pid)
  t.ok(hasOthersInGroup(group))
  for (const name of site.nodes.keys()) if (name !== holder) await site.node(name).kill()
  await until('the end of the script', () => !hasOthersInGroup(group))
})
