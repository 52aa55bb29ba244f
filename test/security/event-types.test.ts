/**
 * Goal: only an admin gets an admin-only event to a consumer, and nobody appends one that fails its schema. Method:
 * every kind of caller tries it, at the voter `a` and at the plain member `b`.
 */
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { typeAt } from '../rig/fixtures/roles/ledger.ts'
import { problemOf, Recorder } from '../rig/fixtures/roles/recorder.ts'
import { expectOk, freePort, run, Site } from '../rig/index.ts'

const site = new Site({ t })
const asAdmin = async (line: string) => expectOk(await typeAt(site, 'a', line)).stdout.trim()
const want = (client: Client, name: unknown) => client.log.append({ type: 'wanted', payload: { name } as never })

const users = new Recorder(site, 'users', { events: '[WANTED]', definition: 'events: [WANTED]' })
const other = new Recorder(site, 'other', {
  events: '[WANTED]',
  definition: `proposes: { events: [WANTED] }, asks: {
    forge: sdk.defineAsk(z.object({}), (_input, { propose }) => propose({
      type: 'event-appended', body: { event: 'wanted', payload: { name: 'role' }, permission: 'admin' }
    }), { needs: 'admin' })
  }`
})

const { client: voter } = await site.init('a')
const { client: member, dataDir } = await site.join('b', 'a')
const operator = await asAdmin('access-token create o --permission operator')
const admin = await asAdmin('access-token create d --permission admin')

t.test('a consumer stops at an event that anybody could have appended', async t => {
  await want(member, 'early')
  await asAdmin(`role enable ${other.source} --on a`)
  t.match((await problemOf(site, 'a', 'consumer-stopped', 'other')).cause, /no role declares the type/)
  await asAdmin(`role enable ${users.source}`)
  t.match((await problemOf(site, 'a', 'consumer-stopped', 'users')).cause, /was declared later/)
  await asAdmin('role seek users all --to next --yes')
})

t.test('a plain node, an operator and another role are refused', async t => {
  const refusal = { code: 'HIVE_EVENT_FORBIDDEN', message: /wanted needs the permission admin/ }
  await t.rejects(want(member, 'member'), refusal)
  t.match((await typeAt(site, 'a', 'role ask other forge')).stderr, refusal.message)
  for (const [name, client] of Object.entries({ voter, member })) {
    const { item } = await client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
    const remote = (token: string): Client => {
      const made = connect({ addr: item.url, certificate: item.certificate, token })
      t.teardown(() => made.close())
      return made
    }
    await t.rejects(want(remote(operator), 'operator'), refusal)
    await want(remote(admin), name)
  }
  const words = ['log', 'append', '--type', 'wanted', '{"name":"socket"}', '--data-dir', dataDir]
  t.match(await run(words, undefined, { env: { HIVEMIND_TOKEN: operator } }), { code: 4, stderr: refusal.message })
  expectOk(await run(words, undefined, { env: { HIVEMIND_TOKEN: admin } }))
  t.equal(await users.through('socket'), 'wanted voter, wanted member, wanted socket')
})

t.test('a wrong payload is refused by its field, and its neighbours in a batch are appended', async t => {
  const refusal = { code: 'HIVE_EVENT_INVALID', message: /^payload\.name of wanted is 5/ }
  await t.rejects(voter.call('log-append', { body: { events: [{ type: 'wanted', payload: { name: 5 } }] } }), refusal)
  await Promise.all([want(voter, 'x'), t.rejects(want(voter, 5), refusal), want(voter, 'y')])
  t.match(await users.through('y'), /socket, wanted x, wanted y$/)
})

t.test('the type stays closed while its role is disabled', async t => {
  await asAdmin('role disable users --yes')
  await t.rejects(want(member, 'late'), { code: 'HIVE_EVENT_FORBIDDEN' })
})
