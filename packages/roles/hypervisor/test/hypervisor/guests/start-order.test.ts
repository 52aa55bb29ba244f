/** In which order guests come back after a power cut. */
import t from 'tap'
import { areDependenciesUp, runningGuests, StartPace } from '../../../src/hypervisor/controllers/start-order.ts'
import { namedGuests } from '../../../src/hypervisor/networks/presence.ts'
import { type Declared, newVm } from '../../../src/shared/vm.ts'

t.test('after a power cut, guests start a few at a time, and new orders do not wait for them', async t => {
  const ids = ['a', 'b', 'c', 'd', 'e']
  const pace = new StartPace(
    ids.map(id => ({ id, definition: { run: 3 } })),
    2,
    0
  )
  const starting = (nowMs: number, some: readonly string[], run = 3): string =>
    some.filter(id => pace.mayStart({ id, run, driver: 'qemu' }, nowMs, () => true)).join('')
  t.equal(starting(0, ids), 'ab')
  t.equal(starting(4_999, ['c', 'd', 'e']), '')
  t.equal(starting(4_999, ['e', 'f'], 4), 'ef')
  t.equal(starting(5_000, ['c', 'd']), 'cd')
})

t.test('the wait for dependencies begins anew while a volume of the application waits', async t => {
  const replica = { application: 'shop' } as NonNullable<Declared['replica']>
  const pace = new StartPace([], 2, 0)
  pace.noteHeldBack({ replica }, 500_000)
  const web = { id: 'web', run: 1, driver: 'container', replica }
  t.same(
    [679_999, 680_000].map(nowMs => pace.mayStart(web, nowMs, () => false)),
    [false, true]
  )
})

t.test('a replica that comes back waits three minutes for what it depends on, and a new order does not', async t => {
  const pace = new StartPace([{ id: 'web', definition: { run: 3 } }], 2, 1_000)
  const mayStart = (run: number, nowMs: number): boolean =>
    pace.mayStart({ id: 'web', run, driver: 'container' }, nowMs, () => false)
  t.same([mayStart(3, 180_999), mayStart(4, 2_000), mayStart(3, 181_000)], [false, true, true])
})

t.test('the successor of a replica whose node is late waits as long', async t => {
  const pace = new StartPace([], 2, 1_000)
  const mayStart = (nowMs: number, isUp: boolean): boolean =>
    pace.mayStart({ id: 'successor', run: 1, driver: 'container' }, nowMs, () => isUp)
  t.same([mayStart(180_999, false), mayStart(2_000, true), mayStart(181_000, false)], [false, true, true])
})

const replicaOf = (service: string, more = {}): Declared =>
  ({
    ...newVm(service),
    type: 'replica',
    id: service,
    wanted: 'running',
    ready: true,
    replica: { application: 'shop', service, ...more }
  }) as Declared
const db = replicaOf('db')
const web = replicaOf('web', { after: [{ service: 'db', mustBeHealthy: true }] })

/** @param earlier - the guests from before the boot */
const mayWebStart = (earlier: readonly string[], health: 'passing' | 'unknown'): boolean =>
  areDependenciesUp(web, [{ id: 'db', definition: { ...db } }], new Set(earlier), () =>
    namedGuests([{ vm: db, health, isConfirmed: true }])
  )

t.test('a replica waits for its database, unless both are new', async t => {
  for (const earlier of [['web', 'db'], ['db'], ['web']]) t.notOk(mayWebStart(earlier, 'unknown'), earlier.join())
  t.ok(mayWebStart([], 'unknown'))
})

t.test('a healthy database ends the wait, even if it has no address of its own', async t => {
  t.same(db.networks, [])
  t.ok(mayWebStart(['web', 'db'], 'passing'))
})

t.test('only its own node can report that a dependency runs', async t => {
  const members = ['b', 'c'].map(id => ({ id, reachable: true }))
  const countFrom = (node: string): number => {
    const net = { members, reports: new Map([[node, { guests: [{ id: 'db' }] }]]) }
    return runningGuests({ net, vms: new Map([['db', { parent: 'b' }]]) } as never, 'a', []).length
  }
  t.strictSame(['b', 'c'].map(countFrom), [1, 0])
})
