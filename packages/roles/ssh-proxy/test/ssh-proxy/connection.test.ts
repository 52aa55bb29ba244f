/** What a customer is told about the proxies. */
import t from 'tap'
import { instructionsFor, resolveService, type ServiceName } from '../../src/ssh-proxy/discovery/connection.ts'
import {
  bestHostOf,
  type Endpoint,
  isHidden,
  onlyAddressOf,
  proxyOf,
  type RunningProxy
} from '../../src/ssh-proxy/discovery/endpoints.ts'

const KEY = 'ssh-ed25519 AAAA'

function proxy(name: string, over: Partial<Endpoint> = {}, { isVoter = false, hasRoom = true } = {}): RunningProxy {
  const endpoint = {
    host: name,
    hostKey: KEY,
    isKeyShared: true,
    account: 'nobody',
    isHidden: false,
    isDraining: false,
    ...over
  }
  const addresses = [`${name}:7400`]
  const member = { id: name, name, addresses, reachable: true, isVoter, isBehindNat: endpoint.isHidden }
  return proxyOf(member, { topic: 'ssh-users', origin: name, boot: 1, seq: 1, at: 0, facts: { endpoint } }, hasRoom)
}

const told = (
  proxies: readonly RunningProxy[],
  service: ServiceName | null = null,
  targets = ['db:5432'],
  port = 2_222
) => instructionsFor({ name: 'ada', targets }, { port }, proxies, service)

t.test('the command forwards a free port to the first single target, or offers SOCKS', async t => {
  for (const [targets, forward] of [
    [['*:443', 'git:*', 'git:22'], '-L 10022:git:22'],
    [['[fd00::5]:60000'], "-L '50000:[fd00::5]:60000'"],
    [['10.0.0.0/8:22', 'ci:80-90'], '-D 1080']
  ] as const)
    t.equal(told([proxy('a')], null, [...targets]).connection?.command, `ssh -p 2222 -N ${forward} nobody@a`)
})

t.test('the notes advise a shared host key until there is one, and say how to name a key file', async t => {
  const advice = /^If there will be several proxies, set the secret ssh-proxy-host-key before/
  t.match(told([proxy('a', { isKeyShared: false })]).notes[0], advice)
  t.match(told([proxy('a'), proxy('b', { isKeyShared: false })]).notes[0], advice)
  t.match(told([proxy('a')]).notes, { length: 1, 0: /add -i FILE/ })
})

t.test('known_hosts names every port but 22, and a user with her own account logs in as herself', async t => {
  const proxies = [proxy('a', { host: '2001:db8::1', account: null })]
  t.has(told(proxies).connection, { knownHosts: `[2001:db8::1]:2222 ${KEY}`, login: 'ada' })
  t.equal(told(proxies, null, [], 22).connection?.knownHosts, `2001:db8::1 ${KEY}`)
})

t.test('without a name, the customer gets the proxy that DNS would prefer', async t => {
  const worstFirst = [
    proxy('a', { isDraining: true }),
    proxy('b', { isHidden: true }),
    proxy('c', {}, { hasRoom: false }),
    proxy('d', {}, { isVoter: true }),
    proxy('e')
  ]
  t.strictSame(
    worstFirst.map((_, at) => told(worstFirst.slice(0, at + 1)).connection?.host),
    ['a', 'b', 'c', 'd', 'e']
  )
  t.match(told(worstFirst).notes.at(-1), 'only e, one of 5 proxies')
})

t.test('the name is given only if it leads to a proxy, and all keys behind it are known', async t => {
  const a = proxy('a', { host: '192.0.2.1' })
  const old = { ...proxy('b'), endpoint: null }
  const hostFor = (proxies: readonly RunningProxy[], address: string): unknown =>
    told(proxies, { name: 'name', addresses: [address] }).connection?.host
  t.strictSame(
    [hostFor([a], '192.0.2.1'), hostFor([a], '192.0.2.9'), hostFor([a, old], '192.0.2.1')],
    ['name', '192.0.2.1', '192.0.2.1']
  )
  t.equal(await resolveService('ssh-proxy', undefined), null)
})

t.test('no proxy, or one that publishes more than an address, a key and an account, gives no command', async t => {
  t.match(told([]), { connection: null, notes: [/^No proxy is running/] })
  for (const over of [{ host: '*' }, { hostKey: `${KEY}\n* ${KEY}` }, { account: '-oProxyCommand=x' }, { host: null }])
    t.match(told([proxy('a', over)]), { connection: null, notes: [/^No proxy has reported/] }, JSON.stringify(over))
})

t.test('a proxy cannot give a host name that the log does not have for its node', async t => {
  t.equal(told([proxy('a.example', { host: 'other.example' })]).connection, null)
  t.equal(told([proxy('a.example')]).connection?.host, 'a.example')
})

t.test('clients get a public address of a node, and never a wildcard', async t => {
  t.equal(bestHostOf({ addresses: ['a.example:7400', '10.0.0.1:7400', '203.0.113.1:7400'] }), '203.0.113.1')
  t.equal(bestHostOf({ addresses: ['/dns4/a/tcp/1', '0.0.0.0:7400', 'a.example:7400'] }), 'a.example')
  t.strictSame(
    ['0.0.0.0', '::', '::1'].map(address => onlyAddressOf({ address }, 'a', {})),
    [undefined, undefined, '::1']
  )
})

t.test('a proxy behind NAT is hidden unless it listens on a public address', async t => {
  const hidden = [undefined, '192.168.1.10', '2001:db8::1'].map(address =>
    isHidden({ address }, 'a', { isBehindNat: true })
  )
  t.strictSame(hidden, [true, true, false])
  t.equal(isHidden({ address: '192.168.1.10' }, 'a', {}), false)
})
