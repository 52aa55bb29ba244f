/** A change that takes a valid certificate from a route is refused. */
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { NEW } from '../src/certificate.ts'
import { config } from '../src/config.ts'
import { role } from '../src/index.ts'

const rowOf = (kind: string, name: string, definition: Record<string, unknown>) => ({
  id: `R${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})
const issued = (name: string, ...names: string[]) =>
  rowOf('certificate', name, { ...NEW, names, issuedAt: '2020-01-01T00:00:00Z', expiresAt: '2999-01-01T00:00:00Z' })

const both = issued('both', 'a.example.com', 'b.example.com')
const routes = ['a.example.com', 'b.example.com'].map(host => rowOf('route', host, { host }))
const cluster = harness({ ...role, reconcile: async () => {} }, { config: {} }).grant()
cluster.apply({ resources: [both, issued('spare', 'b.example.com'), ...routes] })
t.teardown(async () => await cluster.stop())

t.test('the hosts that lose their only certificate are named', async t => {
  const loss = {
    kind: 'unprotects',
    name: 'a.example.com',
    text: 'leaves the route of a.example.com without a valid certificate',
    remedy: 'First add or import another certificate for that host.'
  }
  t.strictSame(await cluster.lossesOfAsk('certificate-remove', { certificate: 'both' }), [loss])
  t.strictSame(await cluster.losses({ type: 'resource', before: both, after: issued('both', 'b.example.com') }), [loss])
  await t.rejects(cluster.ask('certificate-remove', { certificate: 'both' }), { code: 'HIVE_LOSS_REFUSED' })
  t.strictSame(await cluster.lossesOfAsk('certificate-remove', { certificate: 'spare' }), [])
})

t.test('a private host, for which nothing can be ordered, loses its imported certificate too', async t => {
  const wiki = issued('wiki', 'wiki.internal')
  const own = harness({ ...role, reconcile: async () => {} }, { config: {} }).grant()
  t.teardown(async () => await own.stop())
  own.apply({ resources: [wiki, rowOf('route', 'wiki.internal', { host: 'wiki.internal' })] })
  await t.rejects(own.ask('certificate-remove', { certificate: 'wiki' }), { code: 'HIVE_LOSS_REFUSED' })
})

t.test('only a change to a staging CA warns about renewals', async t => {
  const changeTo = async (directory: string) =>
    await cluster.losses({ type: 'settings', config: config.parse({ directory }) })
  t.match(await changeTo('https://staging.ca.test/'), [/renews both next time with a staging CA/, /renews spare/])
  t.strictSame(await changeTo('https://ca.test/'), [])
})
