/** A provider sends the traffic of a reserved address to the server that has it. */

import t from 'tap'
import { assignAddress } from '../src/index.ts'
import { FakeAccount, RESERVED } from './fake-account.ts'
import { accountAt, FAKED, TOKEN } from './fake-provider.ts'

for (const provider of FAKED) {
  const open = async (token = TOKEN) => {
    const fake = await new FakeAccount(provider).listen()
    const account = accountAt(provider, fake, token)
    return {
      fake,
      [Symbol.asyncDispose]: async () => await fake[Symbol.asyncDispose](),
      assign: async (server: string, { ip = RESERVED, confirm = () => {} } = {}) =>
        await assignAddress(provider, account, ip, server, confirm)
    }
  }

  t.test(`${provider}: an address follows its node, and is left alone when it is there`, async t => {
    await using cloud = await open()
    await cloud.assign('a')
    t.equal(cloud.fake.assigned, 11)
    await cloud.assign('b')
    t.equal(cloud.fake.assigned, 12)
    const { length } = cloud.fake.changes
    await cloud.assign('b')
    t.equal(cloud.fake.changes.length, length)
  })

  t.test(`${provider}: a node whose lease has ended changes nothing`, async t => {
    await using cloud = await open()
    await cloud.assign('a')
    const confirm = (): void => {
      throw new Error('the lease has ended')
    }
    await t.rejects(cloud.assign('b', { confirm }), /the lease has ended/)
    t.equal(cloud.fake.assigned, 11)
  })

  t.test(`${provider}: errors say what is missing`, async t => {
    await using cloud = await open()
    await t.rejects(cloud.assign('c'), /named c, expected one|labelled c, expected one/)
    await t.rejects(cloud.assign('a', { ip: '203.0.113.99' }), /404|the account has 0 .* 203\.0\.113\.99/)
    await using denied = await open('another')
    await t.rejects(denied.assign('a'), /GET .*: 401/)
  })
}

for (const provider of ['digitalocean', 'hetzner'] as const) {
  t.test(`${provider}: an action that fails after it was accepted is an error`, async t => {
    await using fake = await new FakeAccount(provider).listen()
    fake.failsActions = true
    await t.rejects(
      assignAddress(provider, accountAt(provider, fake), RESERVED, 'a', () => {}),
      /action 9 has failed/
    )
  })
}
