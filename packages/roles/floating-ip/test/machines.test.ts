/** Which machines of the role `fleet` get an address. */
import t from 'tap'
import { READINESS, selectView } from '../src/view.ts'

t.test('a machine that is being drained is not ready, and a spare comes before a new one only', async t => {
  const ip = '203.0.113.10'
  const machines = Object.entries({
    a: { state: 'draining' },
    b: { state: 'ready', spare: true },
    c: { state: 'ready' },
    d: { state: 'joined', reached: false }
  })
  const row = (kind: string, name: string, definition: Readonly<Record<string, unknown>>) => ({
    id: name,
    kind,
    name,
    definition,
    tags: {},
    parent: '',
    keys: [],
    version: 1
  })
  const {
    addresses: [address]
  } = selectView({
    self: { id: 'a', name: 'a' },
    degraded: false,
    members: machines.map(([name]) => ({ id: name, name, addresses: [], reachable: true, publishes: [READINESS] })),
    resources: [
      row('address', ip, { ip, prefix: 24, nodes: ['d', 'a', 'b', 'c'] }),
      ...machines.map(one => row('machine', ...one))
    ],
    feeds: machines.map(([origin]) => ({
      topic: READINESS,
      origin,
      boot: 1,
      seq: 1,
      at: 1,
      facts: { [ip]: { ready: true, problem: '' } }
    }))
  })
  t.same(
    address?.candidates.filter(({ ready }) => ready).map(({ name }) => name),
    ['c', 'b', 'd']
  )
})
