/** Rate limits in the real nginx, of one balancer and of several that report to each other. */

import { clientVariable, parseRate } from '@hivemind/contracts'
import t from 'tap'
import { parseUntil } from '../../src/commands/lift-limits.ts'
import { AdmittedElsewhere, isPlausibleReport, longestRefillSeconds } from '../../src/control/shared-limits.ts'
import { FILES } from '../../src/files.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('rates and times are read as people write them', async t => {
  t.same(parseRate('100/s'), { count: 100, seconds: 1 })
  for (const text of ['5/m', '5/min', '5 per minute', '5 / m']) t.same(parseRate(text), { count: 5, seconds: 60 }, text)
  for (const text of ['', '5', '0/s', '5/w', '-1/s', '5/s;', '1e3/s', '5/ms'])
    t.throws(() => parseRate(text), SyntaxError, text)
  t.equal(clientVariable('header:X-Api-Key'), 'http_x_api_key')
  for (const text of ['', 'header:', "cookie:a'b", 'header:a b', 'adress'])
    t.throws(() => clientVariable(text), SyntaxError, text)
  const now = Date.parse('2030-01-31T17:00:00Z')
  for (const text of ['1h', 'in 1 hour', '2030-01-31 18:00', '2030-01-31T20:00+02:00'])
    t.equal(parseUntil(text, now) - now, 3_600_000, text)
  for (const text of ['', 'soon', '8d', '2030-01-31 16:00', '2030-02-31 16:00', '-1h'])
    t.throws(() => parseUntil(text, now), SyntaxError, text)
})

t.test('requests over the limit get 429 with the time of a retry', { skip }, async t => {
  const limited = { rate: '2/h', maintenance: 'x' }
  const soon = new Date(Date.now() + 3_600_000).toISOString()
  const routes = [
    route('all.test', '/', 'service:x', limited),
    route('key.test', '/', 'service:x', { ...limited, rateBy: 'header:X-Key', burst: 1 }),
    route('lifted.test', '/', 'service:x', { ...limited, limitsLiftedUntil: soon }),
    route('path.test', '/', 'service:x/v2', { rate: '2/h' }),
    route('bucket.test', '/', 'bucket:http://store.test/shop', { rate: '2/h' })
  ]
  const balancers = [new Nginx(), new Nginx()]
  t.teardown(async () => {
    for (const one of balancers) await one.stop()
  })
  for (const one of balancers) await one.start(routes)
  const [first, second] = balancers as [Nginx, Nginx]
  const statuses = async (nginx: Nginx, host: string, count: number, key = ''): Promise<readonly number[]> => {
    const found: number[] = []
    for (let at = 0; at < count; at++) found.push((await nginx.ask(host, '/', { headers: { 'x-key': key } })).status)
    return found
  }
  t.same(await statuses(first, 'all.test', 3), [503, 503, 429])
  const { headers, text } = await first.ask('all.test', '/')
  const retrySeconds = Number(headers['retry-after'])
  t.ok(retrySeconds > 1_700 && retrySeconds <= 1_800, `${retrySeconds}`)
  t.match(JSON.parse(text), { status: 429, requestId: headers['x-request-id'] })
  t.same(await statuses(first, 'key.test', 2, 'a'), [503, 429])
  t.same(await statuses(first, 'key.test', 2, 'b'), [503, 429])
  t.same(await statuses(first, 'lifted.test', 3), [503, 503, 503])

  const takeReport = async (): Promise<string> =>
    (await first.ask('', '/admitted', { socket: FILES.control })).text.trim()
  const report = await takeReport()
  t.same(Object.values(JSON.parse(report) as object).sort(), [1_800, 1_800, 3_600], 'seconds of the limits')
  t.equal(await takeReport(), '{}', 'each once')
  await second.ask('', '/admitted-elsewhere', { socket: FILES.control, method: 'PUT', body: report })
  t.same(await statuses(second, 'all.test', 1), [429])
  t.same(await statuses(second, 'key.test', 2, 'c'), [503, 429])
  for (const host of ['path.test', 'bucket.test'])
    t.same(await statuses(first, host, 3), [503, 503, 429], `${host}, although its path is replaced`)

  await t.test('a false report blocks only as long as true ones can, and its node is named', async t => {
    const year = Object.fromEntries(Object.keys(JSON.parse(report) as object).map(client => [client, 365 * 86_400]))
    const put = { socket: FILES.control, method: 'PUT', body: JSON.stringify(year) }
    for (const node of ['px-1', 'px-2', 'px-1'])
      await second.ask('', `/admitted-elsewhere?node=${node}&balancers=3`, put)
    const { status, headers } = await second.ask('all.test', '/')
    t.same([status, headers['retry-after']], [429, String(2 * 3_600 + 1_800)])
    const { routes } = JSON.parse((await second.ask('', '/statistics', { socket: FILES.control })).text)
    t.equal(routes['all.test-'].reporters, 'px-1,px-2')
  })
})

t.test('a report is false if no limit admits so much', async t => {
  const seconds = longestRefillSeconds([
    { rate: '', burst: 0 },
    { rate: '100/s', burst: 0 },
    { rate: '10/m', burst: 5 }
  ])
  t.equal(seconds, 30)
  t.ok(isPlausibleReport({ a: 30, b: 0.1 }, seconds))
  t.notOk(isPlausibleReport({ a: 65 }, seconds))
  t.notOk(isPlausibleReport(Object.fromEntries(Array.from({ length: 401 }, (_, at) => [at, 1])), seconds))
})

t.test('only the reports of balancers are read', async t => {
  const reports = new AdmittedElsewhere()
  const view = { routes: [{ rate: '1/s', burst: 0 }], balancers: [{ name: 'a' }, { name: 'b' }] }
  const context = { self: { id: 'A', name: 'a' }, view } as never
  const tooMuch = { ['0'.repeat(16)]: 3_600 }
  for (const name of ['b', 'stranger']) await reports.receive(tooMuch, { id: name.toUpperCase(), name }, context)
  t.same(reports.exaggerating, ['b'])
})
