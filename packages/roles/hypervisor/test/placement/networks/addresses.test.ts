/** Goal: guests and nodes get free addresses, each only once, in one pass. Method: random clusters from seeds. */
import type { MemberRow, ResourceRow } from '@hivemind/role'
import t from 'tap'
import { AddressAssigner } from '../../../src/placement/addresses.ts'
import { resourceProblem } from '../../../src/placement/checks/resources.ts'
import { trackPlacement } from '../../../src/placement/view.ts'
import { type Network, readNetwork } from '../../../src/shared/network.ts'
import { addressOf, numberOf } from '../../../src/shared/subnet.ts'
import { randomFrom } from '../../model/random.ts'

const SEEDS = Number(process.env['ADDRESS_SEEDS'] ?? 30)
const none = { put: [], drop: [] }

const row = (kind: string, id: string, definition: object): ResourceRow => ({
  id,
  kind,
  name: id,
  definition: definition as ResourceRow['definition'],
  tags: {},
  parent: '',
  keys: [],
  version: 1
})
const member = (id: string): MemberRow => ({
  id,
  name: id,
  addresses: [],
  reachable: true,
  publishes: ['hypervisors']
})

const view = (rows: readonly ResourceRow[], nodes: readonly string[] = []) => {
  const tracker = trackPlacement()
  tracker.apply({ members: { put: nodes.map(member), drop: [] }, resources: { put: rows, drop: [] }, feeds: none })
  return tracker.view({ self: { id: 'A', name: 'a' }, degraded: false })
}
const lan = row('network', 'lan', { subnet: '10.20.0.0/16', gateway: '10.20.0.1' })
const guest = (id: string, ...cards: ReadonlyArray<object>): ResourceRow =>
  row('vm', id, { networks: cards.map(card => ({ network: 'lan', ...card })) })

/** What the log would have after these writes. */
const written = (
  rows: readonly ResourceRow[],
  { cards, added }: ReturnType<AddressAssigner['assign']>
): readonly ResourceRow[] => [
  ...rows.map(one =>
    cards.has(one.id) ? { ...one, definition: { ...one.definition, networks: cards.get(one.id) } } : one
  ),
  ...added.map(one => row('network-address', `${one.network}.${one.node}`, one))
]

const allAddresses = (rows: readonly ResourceRow[]): readonly string[] =>
  rows.flatMap(({ kind, definition }) =>
    kind === 'vm'
      ? (definition['networks'] as ReadonlyArray<{ readonly address: string }>).map(({ address }) => address)
      : [definition['address'], definition['gateway']].filter(one => typeof one === 'string')
  )

t.test('neither a guest nor a node gets the address that a stopped service keeps', async t => {
  const reservations = [{ application: 'shop', service: 'db', address: '10.20.0.2', mac: '02:00:00:00:00:01' }]
  const network = row('network', 'lan', { ...lan.definition, range: '10.20.0.2-10.20.0.3', reservations })
  const { cards, added } = new AddressAssigner().assign(view([network, guest('web', {})], ['A']))
  t.strictSame([added[0]?.address, cards.get('web')?.[0]?.address], ['10.20.0.3', undefined])
  t.equal(
    resourceProblem(guest('web', { address: '10.20.0.2' }), view([network])),
    'networks: 10.20.0.2 is reserved for the service db of shop'
  )
})

t.test('5,000 new guests get addresses and MACs in one pass', async t => {
  const rows = [lan, ...Array.from({ length: 5_000 }, (_, at) => guest(`v${at}`, {}))]
  const assigner = new AddressAssigner()
  const after = written(rows, assigner.assign(view(rows, ['A', 'B'])))
  const addresses = allAddresses(after)
  t.equal(addresses.length, 5_003)
  t.equal(new Set(addresses).size, 5_003)
  const macs = after.flatMap(({ definition }) =>
    ((definition['networks'] as ReadonlyArray<{ mac: string }>) ?? []).map(({ mac }) => mac)
  )
  t.equal(new Set(macs).size, 5_000)
  t.ok(macs.every(mac => /^02(:[0-9a-f]{2}){5}$/.test(mac)))
  t.same(
    assigner.assign(view(after, ['A', 'B'])),
    { cards: new Map(), added: [], removed: [] },
    'nothing is left to do'
  )
})

