/**
 * Goal: nodes find each other by the addresses that their machines really have: with several network cards, without
 * IPv4, when they listen on all interfaces, and after an address has changed. Method: real agents on hosts in network
 * namespaces, whose addresses the test changes.
 */
import t from 'tap'
import { type Node, networkUnavailable, Site, until } from '../rig/index.ts'

t.test('agents on hosts with real addresses', { skip: networkUnavailable() }, async t => {
  const site = new Site({ t, network: { hosts: ['a', 'b', 'c', 'cards', 'six', 'lone', 'nat'] } })
  const { network } = site

  /** Run `init` or `join` on a host. */
  const create = async (name: string, words: readonly string[]): Promise<Node> => {
    const node = await site.add(name)
    await node.run(words, '--name', name, { prefix: node.prefix })
    return node.adoptAgent()
  }
  const addressOf = async (via: string, name: string): Promise<string | undefined> =>
    (await site.node(via).client.members()).find(member => member.name === name)?.addresses.join()
  const becomesLeader = async (): Promise<unknown> =>
    await until('a leader that reaches all voters', async () => {
      const { client } = await site.leader()
      return (await client.status()).quorum.reachable === 3
    })

  await t.test('a node with two cards advertises the address of the default route', async t => {
    for (const command of [
      'address flush dev eth0',
      'address add 169.254.9.9/16 dev eth0',
      'link add eth1 type veth peer name eth2',
      'link set eth1 up',
      'link set eth2 up',
      'address add 198.19.0.4/24 dev eth1',
      'route add default dev eth1'
    ])
      network.configure('cards', command)
    await create('cards', ['init'])
    t.equal(await addressOf('cards', 'cards'), '198.19.0.4:7400')
    await site.node('cards').kill()
    site.nodes.delete('cards')
  })

  await t.test('a node without IPv4 advertises its IPv6 address', async t => {
    network.configure('six', 'address flush dev eth0')
    network.configure('six', 'address add fd00::5/64 dev eth0 nodad')
    await create('six', ['init'])
    t.equal(await addressOf('six', 'six'), '[fd00::5]:7400')
    await site.node('six').kill()
    site.nodes.delete('six')
  })

  await t.test('a node without a default route follows its device, also while it is off', async t => {
    await create('lone', ['init'])
    await site.node('lone').kill()
    network.configure('lone', 'address flush dev eth0')
    network.configure('lone', 'address add 198.19.1.4/24 dev eth0')
    await site.node('lone').start()
    t.same((await site.node('lone').client.status()).agent.advertise, ['198.19.1.4:7400'])
  })

  await t.test('a node reports a lost address that it cannot replace', async () => {
    network.configure('lone', 'address flush dev eth0')
    await until('the problem', async () =>
      (await site.node('lone').client.call('problem-list')).items.some(({ type }) => type === 'address-lost')
    )
    await site.node('lone').kill()
    site.nodes.delete('lone')
  })

  await t.test('a node with --advertise that started without a link listens there when it comes', async () => {
    network.setLink('nat', 'down')
    const { client } = await create('nat', ['init', '--advertise', 'localhost:7401'])
    network.setLink('nat', 'up')
    await until('it to listen', async () => (await client.status()).agent.listen.join().includes(network.ip('nat')))
    await site.node('nat').kill()
    site.nodes.delete('nat')
  })

  await t.test('voters that listen on all interfaces find each other after a restart', async t => {
    await create('a', ['init', '--listen', '0.0.0.0:7400'])
    for (const name of ['b', 'c']) {
      const token = await site.token(['--voter'])
      await create(name, ['join', network.address('a'), '--token', token, '--voter', '--listen', '0.0.0.0:7400'])
    }
    for (const name of ['a', 'b', 'c']) t.equal(await addressOf('a', name), network.address(name))
    const { name } = await site.leader()
    await site.node(name).restart()
    await becomesLeader()
  })

  await t.test('other nodes learn the new address of a machine while the agent runs', async t => {
    network.configure('c', 'address flush dev eth0')
    network.configure('c', 'address add 198.18.0.33/24 dev eth0')
    await until('the log to have the new address', async () => (await addressOf('a', 'c')) === '198.18.0.33:7400')
    await becomesLeader()
    t.ok((await site.c.client.log.append({ type: 'here', payload: 'c' })).index > 0)
  })
  await t.test('voters that all moved while they were off meet through one of them', async t => {
    const names = ['a', 'b', 'c']
    for (const name of names) await site.node(name).run('agent stop')
    for (const [at, name] of names.entries()) {
      network.configure(name, 'address flush dev eth0')
      network.configure(name, `address add 198.18.0.${50 + at}/24 dev eth0`)
    }
    for (const name of names) await site.node(name).start()
    await site.b.run('agent start --peer 198.18.0.50:7400,198.18.0.52:7400')
    await becomesLeader()
    for (const [at, name] of names.entries())
      await until(`the address of ${name}`, async () => (await addressOf('c', name)) === `198.18.0.${50 + at}:7400`)
    t.ok((await site.a.client.log.append({ type: 'here', payload: 'a' })).index > 0)
  })
})
