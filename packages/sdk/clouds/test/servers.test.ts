/** The clients of all providers create, list and delete machines, and cope with pages, errors and lost answers. */

import t from 'tap'
import { retryMsOf } from '../src/http-client.ts'
import { openServers, type Provider, ProviderError } from '../src/index.ts'
import { accountAt, FAKED, FakeProvider, TOKEN } from './fake-provider.ts'

const CLUSTER = 'C0ffee-1'
const order = (machine: string, cluster = CLUSTER) => ({
  cluster,
  machine,
  region: 'ams3',
  size: 'small',
  image: '2136',
  userData: '#!/bin/sh\necho hällo'
})

const failure = async (promise: Promise<unknown>): Promise<ProviderError> => {
  const error = await promise.then(
    () => null,
    (error: unknown) => error
  )
  if (error instanceof ProviderError) return error
  throw new Error(`expected a ProviderError, found ${String(error)}`)
}

for (const name of FAKED) {
  const open = async (fake: FakeProvider, token = TOKEN, timeoutMs = 30_000): Promise<Provider> =>
    await openServers(name, accountAt(name, fake, token), timeoutMs)

  t.test(`${name}: all pages of the own cluster are listed, and a deleted machine is gone`, async t => {
    await using fake = await new FakeProvider(name).listen()
    const provider = await open(fake)
    const names = Array.from({ length: 8 }, (_, at) => `px-${at}`)
    for (const machine of names) await provider.create(order(machine))
    await provider.create(order('px-0', 'C0ffee-2'))
    const listed = await provider.list(CLUSTER)
    t.same(
      listed.map(({ machine }) => machine),
      names
    )
    const [first] = listed
    await provider.delete(first?.id ?? '')
    await provider.delete(first?.id ?? '')
    t.same(
      (await provider.list(CLUSTER)).map(({ machine }) => machine),
      names.slice(1)
    )
    t.equal(fake.machines.size, 8)
  })

  t.test(`${name}: errors say whether a machine may have been created`, async t => {
    await using fake = await new FakeProvider(name).listen()
    const denied = await failure((await open(fake, 'another')).create(order('px-1')))
    t.match(denied, { refused: true, status: 401, message: new RegExp(`POST .* 401 .* secret ${name}-token$`) })
    fake.faults.push({ status: 429, headers: { 'retry-after': '7' } }, { status: 502 })
    t.match(await failure((await open(fake)).create(order('px-1'))), { refused: true, retryMs: 7_000 })
    t.match(await failure((await open(fake)).create(order('px-1'))), { refused: false, status: 502 })
    t.equal(fake.machines.size, 0)
  })

  t.test(`${name}: a machine is found by its label when the answer was lost`, async t => {
    await using fake = await new FakeProvider(name).listen()
    fake.faults.push('lost')
    t.match(await failure((await open(fake, TOKEN, 300)).create(order('px-1'))), {
      refused: false,
      message: /no answer/
    })
    t.match(await (await open(fake)).list(CLUSTER), [{ id: '100', machine: 'px-1' }])
  })

  t.test(`${name}: sizes have their regions, and a price with all that is billed there`, async t => {
    await using fake = await new FakeProvider(name).listen()
    const sizes = (await (await open(fake)).sizes?.()) ?? []
    t.same(sizes.map(size => `${size.name} ${size.priceIn('ams3')} ${size.regions.toSorted()}`).sort(), [
      'large 900 ams3',
      'small 451 ams3,fsn1'
    ])
  })

  t.test(`${name}: hasImage tells whether an image exists, and throws if the request fails`, async t => {
    await using fake = await new FakeProvider(name).listen()
    const { hasImage = async () => false } = await open(fake)
    t.same(await Promise.all(['2136', '7', 'debian-7'].map(hasImage)), [true, false, false])
    fake.faults.push({ status: 500 })
    await t.rejects(hasImage('2136'), /500/)
  })

  t.test(`${name}: the token is not sent to where a redirect points`, async t => {
    await using fake = await new FakeProvider(name).listen()
    await using other = await new FakeProvider(name).listen()
    fake.faults.push({ status: 307, headers: { location: `${other.url}/elsewhere` } })
    t.match(await failure((await open(fake)).list(CLUSTER)), { message: /: 30\d/, refused: false })
    t.same(other.requests, [])
  })
}

t.test('a price covers the hours of a provider that reaches its monthly price early', async t => {
  await using fake = await new FakeProvider('hetzner').listen()
  const [small] = (await (await openServers('hetzner', accountAt('hetzner', fake))).sizes?.()) ?? []
  t.equal(small?.priceIn('fsn1'), 427, '672 hours at 0.0056, and 0.50 for the address')
})

t.test('the pause after a refusal comes from either header, within limits', async t => {
  const now = 1_700_000_000_000
  const table = [
    [{ 'retry-after': '30' }, 30_000],
    [{ 'retry-after': new Date(now + 60_000).toUTCString() }, 60_000],
    [{ 'ratelimit-reset': '1700000003' }, 3_000],
    [{ 'ratelimit-reset': '1700003600' }, 10_000],
    [{ 'ratelimit-reset': '1600000000' }, 1_000],
    [{ 'retry-after': '99999999' }, 3_600_000],
    [{ 'retry-after': 'soon' }, 10_000],
    [{}, 10_000]
  ] as const
  for (const [headers, ms] of table) t.equal(retryMsOf(new Headers(headers), now), ms, JSON.stringify(headers))
})
