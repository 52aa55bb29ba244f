/**
 * Goal: wildcards get certificates by DNS-01, and renewals follow the CA, also when either goes wrong.
 * Method: the roles without agents, against pebble and unbound. `https.test.ts` has agents and nginx.
 */
import { mock } from 'node:test'
import type { Harness } from '@hivemind/role/harness'
import t from 'tap'
import type { RenewalAnswer } from '../rig/programs/pebble.ts'
import { until } from '../rig/until.ts'
import { AcmeHarness, resource, skip } from './acme-harness.ts'

const acme = new AcmeHarness()
const { pebble } = acme
t.teardown(async () => await acme.stop())
if (skip === false) await acme.start()
t.beforeEach(() => {
  pebble.orders = 0
  pebble.renewalInfo = null
  pebble.replaced.length = 0
})

const HOUR_MS = 3_600_000
const DAY_MS = 86_400_000
const at = (ms: number): string => new Date(Date.now() + ms).toISOString()

interface Shown {
  readonly state: string
  readonly problem: string
  readonly next: string
  readonly fingerprint: string
  readonly failures: number
}
const show = async (holder: Harness, certificate: string): Promise<Shown> =>
  (await holder.ask('certificate-show', { certificate })) as Shown
const when = async (holder: Harness, name: string, holds: (shown: Shown) => boolean): Promise<Shown> =>
  await until(
    `certificate ${name}`,
    async () => {
      const shown = await show(holder, name)
      return holds(shown) && shown
    },
    60_000
  )
const hasEnded = ({ state }: Shown): boolean => state !== 'waiting' && state !== 'ordering'
const noTexts = async (name: string): Promise<boolean> =>
  await until(`the end of ${name}`, async () => (await acme.texts(name)).length === 0)

/** Change all certificates, as if time had passed. */
const edit = (holder: Harness, fields: object): Harness =>
  holder.apply({
    resources: holder.resources.map(row =>
      row.kind !== 'certificate'
        ? row
        : { ...row, version: row.version + 1, definition: { ...row.definition, ...fields } }
    )
  })

t.test('a wildcard and its base name are checked through a CNAME, once the name server has both', { skip }, async t => {
  const holder = await acme.hold()
  const name = '_acme-challenge.good.customer.example'
  acme.isNameServerBehind = true
  const held = pebble.hold(/^\/chalZ/).then(async () => await acme.texts(name))
  await holder.ask('certificate-add', { names: ['*.good.customer.example', 'good.customer.example'] })
  await until('the records', async () => holder.resources[0]?.definition['challenges'])
  const writes = holder.written.length
  await holder.restart().settled()
  await until('the records of the next process', async () => holder.written.length > writes)
  t.same([await acme.texts(name), pebble.waiting], [[], 0])
  acme.isNameServerBehind = false
  t.equal((await held).length, 2)
  holder.crash()
  holder.grant()
  pebble.release()
  t.has(await when(holder, 'good.customer.example', hasEnded), { state: 'valid' })
  t.equal(pebble.orders, 1, 'the next holder has continued the order')
  t.ok(await noTexts(name))
})

t.test('a missing or wrong CNAME is named, and the CA is not asked', { skip }, async t => {
  const holder = await acme.hold()
  for (const [label, found] of [
    ['none', 'has no CNAME'],
    ['wrong', 'is a CNAME to elsewhere.customer.example']
  ]) {
    const host = `${label}.customer.example`
    const cname = `_acme-challenge.${host}. CNAME ${host}._acme-challenge.hive.example.`
    await holder.ask('certificate-add', { names: [`*.${host}`] })
    t.has(await when(holder, `*.${host}`, hasEnded), {
      state: 'needs DNS',
      cnames: [cname],
      problem:
        `the order for wildcard_.${host} has failed: ` +
        `_acme-challenge.${host} ${found}; it needs this record: ${cname}`
    })
  }
  t.equal(pebble.orders, 0)
})

t.test('a route of 0.1.1 for a wildcard whose DNS is elsewhere is only a note', { skip }, async t => {
  const host = '*.none.customer.example'
  const problem = `${host}: a CA only gives a certificate for a wildcard by DNS-01; order it elsewhere and import it`
  const stored = { names: [host], automatic: true, failures: 40, problem, nextAt: at(HOUR_MS) }
  const holder = await acme.hold([resource('route', 'all', { host }), resource('certificate', 'wildcard', stored)])
  await when(holder, host, ({ state }) => state === 'needs DNS')
  t.same([(await holder.problems()).map(({ severity }) => severity), pebble.orders], [['info'], 0])
})

t.test('a route whose wildcard the CA cannot check gets three orders, and leaves no records', { skip }, async t => {
  const host = '*.hidden.customer.example'
  const holder = await acme.hold([resource('route', 'all', { host })])
  for (const count of [1, 2]) {
    await when(holder, host, ({ failures }) => failures === count)
    t.notOk(holder.resources.some(({ definition }) => 'challenges' in definition))
    edit(holder, { nextAt: at(-1) })
  }
  t.has(await when(holder, host, ({ failures }) => failures === 3), { state: 'failed', next: '' })
  await holder.restart().settled()
  t.has(await holder.problems(), [{ type: 'order-failed', severity: 'warning' }])
  t.equal(pebble.orders, 3)
})

const HOST = '*.shop.hive.example'

