/** The client finds its agent by explicit options first, and otherwise by the environment. */
import t from 'tap'
import { parseAddress, resolveAddress } from '../src/internal.ts'

t.test('an address comes before a directory, and both before the environment', async t => {
  const env = { HIVEMIND_ADDR: 'unix:///e/agent.sock', HIVEMIND_DATA_DIR: '/d' }
  t.equal(resolveAddress({ addr: 'http://127.0.0.1:1', dataDirectory: '/x' }, env), 'http://127.0.0.1:1')
  t.equal(resolveAddress({ dataDirectory: '/x/' }, env), 'unix:///x/agent.sock')
  t.equal(resolveAddress({}, env), 'unix:///e/agent.sock')
  t.equal(resolveAddress({}, { HIVEMIND_DATA_DIR: '/d' }), 'unix:///d/agent.sock')
  t.throws(() => resolveAddress({}, {}), { code: 'HIVE_API_ADDRESS' })
})

t.test('paths of sockets, URLs and host:port are addresses, nothing else is', async t => {
  t.same(parseAddress('/run/agent.sock'), { type: 'unix', path: '/run/agent.sock' })
  t.same(parseAddress(' 127.0.0.1:7480\r\n'), { type: 'tcp', host: '127.0.0.1', port: 7480 })
  t.same(parseAddress('http://localhost'), { type: 'tcp', host: 'localhost', port: 80 })
  t.same(parseAddress('unix:///run/agent.sock'), { type: 'unix', path: '/run/agent.sock' })
  t.same(parseAddress('http://127.0.0.1:7480'), { type: 'tcp', host: '127.0.0.1', port: 7480 })
  t.same(parseAddress('http://[::1]:7480/'), { type: 'tcp', host: '::1', port: 7480 })
  t.same(parseAddress('https://10.0.0.1:7443'), { type: 'https', host: '10.0.0.1', port: 7443 })
  t.same(parseAddress('https://hive.example'), { type: 'https', host: 'hive.example', port: 443 })
  for (const wrong of [
    '',
    'unix://',
    'https://',
    'http://',
    'ftp://127.0.0.1:21',
    'http://h/path',
    'http://h?x=1',
    '127.0.0.1'
  ]) {
    t.throws(() => parseAddress(wrong), { code: 'HIVE_API_ADDRESS' }, wrong)
  }
})
