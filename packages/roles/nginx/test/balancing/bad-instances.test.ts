/** The real nginx beside instances that fail, hang or lead back into it. The `bad-instance` bench takes longer. */
import { request } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { FILES } from '../../src/files.ts'
import { socketAt } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('bad instances get few requests, and retries have a limit', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  await nginx.start([
    ...['errors', 'missing', 'overloaded', 'ending', 'loop', 'left'].map(name => route(name, '/', `service:${name}`)),
    route('sticky', '/', 'service:sticky', { sticky: 'cookie' }),
    route('hanging', '/', 'service:hanging', { timeoutSeconds: 1 })
  ])
  const one = await nginx.serve('one')
  const two = await nginx.serve('two')
  const ejected = async (name: string): Promise<readonly string[]> => {
    const body = JSON.stringify({ [`${name}-`]: `service:${name}` })
    const { text } = await nginx.ask('', '/ejections', { socket: FILES.control, method: 'PUT', body })
    return Object.keys(JSON.parse(text)[`${name}-`] ?? {})
  }
  const some = async (host: string, count: number): Promise<readonly number[]> =>
    (await Promise.all(Array.from({ length: count }, async () => await nginx.ask(host, '/')))).map(one => one.status)

  for (const [name, status] of [
    ['errors', 500],
    ['missing', 404]
  ] as const) {
    await t.test(`one of three that answers ${status} at once is ejected, and returns when it works`, async t => {
      let isBroken = true
      let answered = 0
      const broken = await nginx.serve('broken', (_, answer) => {
        if (!isBroken) answered++
        answer.writeHead(isBroken ? status : 200).end()
      })
      await nginx.putInstances({ [`service:${name}`]: [broken, one, two] })
      let failed = 0
      while ((await ejected(name)).length === 0) failed += (await some(name, 3)).filter(one => one !== 200).length
      t.same(await ejected(name), [broken.id])
      t.ok(failed <= 20, `${failed} have failed`)
      isBroken = false
      while (answered < 5) await Promise.all([some(name, 3), delay(20)])
      t.same(await ejected(name), [])
    })
  }

  await t.test('a sticky client does not get its instance ejected by a page that fails everywhere', async t => {
    const all = await Promise.all(
      [1, 2, 3].map(
        async () => await nginx.serve('shop', ({ url }, answer) => answer.writeHead(url === '/bug' ? 500 : 200).end())
      )
    )
    await nginx.putInstances({ 'service:sticky': all })
    const cookie = (await nginx.ask('sticky', '/')).headers['set-cookie']?.[0]?.split(';')[0] ?? ''
    for (let at = 0; at < 20; at++) {
      const { status, headers } = await nginx.ask('sticky', '/bug', { headers: { cookie } })
      t.same([status, headers['set-cookie']], [500, undefined])
      await nginx.ask('sticky', '/')
    }
    t.same(await ejected('sticky'), [])
  })

  await t.test('a GET that an instance does not answer in time goes to another one', async t => {
    let asked = 0
    const hanging = await nginx.serve('hanging', () => {
      asked++
    })
    await nginx.putInstances({ 'service:hanging': [hanging, one, two] })
    while (asked === 0) t.same(await some('hanging', 3), [200, 200, 200])
  })

  await t.test('an instance whose clients leave without an answer is ejected', async t => {
    const hanging = await nginx.serve('hanging', () => {})
    await nginx.putInstances({ 'service:left': [hanging, one, two] })
    const impatient = async (): Promise<unknown> =>
      await new Promise(resolve => {
        const options = { socketPath: join(nginx.directory, 'web.sock'), headers: { host: 'left' }, agent: false }
        request({ ...options, signal: AbortSignal.timeout(1_500) }, answer => resolve(answer.resume()))
          .on('error', resolve)
          .end()
      })
    while (!(await ejected('left')).includes(hanging.id)) await Promise.all(Array.from({ length: 6 }, impatient))
    t.same(await ejected('left'), [hanging.id])
  })

  await t.test('retries add little load when all instances are overloaded', async t => {
    let asked = 0
    const all = await Promise.all(
      [1, 2, 3].map(
        async () =>
          await nginx.serve('busy', (_, answer) => {
            asked++
            answer.writeHead(503).end()
          })
      )
    )
    await nginx.putInstances({ 'service:overloaded': all })
    const startMs = performance.now()
    for (let at = 0; at < 50; at++) t.same(new Set(await some('overloaded', 20)), new Set([503]))
    const reserve = nginx.workers.length * (20 + (2 * (performance.now() - startMs)) / 1_000)
    t.ok(asked > 1_000 && asked <= 1_200 + reserve, `${asked} for 1,000`)
    t.same(await ejected('overloaded'), [])
    const counted = async (): Promise<{ readonly requests: number; readonly errors: number }> =>
      JSON.parse(
        (await nginx.ask('', '/errors', { socket: FILES.control, method: 'PUT', body: '["overloaded-"]' })).text
      )['overloaded-']
    await until(async () => (await counted()).errors >= 1_000) // A busy worker counts later.
    t.has(await counted(), { requests: 1_000, errors: 1_000 })
  })

  await t.test('the open requests of an instance that exits are repeated elsewhere', async t => {
    const open: Array<() => void> = []
    const allOpen = Promise.withResolvers<void>()
    const ending = await nginx.serve('ending', ({ socket }) => {
      if (open.push(() => socket.destroy()) === 200) allOpen.resolve()
    })
    const server = nginx.lastServer
    await nginx.putInstances({ 'service:ending': [ending, { ...ending, id: 'the same' }] })
    const statuses = some('ending', 200)
    await allOpen.promise
    await nginx.putInstances({ 'service:ending': [one] })
    server.close()
    for (const end of open) end()
    t.same(new Set(await statuses), new Set([200]))
  })

  await t.test('a request does not pass the same balancer twice', async t => {
    await nginx.putInstances({ 'service:loop': [socketAt('web.sock', 'itself')], 'service:errors': [one] })
    t.match(await nginx.ask('loop', '/'), { status: 508, text: /passed before/ })
    const { text } = await nginx.ask('', '/errors', { socket: FILES.control, method: 'PUT', body: '["loop-"]' })
    t.ok(JSON.parse(text)['loop-'].requests <= 2)
    t.equal((await nginx.ask('errors', '/', { headers: { 'CDN-Loop': 'cloudflare' } })).status, 200)
  })
})
