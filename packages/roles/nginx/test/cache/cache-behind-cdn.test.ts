/** Headers that a CDN adds to each request do not turn the cache off. */
import t from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

t.test('request IDs, and headers that the route replaces, do not make a request personal', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const settings = { cache: '10m', requestHeaders: ['CF-IPCountry:'] }
  await nginx.start([
    route('plain', '/', 'service:app', { cache: '10m' }),
    route('removed', '/', 'service:app', settings),
    route('read', '/', 'service:app', { ...settings, directives: ['proxy_set_header X-Country $http_cf_ipcountry'] })
  ])
  await nginx.putInstances({ 'service:app': [await nginx.serve('app')] })
  const isKept = async (host: string, header: string): Promise<boolean> => {
    await nginx.ask(host, `/${header}`, { headers: { [header]: '1' } })
    return (await nginx.ask(host, `/${header}`, { headers: { [header]: '2' } })).headers['x-cache'] === 'HIT'
  }
  t.ok(await isKept('plain', 'CF-Ray'))
  t.notOk(await isKept('plain', 'CF-IPCountry'))
  t.ok(await isKept('removed', 'CF-IPCountry'))
  t.notOk(await isKept('read', 'CF-IPCountry'))
})
