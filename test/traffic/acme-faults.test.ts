/**
 * Goal: a CA that is busy, cuts connections or lags costs no order, and an order that it has forgotten is replaced.
 * Method: the roles without agents, against pebble behind a front that fails chosen requests.
 */
import type { Harness } from '@hivemind/role/harness'
import t from 'tap'
import type { Fault, Pebble } from '../rig/programs/pebble.ts'
import { until } from '../rig/until.ts'
import { AcmeHarness, resource, skip } from './acme-harness.ts'

// By default pebble refuses some good nonces, which looks like a request that it has seen before.
process.env['PEBBLE_WFE_NONCEREJECT'] = '0'
const acme = new AcmeHarness()
const { pebble } = acme
t.teardown(async () => await acme.stop())
if (skip === false) await acme.start()

const problem = (type: string): object => ({ type: `urn:ietf:params:acme:error:${type}`, detail: type })
let hosts = 0

async function order(fault: Pebble['fault']): Promise<Harness> {
  pebble.orders = 0
  pebble.fault = fault
  return await acme.hold([resource('route', 'all', { host: `*.shop${++hosts}.hive.example` })])
}

/** Fail the first request for each of these paths. */
function onceFor(paths: readonly string[], fault: Fault): Pebble['fault'] {
  const left = new Set(paths)
  return path => (left.delete(path.split('/')[1] ?? '') ? fault : null)
}

interface Outcome {
  readonly state: string
  readonly failures: number
  readonly next: string
  readonly problem: string
}

const outcomeOf = async (holder: Harness, failuresBefore = 0): Promise<Outcome> =>
  await until(
    'the end of the attempt',
    async () => {
      const shown = (await holder.ask('certificate-show', { certificate: `*.shop${hosts}.hive.example` })) as Outcome
      return (shown.state === 'valid' || shown.failures > failuresBefore) && shown
    },
    120_000
  )

/** Let the time of the second attempt come, with a CA that works. */
async function secondOutcomeOf(holder: Harness): Promise<Outcome> {
  pebble.fault = () => null
  holder.apply({
    resources: holder.resources.map(row =>
      row.kind !== 'certificate'
        ? row
        : { ...row, version: row.version + 1, definition: { ...row.definition, nextAt: new Date(0).toISOString() } }
    )
  })
  return await outcomeOf(holder, 1)
}

t.test('the first attempt succeeds although every third request fails', { skip }, async t => {
  const faults: readonly Fault[] = [{ status: 429, retryAfter: '1', body: '' }, 'cut', { status: 503, body: '' }]
  let count = 0
  const holder = await order(() => (++count % 3 === 0 ? (faults[(count / 3) % 3] ?? null) : null))
  t.has(await outcomeOf(holder), { state: 'valid' })
  t.equal(pebble.orders, 1)
})

t.test('a read is repeated if its answer is cut off', { skip }, async t => {
  t.has(await outcomeOf(await order(onceFor(['dir', 'my-order', 'authZ', 'certZ'], 'cut-answer'))), { state: 'valid' })
})

t.test('an order is not placed twice if its answer is cut off', { skip }, async t => {
  t.match(await outcomeOf(await order(onceFor(['order-plz'], 'cut-answer'))), { problem: /cannot be reached/ })
  t.equal(pebble.orders, 1)
})

t.test('a request is not repeated sooner than Retry-After allows', { skip }, async t => {
  const times: number[] = []
  const busy = { status: 503, retryAfter: '2', body: problem('rateLimited') }
  const holder = await order(path => (path === '/order-plz' && times.push(performance.now()) === 1 ? busy : null))
  t.has(await outcomeOf(holder), { state: 'valid' })
  const [first = 0, second = 0] = times
  t.ok(second - first > 1_900)
})

t.test('a long Retry-After for a read postpones the order, which stays open', { skip }, async t => {
  const began = Date.now()
  const holder = await order(onceFor(['certZ'], { status: 429, retryAfter: '3600', body: problem('rateLimited') }))
  t.ok(Date.parse((await outcomeOf(holder)).next) >= began + 3_600_000)
  t.has(await secondOutcomeOf(holder), { state: 'valid' })
  t.equal(pebble.orders, 1)
})

t.test('an order that exceeds a rate limit is not repeated at once', { skip }, async t => {
  const holder = await order(onceFor(['order-plz'], { status: 429, body: problem('rateLimited') }))
  t.has(await outcomeOf(holder), { failures: 1 })
  t.equal(pebble.orders, 0)
})

t.test('an order survives replicas of the CA that do not know it yet', { skip }, async t => {
  const paths = ['my-order', 'authZ', 'chalZ', 'finalize-order', 'certZ']
  t.has(await outcomeOf(await order(onceFor(paths, { status: 404, body: problem('malformed') }))), { state: 'valid' })
  t.equal(pebble.orders, 1)
})

t.test('an order that the CA has forgotten is replaced', { skip }, async t => {
  const holder = await order(path => (path.startsWith('/my-order') ? { status: 404, body: '' } : null))
  t.match(await outcomeOf(holder), { problem: /no longer recognizes the order/ })
  t.has(await secondOutcomeOf(holder), { state: 'valid' })
  t.equal(pebble.orders, 2)
})
