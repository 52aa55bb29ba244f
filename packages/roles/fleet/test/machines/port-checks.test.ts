/** When a machine whose ports were not reached gets clients, and how it counts until then. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import t from 'tap'
import { FirstBoot } from '../../src/machines/first-boot.ts'
import { PortChecks } from '../../src/machines/port-checks.ts'
import { decide } from '../../src/policy/load-policy.ts'
import type { MachineDefinition, MachineRow } from '../../src/pool.ts'
import { uncheckedProblems } from '../../src/problems.ts'
import { scaledMachine } from '../../src/scaler.ts'
import type { FleetContext, FleetView } from '../../src/view.ts'

const server = createServer().listen(0, '127.0.0.1')
await once(server, 'listening')
const CLOSED = { port: (server.address() as AddressInfo).port, protocol: 'tcp', from: 'clients', onDemand: false }
await once(server.close(), 'close')

const definition = { pool: 'px', provider: 'hetzner', state: 'joined', since: 0, reason: '', reached: false }
const MACHINE = { ...definition, name: 'px-1', row: { definition, tags: {} } } as unknown as MachineRow
const NODES = [{ name: 'px-1', reachable: true, addresses: ['127.0.0.1'] }]

interface Case {
  readonly pool?: object
  readonly role?: string
  readonly needs?: object
}

/** Why the machine waits after so many seconds, or what is written about it. */
async function resultAt(seconds: number, { pool, role = 'ready', needs }: Case): Promise<unknown> {
  let written: MachineDefinition | undefined
  const context = {
    self: { name: 'a' },
    signal: new AbortController().signal,
    again() {},
    view: { pools: [{ name: 'px', ...pool }], nodes: NODES },
    membership: {
      needsOf: async () => ({ ports: [CLOSED], problems: [], ...needs }),
      rolesOf: async () => [{ role: 'shop', state: role, problem: '' }]
    },
    resources: {
      change(_row: unknown, change: { definition: MachineDefinition }) {
        written = change.definition
      }
    }
  } as unknown as FleetContext
  const firstBoot = new FirstBoot(() => seconds * 1_000)
  for (;;) {
    const result = (await firstBoot.reach(MACHINE, undefined, context)) ?? written
    if (result !== undefined) return result
  }
}

const WAITS = { reason: /^not reached: a cannot connect to port/, obstacle: 'unreached' }

t.test('a closed port holds a machine up for good only if its pool demands the check', async t => {
  t.match(await resultAt(800, { pool: { portCheck: 'on' } }), WAITS)
  t.match(await resultAt(80, {}), WAITS)
  t.match(await resultAt(90, { role: 'starting' }), WAITS, 'its role may still open it')
  t.match(await resultAt(90, {}), { reached: true, unchecked: WAITS.reason })
  t.match(await resultAt(30, { pool: { bootSeconds: 60 } }), { reached: true }, 'before it would be deleted')
  t.match(await resultAt(0, { pool: { portCheck: 'off' } }), { reached: true, unchecked: undefined })
})

t.test('a role whose ports cannot be read does not pass the check silently', async t => {
  const unread = { pool: { portCheck: 'on' }, needs: { ports: [], problems: ['role shop: it sent no manifest'] } }
  t.strictSame(await resultAt(0, unread), { reason: 'its ports are not known: role shop: it sent no manifest' })
  t.match(await resultAt(90, unread), { reached: true, unchecked: /role shop/ })
})

t.test('a machine that has clients without a check is a problem, until the check is turned off', async t => {
  const machines = [{ ...MACHINE, unchecked: 'not reached: why' }]
  t.match(uncheckedProblems({ name: 'px' }, machines), [{ type: 'machine-not-reached', cause: /px-1 .*: why$/ }])
  t.same(uncheckedProblems({ name: 'px', portCheck: 'off' }, machines), [])
  t.same(uncheckedProblems({ name: 'px' }, [MACHINE]), [])
})

t.test('an unreached machine adds no capacity, and subtracts none when it is overdue', async t => {
  const policy = {
    minimum: 1,
    maximum: 3,
    connections: 10,
    freeLow: 5,
    freeHigh: 8,
    idleSeconds: 60,
    price: 0,
    budget: 0,
    waitMultiplier: 2,
    slowSeconds: 10
  }
  const view = { nodes: NODES, pools: [] } as unknown as FleetView
  const ready = scaledMachine({ ...MACHINE, name: 'px-2', state: 'ready' }, view)
  const statistics = new Map([['px-2', { active: 3, capacity: 10 }]])
  const decisionOf = (reason: string, now: number): string =>
    JSON.stringify(decide(policy, statistics, [ready, scaledMachine({ ...MACHINE, reason }, view)], now))
  t.match(decisionOf('its node has joined', 1_000), '"17 free connections')
  t.match(decisionOf('not reached: why', 1_000), '"7 free connections"')
  t.match(decisionOf('not reached: why', 1_000_000), '"7 free connections"')
})

t.test('a machine that was ordered in a private network gets its public address, whatever its pool says', async t => {
  const context = {
    view: { pools: [{ name: 'px', network: '' }], nodes: NODES },
    membership: { needsOf: async () => ({ ports: [], problems: [] }) }
  } as unknown as FleetContext
  const instance = { id: '7', machine: 'px-1', address: '127.0.0.2' }
  const candidate = { machine: { ...MACHINE, network: 'private' }, instance, hasWaited: false }
  t.same(await new PortChecks().check(candidate, context), { publicAddress: '127.0.0.2', publicPorts: [] })
})
