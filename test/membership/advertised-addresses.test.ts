/**
 * Goal: members find a node that restarts at another address, also a voter, without edited files; a node can be
 * renamed; if two agents run with one identity, the one that started first stays. Method: real agents; data directories
 * are copied and started beside the original.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, freePort, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: { a: {}, b: {}, c: {}, d: { voter: false } } })

const seenFrom = async (via: string, name: string) =>
  (await site.node(via).client.members()).find(member => member.name === name)

/** Stop an agent gracefully and start it on another port. */
async function moves(name: string): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`
  await site.node(name).run('agent stop')
  await site.node(name).run('agent start --listen', address)
  site.node(name).adoptAgent()
  return address
}

t.test('all members find a member and a voter at their new addresses, which are in the log', async t => {
  for (const name of ['d', 'b']) {
    const address = await moves(name)
    for (const via of ['a', 'c', 'd']) {
      await until(`${via} to know where ${name} is`, async () => {
        const seen = await seenFrom(via, name)
        return seen?.addresses.join() === address && (seen.condition === 'alive' || seen.condition === 'self')
      })
    }
    const index = await site.node(name).client.log.append({ type: 'here', payload: address })
    t.ok(index.index > 0)
  }
  t.equal((await site.b.client.status()).quorum.reachable, 3)
})

t.test('a renamed node gives up its old name', async t => {
  const result = await site.a.try('node rename d depot --reason moved')
  t.match(expectOk(result).stdout, /^renamed d to depot\nindex \d+/)
  await until('d to know its name', async () => (await site.d.client.status()).name === 'depot')
  const taken = await site.a.try('node rename depot b')
  t.equal(taken.code, 6)
  t.match(taken.stderr, /HIVE_NAME_TAKEN: "b" is held by/)
})

/** Copy a data directory without the files of the running process, and give it another port. */
async function copied(name: string, copy: string): Promise<string> {
  const agent = await site.add(copy)
  cpSync(site.node(name).dataDir, agent.dataDir, { recursive: true, filter: path => !path.endsWith('.sock') })
  for (const file of ['agent.pid', 'db/LOCK']) rmSync(join(agent.dataDir, file), { force: true })
  return agent.address
}

t.test('an outdated copy exits when it starts beside the original', async t => {
  const address = await copied('d', 'old')
  for (let lives = 2; lives > 0; lives--) {
    await site.d.restart()
  }
  await until('it to be connected', async () => (await seenFrom('a', 'depot'))?.connected)
  const settings = join(site.node('old').dataDir, 'agent.json')
  writeFileSync(settings, JSON.stringify({ ...JSON.parse(readFileSync(settings, 'utf8')), listen: [address] }))
  const { code, stderr } = await site.node('old').runToEnd()
  t.equal(code, 79)
  t.match(stderr, /HIVE_AGENT_CLONED/)
  t.equal((await site.d.client.status()).phase, 'member')
})
