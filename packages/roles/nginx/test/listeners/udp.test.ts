/** Routes for UDP: their instances and ports, and what the real nginx does. */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { ROUTES } from '@hivemind/contracts'
import t from 'tap'
import { config } from '../../src/config.ts'
import { InstanceTests } from '../../src/instances/instance-tests.ts'
import { Listeners } from '../../src/listeners/listeners.ts'
import { instancesOf } from '../../src/routes/groups.ts'
import { permissionProblem } from '../../src/routes/permissions.ts'
import { selectView, type View } from '../../src/view.ts'
import { Nginx, route, skip } from '../nginx.ts'

/** No other test takes ports of this address. */
const host = `127.49.${(process.pid >> 8) & 255}.${process.pid & 255}`
const settings = config.parse({ port: 7_000, address: host })
const self = { id: 'a', name: 'a' }
const directory = t.testdir()
process.chdir(directory)

async function bound(address: string, port = 0): Promise<Socket> {
  const socket = createSocket('udp4').bind(port, address).unref()
  await once(socket, 'listening')
  return socket
}

/** @param instances - of the service `dns`, by their names */
function viewOf(routes: readonly object[], instances: Readonly<Record<string, object>>): View {
  const facts = Object.fromEntries(
    Object.entries(instances).map(([name, fields]) => [
      `service/dns/${name}`,
      { address: host, protocol: 'udp', tags: [], health: 'passing', ...fields }
    ])
  )
  return selectView(
    {
      self,
      degraded: false,
      members: [{ ...self, addresses: [`${host}:7946`], reachable: true, publishes: ['services', ROUTES.name] }],
      feeds: [{ topic: 'services', origin: 'a', boot: 1, seq: 1, at: 1, facts }],
      resources: routes.map((fields, at) => ({
        id: `R${at}`,
        kind: 'route',
        name: `r${at}`,
        tags: {},
        parent: '',
        keys: [],
        version: 1,
        definition: { to: ['service:dns'], ...fields }
      }))
    },
    settings
  )
}

async function plan(view: View, listeners = new Listeners()) {
  const context = { config: settings, self, again: () => {} } as unknown as Parameters<Listeners['plan']>[1]
  const pools = new InstanceTests().admit(view.routes, view.services, {})
  return (await listeners.plan(view, context, one => instancesOf(one, pools))).settings.tcp ?? []
}

t.test('a low UDP port needs a permit, and the ports of guest networks are never permitted', async t => {
  const problem = (match: string, ...tcpPermitted: string[]): string | null =>
    permissionProblem(route(match, '/', 'service:dns'), config.parse({ tcpPermitted }))
  t.match(problem('udp:53', 'tcp:53'), /add udp:53 to the "tcpPermitted" setting/)
  t.equal(problem('udp:53', 'udp:53'), null)
  for (const match of ['udp:4789', 'udp:7457']) t.match(problem(match, match), /reserved/)
})

t.test('a UDP route conflicts only with other uses of its port for UDP', { skip }, async t => {
  const other = await bound(host, 7_101)
  const listeners = new Listeners()
  const view = viewOf(
    [7_000, 7_101, 7_102, 7_103].map(port => ({ host: `udp:${port}` })),
    { one: { port: 7_102 }, two: { port: 7_103, protocol: 'tcp' } }
  )
  await plan(view, listeners)
  other.close()
  t.match(
    view.routes.map(one => listeners.refusal(one) ?? 'served'),
    ['served', /another program listens/, /belongs to a service/, 'served']
  )
})

t.test('nginx passes datagrams to the admitted and healthy instances for UDP', { skip }, async t => {
  const senders = new Set<string>()
  /** It answers with its name, and the port of the session. */
  const serve = async (name: string): Promise<number> => {
    const socket = await bound(host)
    socket.on('message', (text, { port, address }) => {
      senders.add(String(text))
      socket.send(`${name} ${port}`, port, address)
    })
    return socket.address().port
  }
  const view = viewOf(
    [
      {
        host: 'udp:7001',
        allow: ['127.46.0.1'],
        timeoutSeconds: 5,
        groups: [{ name: 'all', weight: 1, instances: ['good', 'sick', 'tcp'] }]
      },
      { host: 'tcp:7001', to: ['service:db'] }
    ],
    {
      good: { port: await serve('good') },
      sick: { port: await serve('sick'), health: 'failing' },
      tcp: { port: await serve('tcp'), protocol: 'tcp' },
      waiting: { port: await serve('waiting') }
    }
  )
  const tcp = await plan(view)
  const nginx = new Nginx({ tcp })
  t.teardown(async () => await nginx.stop())
  await nginx.start(view.routes)
  const ask = async (client: Socket): Promise<string> => {
    client.ref().send('allowed', 7_001, host)
    const [answer] = await once(client, 'message')
    client.unref()
    return String(answer)
  }
  const client = await bound('127.46.0.1')
  const stranger = await bound('127.46.0.2')
  stranger.send('stranger', 7_001, host)
  const answers = new Set<string>()
  for (let round = 0; round < 20; round++) answers.add(await ask(client))
  t.equal(answers.size, 1, 'a client keeps its session')
  for (let round = 0; round < 4; round++) t.match(await ask(await bound('127.46.0.1')), /^good /)
  t.same([...senders], ['allowed'])
  await nginx.reload([...view.routes, route('x.test', '/', 'service:web')])
  const again = setInterval(() => client.send('allowed', 7_001, host), 100)
  t.match(await ask(client), /^good /, 'after a reload')
  clearInterval(again)

  process.chdir(nginx.directory)
  t.same(await plan(view), tcp, 'its own sockets are not in the way')
  process.chdir(directory)
})
