/** An address leaves a balancer that has an outage. */
import { ROUTES } from '@hivemind/contracts'
import t from 'tap'
import { READINESS, selectView } from '../src/view.ts'

const ip = '203.0.113.10'
const nodes = ['a', 'b']
const feed = (topic: string, origin: string, facts: Readonly<Record<string, unknown>>) => ({
  topic,
  origin,
  boot: 1,
  seq: 1,
  at: 1,
  facts
})

/** @param outages - of the nodes that are balancers */
function readyNodes(outages: Readonly<Record<string, string | undefined>>, check = ''): string | undefined {
  const definition = { ip, prefix: 24, nodes, check }
  const {
    addresses: [address]
  } = selectView({
    self: { id: 'a', name: 'a' },
    degraded: false,
    members: nodes.map(name => ({ id: name, name, addresses: [], reachable: true, publishes: [READINESS] })),
    resources: [{ id: 'R1', kind: 'address', name: ip, definition, tags: {}, parent: '', keys: [], version: 1 }],
    feeds: [
      ...nodes.map(node => feed(READINESS, node, { [ip]: { ready: true, problem: '' } })),
      ...Object.entries(outages).map(([node, outage]) =>
        feed(ROUTES.name, node, { outage, ports: { own: [80, 443], permitted: [] }, certificates: { index: 1 } })
      )
    ]
  })
  return address?.candidates
    .filter(({ ready }) => ready)
    .map(({ name }) => name)
    .join()
}

t.test('a balancer with an outage is not ready while another one serves', async t => {
  t.equal(readyNodes({ a: 'no HTTPS', b: undefined }), 'b')
  t.equal(readyNodes({ a: 'no HTTPS', b: undefined }, 'http://127.0.0.1/'), 'b')
})

t.test('an address stays if a move would not help its clients', async t => {
  t.equal(readyNodes({ a: 'no HTTPS', b: 'no HTTPS' }), 'a,b')
  t.equal(readyNodes({ a: 'no HTTPS' }), 'a,b', 'the other node is no balancer')
  t.equal(readyNodes({ a: 'no HTTPS', b: undefined }, 'tcp://127.0.0.1:2222'), 'a,b', 'it is for another service')
})
