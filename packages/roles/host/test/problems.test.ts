/** The problems of services, with a real server for those that others cannot reach. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import t from 'tap'
import { LoopbackCheck } from '../src/loopback-check.ts'
import { serviceProblems } from '../src/problems.ts'
import { type Health, initialHealth, isFlapping, nextHealth, service } from '../src/service.ts'

const server = createServer(socket => socket.destroy()).listen(0, '127.0.0.1')
await once(server, 'listening')
t.teardown(() => server.close())
const { port } = server.address() as AddressInfo

const script = { check: { type: 'script', argv: ['x'] } }
const CASES: ReadonlyArray<readonly [string, node: string, more: object, Partial<Health>, RegExp]> = [
  ['a server at the address of its node', '127.0.0.1', {}, {}, /^$/],
  ['a server on 127.0.0.1 only', '127.0.0.2', {}, {}, /^loopback-only: .*clients connect to 127.0.0.2/],
  ['one that is registered so', '127.0.0.2', { address: '127.0.0.1' }, {}, /^$/],
  ['one that was not checked yet', '127.0.0.2', {}, { state: 'unknown' }, /^$/],
  ['a failing check', '127.0.0.2', {}, { state: 'failing', reason: 'HTTP 503' }, /^check-fails: .*HTTP 503$/],
  [
    'a script that prints a secret',
    '127.0.0.2',
    script,
    { state: 'failing', reason: 'it exited with 1: pw' },
    /with 1$/
  ]
]
for (const [what, node, more, over, expected] of CASES) {
  t.test(what, async t => {
    const health: Health = { state: 'passing', against: 0, reason: '', since: 1, ...over }
    const found = await new LoopbackCheck().examine(
      [{ service: service.parse({ name: 'shop', port, ...more }), health }],
      [node]
    )
    t.match(
      serviceProblems(found, 'a')
        .map(({ type, cause }) => `${type}: ${cause}`)
        .join('\n'),
      expected
    )
  })
}

t.test('headers are advised only while the last result asks for one', async t => {
  const shop = service.parse({ name: 'shop', port, check: { type: 'http', url: 'http://127.0.0.1/' } })
  const remedyAt = (health: Health) => serviceProblems([{ service: shop, health, refusedAt: null }], 'a')[0]?.remedy
  const refused = nextHealth(initialHealth(shop, 0), { ok: false, reason: 'HTTP 400', needsHeader: true }, shop, 1)
  t.match(remedyAt(refused), /--check-header/)
  t.match(remedyAt(nextHealth(refused, { ok: false, reason: 'HTTP 503' }, shop, 2)), /^Start the service/)
})

t.test('a server that moves to 127.0.0.1 is found at the next look, and is left alone before', async t => {
  let connections = 0
  const moving = createServer(socket => {
    connections++
    socket.destroy()
  }).listen(0, '127.0.0.2')
  await once(moving, 'listening')
  t.teardown(() => moving.close())
  const { port } = moving.address() as AddressInfo
  const health: Health = { state: 'passing', against: 0, reason: '', since: 1 }
  const check = new LoopbackCheck()
  const services = [{ service: service.parse({ name: 'shop', port }), health }]
  const look = async () => await check.examine(services, ['127.0.0.2'])

  for (let nth = 0; nth < 3; nth++) t.equal((await look())[0]?.refusedAt, null)
  // Connections are accepted in order, so all probes have been counted when this one ends.
  await once(connect(port, '127.0.0.2').resume(), 'close')
  t.equal(connections, 2)

  await once(moving.close(), 'close')
  await once(moving.listen(port, '127.0.0.1'), 'listening')
  t.equal((await look())[0]?.refusedAt, '127.0.0.2')
})

t.test('a recovering check is reported with its last failure', async t => {
  const shop = service.parse({ name: 'shop', port, check: { type: 'tcp', port } })
  const failed = nextHealth(initialHealth(shop, 0), { ok: false, reason: 'HTTP 503' }, shop, 1)
  const health = nextHealth(failed, { ok: true, reason: 'HTTP 200' }, shop, 2)
  t.equal(
    serviceProblems([{ service: shop, health, refusedAt: null }], 'a')[0]?.cause,
    'service shop on a fails its check: HTTP 503'
  )
})

t.test('a check flaps while three of its failures began in the last five minutes', async t => {
  t.same([isFlapping([1, 2], 3), isFlapping([1, 2, 3], 300_000), isFlapping([1, 2, 3], 300_001)], [false, true, false])
})
