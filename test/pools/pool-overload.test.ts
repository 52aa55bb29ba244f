/**
 * Goal: a pool with default settings grows when its clients give up, but not for impatient clients, and only up to a
 * limit when its database hangs. Method: real nginx and `fleet`, with local machines that answer 12 requests a second
 * and finish every request, even if its client has left.
 *
 * Roles: fleet, nginx.
 */
import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { underCauses } from '@hivemind/api/health'
import t, { type Test } from 'tap'
import { local, MachineDirectory } from '../../packages/roles/fleet/src/local/local.ts'
import { skip } from '../../packages/roles/nginx/test/nginx.ts'
import { freePort, Site, until } from '../rig/index.ts'

const HIVEMIND = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js')
const CAPACITY = 12
const PATIENCE_MS = 3_000
const GROWTH_MS_MAX = 600_000
const MEASURED = 1_200
/** A sender that has fallen behind catches up in steps, or it would keep its own connections waiting. */
const BURST_MAX = 50

/** Three slots of 250 ms. `/never` gets no answer and needs no slot, like a page whose database hangs. */
const SHOP = `import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { addressesOf, defineRole } from '@hivemind/role'
import { z } from 'zod'
const slots = [Promise.resolve(), Promise.resolve(), Promise.resolve()]
let next = 0
const server = createServer(({ url }, answer) => {
  if (url === '/never') return
  const slot = next++ % slots.length
  slots[slot] = slots[slot].then(() => delay(250)).then(() => void answer.end())
})
export const role = defineRole({
  name: 'shop', version: '1.0.0', holders: 'every', config: z.object({ port: z.int() }),
  watches: { members: true }, publishes: ['services'],
  select: ({ members, self }) => members.filter(({ id }) => id === self.id).flatMap(addressesOf)[0] ?? null,
  async reconcile (address, { config: { port }, serve }) {
    if (address === null) return
    if (!server.listening) await once(server.listen(port, address), 'listening')
    await serve('shop', { port, address })
  },
  release () { server.close() }
})`

async function startShop(t: Test) {
  const site = new Site({ t, timeout: '120s' })
  const directory = site.path('machines')
  const machines = new MachineDirectory(directory)
  const stopped = new AbortController()
  t.teardown(async () => {
    stopped.abort()
    for (const role of ['fleet', 'nginx']) await site.a.try('role disable', role, '--yes')
    for (const { machine } of machines.read()) await local({ directory, command: [] }).delete(machine)
  })
  const { client } = await site.init()
  const port = await freePort()
  const shop = site.path('shop.ts')
  writeFileSync(shop, SHOP)
  const provider = { directory, command: [process.execPath, HIVEMIND], isolation: 'processes' }
  await site.a.run('role enable nginx --on a --config', JSON.stringify({ port, address: { a: '127.0.0.1' } }))
  await site.a.run(`role enable ${shop} -l pool=web --config`, JSON.stringify({ port: await freePort() }))
  await site.a.run('role enable fleet --on a --config', JSON.stringify({ providers: { local: provider } }))
  await site.a.run('route add shop.test --to service:shop --test', 'GET /')
  await site.a.run('pool add web --provider local --service shop --minimum 1 --maximum 8')

  /** @returns whether the request was answered before the client gave up */
  const ask = async (path: string): Promise<boolean> =>
    await new Promise(resolve => {
      const signal = AbortSignal.timeout(PATIENCE_MS)
      get({ host: '127.0.0.1', port, path, headers: { host: 'shop.test' }, agent: false, signal }, answer =>
        resolve(answer.resume().statusCode === 200)
      ).on('error', () => resolve(false))
    })

  /** The client closes its connection with the request, so that no late timer can make it wait. */
  function drop(): void {
    connect(port, '127.0.0.1')
      .on('error', () => {})
      .end('GET /never HTTP/1.1\r\nHost: shop.test\r\n\r\n')
      .resume()
  }

  /** Send requests at a rate, whether earlier ones are answered or not. */
  function send<Result>(perSecond: number, request: () => Result) {
    const results: Result[] = []
    const startedMs = performance.now()
    const timer = setInterval(() => {
      const due = Math.min(results.length + BURST_MAX, ((performance.now() - startedMs) * perSecond) / 1_000)
      while (results.length < due) results.push(request())
    }, 10)
    const stop = (): void => clearInterval(timer)
    stopped.signal.addEventListener('abort', stop)
    return { results, stop }
  }

  const ordered = async (): Promise<number> =>
    (await client.call('resource-list', { query: { kind: 'machine' } })).items.length
  await until('an answer', async () => await ask('/'))
  await until('a ready machine', async () => / ready /.test(await site.a.run('fleet list')))
  return { site, ask, drop, send, ordered }
}

t.jobs = 2

t.test('a pool ignores impatient clients, and grows when it is overloaded', { skip }, async t => {
  const { site, ask, drop, send, ordered } = await startShop(t)
  await site.a.run(`route change shop.test --capacity ${CAPACITY}`)
  await until('a known capacity', async () => /capacity +12 /.test(await site.a.run('pool list --explain')))
  const dropped = send(1_000, drop)
  // Longer than `--slow`, and than the time over which the load is taken.
  for (const endMs = performance.now() + 45_000; performance.now() < endMs;) await ask('/never')
  dropped.stop()
  t.equal(await ordered(), 1, `one slow client and ${dropped.results.length} dropped requests order nothing`)
  await site.a.run('route change shop.test --capacity 0')
  await until('an unknown capacity', async () => /capacity +- /.test(await site.a.run('pool list --explain')))

  const { results } = send(2.5 * CAPACITY, async () => await ask('/'))
  const startedMs = performance.now()
  const seconds = (): number => Math.round((performance.now() - startedMs) / 1_000)
  const isOverloaded = async (): Promise<boolean> =>
    (await site.a.problems()).some(({ type }) => type === 'pool-overloaded')
  await until('the problem', isOverloaded)
  await until('an order', async () => (await ordered()) > 1)
  t.comment(`ordered after ${seconds()} s`)
  await until('enough machines, all ready', async () => {
    const ready = ((await site.a.run('fleet list')).match(/^\S+ +ready /gm) ?? []).length
    return ready >= 3 && ready === (await ordered())
  })
  await until('the end of the problem', async () => !(await isOverloaded()))
  t.comment(`recovered after ${seconds()} s`)
  const first = results.length
  await until('more requests', async () => results.length >= first + MEASURED)
  const failed = (await Promise.all(results.slice(first, first + MEASURED))).filter(isAnswered => !isAnswered).length
  t.ok(failed < MEASURED / 100, `${failed} of ${MEASURED} requests fail`)
  t.comment(await site.a.run('scale history web'))
})

t.test('a pool whose database hangs grows to four times its size, and reports that', { skip }, async t => {
  const { site, ask, send, ordered } = await startShop(t)
  send(CAPACITY / 2, async () => await ask('/never'))
  await until('four machines', async () => (await ordered()) >= 4, GROWTH_MS_MAX)
  await until('the limit', async () => /grows to at most 4 machines/.test(await site.a.run('pool list --explain')))
  t.equal(await ordered(), 4)
  const { problem, effects } = await until('the problems of the pool and its route', async () =>
    underCauses(await site.a.problems()).find(
      ({ problem, effects }) => /has stopped growing/.test(problem.cause) && effects.length > 0
    )
  )
  t.match(problem, { type: 'pool-overloaded', severity: 'critical', remedy: /database hangs/ })
  t.match(effects, [{ type: 'server-errors', remedy: /^The service may be overloaded/ }])
})
