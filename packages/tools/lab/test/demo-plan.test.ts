/** Clients of the demos come and go in waves, and their pools have room for all of them. */
import t from 'tap'
import { isOwnNetwork } from '../src/cluster/own-network.ts'
import { clientsAt, poolFor } from '../src/demos/fleet-plan.ts'
import { HANDLING_MS, requestsAt, SLOTS, poolFor as webPoolFor } from '../src/demos/web-plan.ts'
import { requirePrograms } from '../src/harness/programs.ts'

const PLAN = { clients: 60, capacity: 10, waveMs: 60_000 }

t.test('all clients of a wave have left before it ends, and another wave follows', async t => {
  t.same(clientsAt(PLAN, 0), { arrived: 0, left: 0 })
  t.same(clientsAt(PLAN, 24_000), { arrived: 60, left: 0 })
  t.same(clientsAt(PLAN, 59_999), { arrived: 60, left: 60 })
  t.same(clientsAt(PLAN, 84_000), { arrived: 120, left: 60 })
})

t.test('the pool has room for all clients, and for the connections that stay free', async t => {
  const { maximum, freeLow } = poolFor(PLAN)
  t.ok(Number(maximum) * PLAN.capacity >= PLAN.clients + Number(freeLow))
})

t.test('requests increase to the top of a wave, and decrease before the next one', async t => {
  const plan = { most: 200, waveMs: 100_000 }
  t.same(
    [0, 40, 50, 56, 99, 100].map(share => Math.round(requestsAt(plan, share * 1_000))),
    [60, 200, 200, 60, 60, 60]
  )
  t.ok((Number(webPoolFor(plan)['maximum']) * SLOTS * 1_000) / HANDLING_MS > plan.most)
})

t.test('a demo names all packages that are missing', async t => {
  t.doesNotThrow(() => requirePrograms([['/', 'base-files']]))
  t.throws(
    () =>
      requirePrograms([
        ['/none/nginx', 'nginx'],
        ['/', 'base-files'],
        ['/none/lua', 'lua-cjson']
      ]),
    {
      code: 'HIVE_CLI_PROGRAM',
      message: '/none/nginx does not exist',
      hint: 'Install the packages nginx lua-cjson.'
    }
  )
})

t.test('a computer that has the address of the voters is not the network of the demo', async t => {
  const lo = [{ address: '127.0.0.1' }, { address: '198.19.255.1' }]
  t.ok(isOwnNetwork({ lo }))
  t.notOk(isOwnNetwork({ lo, eth0: [{ address: '192.0.2.1' }] }))
  t.notOk(isOwnNetwork({ lo: lo.slice(0, 1) }))
})
