/**
 * The rendered locations for servers with a certificate. No test can run such a server, since nginx would have to trust
 * it.
 */
import t from 'tap'
import { locationsOf } from '../../src/nginx/location.ts'
import { readRoute } from '../../src/routes/route.ts'

function hostsOf(to: string): readonly string[] {
  const route = readRoute({ id: 'R1', name: 'r', definition: { host: 'x.test', to: [to] } })
  if (typeof route === 'string') throw new Error(route)
  return [...locationsOf(route, false).matchAll(/proxy_set_header "?Host"? "?(.*?)"?;/g)].map(([, host = '']) => host)
}

t.test('buckets and servers with a certificate get their own name, once', async t => {
  t.same(hostsOf('bucket:https://store.test/shop'), ['store.test'])
  t.same(hostsOf('bucket:http://store.test:81/shop'), ['store.test:81'])
  t.same(hostsOf('https://store.test'), ['store.test'])
  t.same(hostsOf('https://[::1]:8443'), ['[::1]:8443'])
})