t.test('whatever is there already, no address is given twice or outside its range', async t => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = randomFrom(seed)
    const below = (most: number): number => Math.floor(random() * most)
    const prefix = 22 + below(6)
    const size = 2 ** (32 - prefix)
    const first = (numberOf('10.0.0.0') ?? 0) + size * below(1_000)
    const network = row('network', 'lan', {
      subnet: `${addressOf(first)}/${prefix}`,
      ...(random() < 0.5 ? { gateway: addressOf(first + 1 + below(size - 2)) } : {})
    })
    const { gateway, range } = readNetwork(network) as Network
    const taken = new Set([gateway])
    let rows: readonly ResourceRow[] = [
      network,
      ...Array.from({ length: below(size) }, (_, at) => {
        const address = addressOf(first + 1 + below(size - 2))
        const isOwn = random() < 0.3 && !taken.has(address)
        taken.add(address)
        return guest(`v${at}`, isOwn ? { address } : {})
      })
    ]
    const assigner = new AddressAssigner()
    for (let pass = 0; pass < 3; pass++) {
      rows = written(rows, assigner.assign(view(rows, ['A', 'B', 'C'])))
      const addresses = allAddresses(rows).filter(one => one !== undefined)
      const numbers = addresses.map(numberOf)
      const isFine =
        new Set(addresses).size === addresses.length &&
        numbers.every(number => number !== null && number >= range[0] && number <= range[1])
      t.ok(isFine, `seed ${seed}`, { addresses })
      // Some guests are removed, and others come.
      rows = [...rows.filter(({ kind }) => kind !== 'vm' || random() < 0.8), guest(`n${pass}`, {}, {})]
    }
  }
})

t.test('a released address is assigned again only after all others', async t => {
  const small = row('network', 'lan', { subnet: '10.0.0.0/29' })
  const assigner = new AddressAssigner()
  const given = [1, 2, 3, 4, 5, 6, 7, 8].map(at => {
    const { cards } = assigner.assign(view([small, guest(`v${at}`, {})]))
    return cards.get(`v${at}`)?.[0]?.address
  })
  t.same(
    given,
    [1, 2, 3, 4, 5, 6, 1, 2].map(last => `10.0.0.${last}`)
  )
})

t.test('a full or unknown network keeps nobody else waiting, and is not written again and again', async t => {
  const small = row('network', 'small', { subnet: '10.0.0.0/30' })
  const rows = [
    lan,
    small,
    guest('a', { network: 'small' }),
    guest('b', { network: 'small' }, {}),
    guest('c', { network: 'small' }),
    guest('d', { network: 'none' }),
    guest('e', {})
  ]
  const assigner = new AddressAssigner()
  const first = assigner.assign(view(rows))
  t.match(first.cards.get('b')?.[1]?.address, /^10\.20/)
  t.equal(first.cards.get('c')?.[0]?.address, undefined)
  t.equal(first.cards.get('e')?.length, 1)
  t.equal(assigner.assign(view(written(rows, first))).cards.size, 0)
})

t.test('a node has an address in each network with guests, until the node or the network is gone', async t => {
  const unused = row('network', 'unused', { subnet: '10.1.0.0/16' })
  const bridged = row('network', 'office', { subnet: '10.2.0.0/16', bridge: 'br0' })
  const rows = [lan, unused, bridged, guest('v', {}, { network: 'office' })]
  const assigner = new AddressAssigner()
  const first = assigner.assign(view(rows, ['A', 'B']))
  t.same(
    first.added.map(({ network, node }) => `${network} ${node}`),
    ['lan A', 'lan B']
  )
  const after = written(rows, first)
  t.same(
    assigner.assign(view(after, ['B'])).removed.map(({ node }) => node),
    ['A']
  )
  t.equal(
    assigner.assign(
      view(
        after.filter(({ id }) => id !== 'lan'),
        ['A', 'B']
      )
    ).removed.length,
    2
  )
})