/** @returns a holder with a certificate that was ordered yesterday */
async function issued(): Promise<Harness> {
  const holder = await acme.hold([resource('route', 'all', { host: HOST })])
  await when(holder, HOST, ({ state }) => state === 'valid')
  await noTexts('_acme-challenge.shop.hive.example')
  await edit(holder, { orderedAt: at(-DAY_MS) }).settled()
  return holder
}

async function pollAfter(holder: Harness, ms: number): Promise<void> {
  const now = Date.now
  const clock = mock.method(Date, 'now', () => now() + ms)
  await holder.run('every.renewals').finally(() => clock.mock.restore())
}

const windowOf = (startMs: number, endMs: number) => ({ suggestedWindow: { start: at(startMs), end: at(endMs) } })

t.test('a renewal follows the window of the CA, and polls write nothing', { skip }, async t => {
  const asked: string[] = []
  let body = windowOf(20 * DAY_MS, 22 * DAY_MS)
  pebble.renewalInfo = id => {
    asked.push(id)
    return { body, retryAfter: '7200' }
  }
  const holder = await issued()
  await pollAfter(holder, 0)
  const { next, fingerprint } = await show(holder, HOST)
  t.ok(next >= body.suggestedWindow.start && next <= body.suggestedWindow.end)
  const writes = holder.written.length
  await pollAfter(holder, HOUR_MS)
  t.equal(asked.length, 1, 'it waits as long as Retry-After says')
  await pollAfter(holder, 3 * HOUR_MS)
  t.same([asked.length, holder.written.length], [2, writes])

  body = windowOf(-HOUR_MS, -HOUR_MS / 2) // It is revoked.
  await pollAfter(holder, 6 * HOUR_MS)
  await when(holder, HOST, shown => shown.fingerprint !== fingerprint)
  t.same(pebble.replaced, asked.slice(0, 1))
})

t.test('an order whose predecessor is replaced already is placed without it', { skip }, async t => {
  pebble.renewalInfo = id => {
    pebble.replaced.push(id)
    return { body: windowOf(-HOUR_MS, -HOUR_MS / 2) }
  }
  const holder = await issued()
  const { fingerprint } = await show(holder, HOST)
  await pollAfter(holder, 0)
  t.has(await when(holder, HOST, shown => shown.fingerprint !== fingerprint || shown.failures > 0), { failures: 0 })
  t.equal(pebble.orders, 2)
})

t.test('a name gets its own certificate if the CA refuses the other name of a shared one', { skip }, async t => {
  const holder = await acme.hold([
    resource('certificate', 'shared', {
      names: ['*.hidden.customer.example', HOST],
      fingerprint: 'f',
      issuedAt: at(-80 * DAY_MS),
      expiresAt: at(10 * DAY_MS)
    })
  ])
  await when(
    holder,
    'wildcard_.shop.hive.example',
    ({ state, fingerprint }) => state === 'valid' && fingerprint !== 'f'
  )
  t.match(await holder.problems(), [{ type: 'expires-soon', remedy: /certificate remove shared$/ }])
  t.equal(pebble.orders, 2)
})

t.test('a CA whose ARI is broken changes nothing', { skip }, async t => {
  const answers: RenewalAnswer[] = [
    { status: 500, body: '' },
    { status: 404, body: {} },
    { body: 'hello' },
    { body: windowOf(DAY_MS, -DAY_MS) },
    { body: { suggestedWindow: { start: 'soon', end: 1 } } }
  ]
  pebble.renewalInfo = () => answers.shift() ?? { body: '' }
  const holder = await issued()
  const writes = holder.written.length
  for (const hours of [0, 0.1, 7, 14, 21]) await pollAfter(holder, hours * HOUR_MS)
  t.same([answers, holder.written.length, await holder.problems()], [[], writes, []])
})

t.test('a CA without ARI is not told which certificate an order replaces', { skip }, async t => {
  const holder = await issued()
  const { next, fingerprint } = await show(holder, HOST)
  await pollAfter(holder, 0)
  t.has(await show(holder, HOST), { next })
  await holder.ask('certificate-renew', { certificate: HOST })
  await when(holder, HOST, shown => shown.fingerprint !== fingerprint)
  t.same(pebble.replaced, [])
})

t.test('of the certificates of 0.1.1, those of a staging CA are replaced, within the limit', { skip }, async t => {
  const stored = (label: string, issuer: string, orderedMs: number) =>
    resource('certificate', label, {
      names: [`*.${label}.hive.example`],
      issuer,
      fingerprint: label,
      orderedAt: at(orderedMs),
      issuedAt: at(orderedMs),
      expiresAt: at(80 * DAY_MS),
      nextAt: at(50 * DAY_MS)
    })
  const holder = await acme.hold([
    ...['s1', 's2'].map(label => stored(label, '(STAGING) Counterfeit Cashew R10', -DAY_MS)),
    ...Array.from({ length: 99 }, (_, nth) => stored(`good${nth}`, 'R11', -1_000))
  ])
  await when(holder, 's1', ({ fingerprint }) => fingerprint !== 's1')
  await until('all tags', async () => holder.resources.every(({ tags }) => 'ca' in tags))
  t.has(await show(holder, 's2'), { state: 'valid', fingerprint: 's2', next: '' })
  t.equal(pebble.orders, 1)
})
