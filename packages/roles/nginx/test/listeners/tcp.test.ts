/** Routes for plain TCP: which are valid, on which ports a node serves them, and what the real nginx does. */

import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { matchText, parseMatch } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'
import { config } from '../../src/config.ts'
import { guestAddresses, type LocalNode, localProblem } from '../../src/listeners/port-conflicts.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { readRoute } from '../../src/routes/route.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('options and targets for HTTP are refused on a TCP route, with the reason', async t => {
  const cases: ReadonlyArray<readonly [object, RegExp]> = [
    [{ allow: ['10.0.0.0/8'], sticky: 'address', timeoutSeconds: 5 }, /^$/],
    [{ to: ['tcp://db.test:80', 'tcp://[::1]:5432'] }, /^$/],
    [{ host: 'tcp:65536' }, /a port up to/],
    [{ host: 'tcp:05432' }, /a port up to/],
    [{ path: '/x' }, /a port up to/],
    [{ to: ['tcp://db.test'] }, /is no target/],
    [{ to: ['tcp://db.test:1/x'] }, /is no target/],
    [{ to: ['tcp://db.test:1', 'http://db.test'] }, /needs the target/],
    [{ to: ['service:db/x'] }, /without a path/],
    [{ host: 'x.test', to: ['tcp://db.test:1'] }, /needs a route such as tcp:5432/],
    [{ host: 'udp:5353' }, /^$/],
    [{ host: 'udp:5353', to: ['tcp://db.test:1'] }, /a UDP route needs/],
    [{ sticky: 'cookie' }, /cannot read cookies/],
    [{ auth: 'nginx.staff' }, /^auth: this option is for HTTP/],
    [{ directives: ['deny all'] }, /^directives: this/],
    [{ rate: '1/s' }, /^rate: this/],
    [{ test: 'GET /' }, /^test: this/]
  ]
  for (const [fields, expected] of cases) {
    const read = readRoute({ id: '', name: 'db', definition: { host: 'tcp:5432', to: ['service:db'], ...fields } })
    t.match(typeof read === 'string' ? read : '', expected, JSON.stringify(fields))
  }
})

t.test('the match of a TCP route has only a port after "tcp:"', async t => {
  const part = fc.constantFrom('0', '5', '54', '65535', '-', ';', ' x', '.', 'e1', '/x', '\n1')
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 3 }), parts => {
      const given = parts.join('')
      const isPort =
        String(Number(given)) === given && /^\d+$/.test(given) && Number(given) > 0 && Number(given) < 65_536
      try {
        return matchText(parseMatch(`tcp:${given}`)) === `tcp:${given}` && isPort
      } catch (error) {
        return error instanceof SyntaxError && !isPort
      }
    }),
    { seed: 1, numRuns: 1_000 }
  )
  t.pass()
})

t.test('a guest is still known as one while the restarted agent offers nothing yet', async t => {
  const agents = { a: { isReachable: true, boot: 2, addresses: ['192.0.2.1'] } }
  const registered = instanceAt('192.0.2.7', 5_432, 'a')
  const used = [registered, ...['192.0.2.1', '10.208.0.4'].map(host => instanceAt(host, 5_432, 'a'))]
  t.same(guestAddresses('a', used, { agents, ownGuests: [], ownServices: [registered] }), ['10.208.0.4'])
})

t.test('nginx never takes the port of a local target, or a port of the role', async t => {
  const node = (host: string, name = 'b', hosts = ['0.0.0.0']): LocalNode => ({
    name: 'a',
    hosts,
    floating: ['192.0.2.9'],
    targets: [instanceAt(host, 5_432, name)]
  })
  const settings = config.parse({ port: 80, httpsPort: 443 })
  const problem = (port: number, node: LocalNode): string =>
    localProblem({ host: `tcp:${port}` }, settings, node, '/') ?? ''
  for (const own of [node('127.0.0.9'), node('192.0.2.9'), node('192.0.2.1', 'a'), node('::1', 'b', ['::1'])])
    t.match(problem(5_432, own), /on this node belongs to/)
  t.equal(problem(5_432, node('192.0.2.1')), '')
  t.equal(problem(5_432, node('192.0.2.1', 'a', ['192.0.2.2'])), '')
  t.equal(problem(5_432, { ...node('192.0.2.1', 'a'), guests: ['192.0.2.1'] }), '', 'a guest has ports of its own')
  t.equal(problem(6_432, node('127.0.0.1')), '')
  t.match(problem(443, node('192.0.2.1')), /"httpsPort"/)
  t.match(
    localProblem({ host: 'tcp:1' }, settings, node('192.0.2.1'), '/no/module'),
    /apt-get install libnginx-mod-stream/
  )
})

t.test('nginx passes connections on as their route says', { skip }, async t => {
  /** No other test takes ports of this address. */
  const host = `127.48.${(process.pid >> 8) & 255}.${process.pid & 255}`
  /** A server that sends its name at once, and echoes what it has received when the client ends. */
  const serve = async (name: string): Promise<string> => {
    const server = createServer({ allowHalfOpen: true }, socket => {
      socket.on('error', () => {}).write(name)
      socket.pipe(socket)
    })
      .listen(0, host)
      .unref()
    await once(server, 'listening')
    return `${host}:${(server.address() as AddressInfo).port}`
  }
  const one = await serve('one')
  const two = await serve('two')
  const cases = [
    [{}, [one, two]],
    [{}, [`${host}:1`, one]],
    [{ sticky: 'address' }, [one, two]],
    [{ allow: ['127.46.0.1'] }, [one]],
    [{}, []],
    [{ timeoutSeconds: 1 }, [one]]
  ] as const
  const routes = cases.map(([options], at) => route(`tcp:${7_000 + at}`, '/', 'service:db', options))
  const nginx = new Nginx({
    tcp: routes.map(({ name }, at) => ({
      route: name,
      listen: [`${host}:${7_000 + at}`],
      closed: [],
      instances: cases[at]?.[1] ?? []
    }))
  })
  t.teardown(async () => await nginx.stop())
  await nginx.start(routes)
  const open = (at: number, localAddress = '127.46.0.1') => connect({ host, port: 7_000 + at, localAddress })
  const send = async (at: number, from?: string): Promise<string> => await text(open(at, from).end('!')).catch(() => '')
  const several = async (at: number): Promise<ReadonlySet<string>> =>
    new Set([await send(at), await send(at), await send(at), await send(at)])

  const busy = open(0)
  const [name] = await once(busy, 'data')
  t.equal(await send(0), String(name) === 'one' ? 'two!' : 'one!', 'the fewest connections')
  busy.destroy()
  t.same(await several(1), new Set(['one!']), 'another instance after a failed connect')
  t.equal((await several(2)).size, 1, 'sticky')
  t.same([await send(3), await send(3, '127.46.0.2')], ['one!', ''], 'allowed networks')
  t.equal(await send(4), '', 'no instance')
  t.equal(await text(open(5)), 'one', 'an idle connection ends')
})
