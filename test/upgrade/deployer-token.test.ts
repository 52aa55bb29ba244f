/**
 * Goal: an agent of release 0.1.2 never takes a deployer for an operator. Method: a real agent of that release gets the
 * token from a client, and the token's request from a voter of this release.
 */
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { expectOk, freePort, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.2'])
const skip = old === null && 'the history does not contain the commit'

t.test('an agent of 0.1.2 refuses a deployer, also when another voter passes its request on', { skip }, async t => {
  const site = await startSite({
    t,
    each: name => (name === 'a' && old !== null ? { hivemind: old.hivemind } : {}),
    nodes: 'ab'
  })
  const created = await site.b.try('access-token create ci --permission deployer --apps *')
  async function deployerAt(node: string): Promise<Client> {
    const { client } = site.node(node)
    await until('the token', async () => await client.call('resource-show', { params: { name: 'access-token/ci' } }))
    const body = { on: true, listen: `127.0.0.1:${await freePort()}` }
    const {
      item: { url: addr, certificate }
    } = await client.call('https-set', { body })
    const remote = connect({ addr, certificate, token: created.stdout.trim() })
    t.teardown(() => remote.close())
    return remote
  }
  expectOk(created)
  await until('the vote of b', async () => (await site.b.client.call('access-show')).item.votes)
  await t.rejects((await deployerAt('a')).call('access-show'), { code: 'HIVE_API_UNAUTHENTICATED' })
  await t.rejects((await deployerAt('b')).askRole({ role: 'hivemind-deployer', ask: 'app-remove', on: 'a' }), {
    message: /0\.1\.2, whose agent does not know the permission deployer/
  })
})
