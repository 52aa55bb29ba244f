import { createIdentity } from '@hivemind/net'
import t from 'tap'
import { toMultiaddr, toText } from '../src/addresses.ts'

t.test('addresses are converted to multiaddrs and back', async t => {
  const texts = {
    '127.0.0.1:7400': '/ip4/127.0.0.1/tcp/7400',
    '[::1]:7400': '/ip6/::1/tcp/7400',
    'a.example:1': '/dns/a.example/tcp/1',
    '0.0.0.0:0': '/ip4/0.0.0.0/tcp/0',
    '[fe80::1]:65535': '/ip6/fe80::1/tcp/65535'
  }
  for (const [text, multiaddr] of Object.entries(texts)) {
    t.equal(toMultiaddr(text).toString(), multiaddr)
    t.equal(toText(toMultiaddr(text)), text)
    t.equal(toText(toMultiaddr(multiaddr)), text)
  }
})

t.test('the expected identity replaces the one in the address', async t => {
  const a = await createIdentity()
  const b = await createIdentity()
  t.equal(toMultiaddr(`/ip4/1.2.3.4/tcp/5/p2p/${a.id}`, b.id).toString(), `/ip4/1.2.3.4/tcp/5/p2p/${b.id}`)
})

t.test('invalid addresses are rejected', async t => {
  const invalid = ['', 'host', ':5', 'host:', 'host:65536', '::1:5', '[1.2.3.4]:5', '[::1]', 'a b:5', '/ip4/1.2.3.4']
  for (const text of [...invalid, '/nonsense/1', `${'a'.repeat(300)}:5`])
    t.throws(() => toMultiaddr(text), { code: 'HIVE_NET_ADDRESS' }, text.slice(0, 20))
})
