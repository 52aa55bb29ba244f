/**
 * Goal: nodes that can only dial are full members. Method: the public voter a, b behind one router, and c and d behind
 * another. b and c have the same private address. A last host has only IPv6.
 *
 * Roles: dns.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, networkUnavailable, run, Site, until } from '../rig/index.ts'

const NODES = ['a', 'b', 'c', 'd']

t.test('members behind NAT', { skip: networkUnavailable() }, async t => {
  const routers = [
    { hosts: ['b'], subnet: '192.168.1' },
    { hosts: ['c', 'd'], subnet: '192.168.1' }
  ]
  const site = new Site({ t, network: { hosts: [...NODES, 'six'], routers } })
  const { network } = site

  const type = async (name: string, line: string): Promise<string> =>
    await site.node(name).run(line, { prefix: network.prefix(name) })
  const membersOn = async (name: string) => (await site.node(name).client.call('member-list')).items
  const settled = (): Promise<unknown> =>
    until('all nodes to see each other, and their routers', async () =>
      (await Promise.all(NODES.map(membersOn))).every(
        members =>
          members.length === NODES.length &&
          members.every(
            ({ name, condition, observedAddress }) =>
              ['self', 'alive'].includes(condition) &&
              observedAddress === (name === 'a' ? undefined : network.publicIp(name))
          )
      )
    )

  await site.init('a')

  await t.test('join, node show and doctor name NAT, and ask for no open port', async t => {
    for (const name of ['b', 'c', 'd']) {
      const { result } = await site.tryJoin(name, 'a', ['--token', await site.token()])
      t.match(expectOk(result).stderr, `behind NAT, seen as ${network.publicIp(name)}`)
    }
    await settled()
    t.match(await type('c', 'node show b'), `192.168.1.1:7400 (behind NAT, seen as ${network.publicIp('b')})`)
    t.match(
      (await site.b.try('doctor', { prefix: network.prefix('b') })).stdout,
      /behind NAT, .* it needs no open port/
    )
    for (const name of NODES) t.strictSame((await site.node(name).client.status()).addressErrors, [])
  })

  await t.test('neighbours connect directly, and the others ask each other through the voter', async t => {
    await type('a', 'role enable dns --on b --config {"zone":"hive.internal","listen":"127.0.0.1:5353"}')
    t.match(await type('c', 'dns records'), 'b.node')
    t.strictSame(
      (await membersOn('c'))
        .filter(({ connected }) => connected)
        .map(({ name }) => name)
        .sort(),
      ['a', 'd']
    )
  })

  await t.test('a restart of a member or of the voter is no failure', async t => {
    for (const name of ['b', 'a']) {
      await type(name, 'agent stop')
      await site.node(name).start()
      await settled()
    }
    for (const name of NODES)
      t.equal((await site.a.client.call('member-why', { params: { name } })).item.failure, null, name)
    t.notMatch(readFileSync(join(site.c.dataDir, 'agent.log'), 'utf8'), /^(?=.*"name":"b").*peer is unreachable/m)
  })

  await t.test('all nodes follow the new address of a router', async t => {
    network.renumberRouter('b')
    await settled()
    t.match(await type('d', 'dns records'), 'b.node')
  })

  await t.test('a member that is killed is declared failed', async t => {
    await site.b.kill()
    const why = async () => (await site.a.client.call('member-why', { params: { name: 'b' } })).item
    await until('the failure of b', async () => (await why()).failure?.returned === null)
    t.equal((await why()).failure?.stopped, false)
  })

  await t.test('a host with only IPv6 is told that the voter listens only on IPv4, and the remedy works', async t => {
    network.configure('six', 'address flush dev eth0 scope global')
    network.configure('six', 'address add 2001:db8::6/64 dev eth0 nodad')
    network.configure('a', 'address add 2001:db8::1/64 dev eth0 nodad')
    const { dataDir, prefix } = await site.add('six')
    const words = ['join', '[2001:db8::1]', '--name', 'six', '--data-dir', dataDir, '--token', await site.token()]
    t.match((await run(words, undefined, { prefix })).stderr, 'has only IPv6, and an agent listens only on IPv4')
    await type('a', 'agent stop')
    await type('a', `agent start --listen [::]:7400 --advertise ${network.ip('a')},[2001:db8::1]`)
    site.a.adoptAgent()
    expectOk(await run(words, undefined, { prefix }))
    site.node('six').adoptAgent()
  })
})
