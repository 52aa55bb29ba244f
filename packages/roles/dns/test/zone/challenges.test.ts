/** The TXT records for a CA: which are served, and when servers that copy the zone (knot) are said to have them. */

import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { type ChallengeReport, NAME_SERVERS } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { role } from '../../src/index.ts'
import { freePort, Knot, missingProgram } from '../knot.ts'
import { useTemporaryDirectory } from '../temporary-directory.ts'

useTemporaryDirectory(t)
const skip = missingProgram('knotd', ['--version']) ?? false

const NAME = '_acme-challenge.shop.test'
const VALUES = ['a'.repeat(43), 'b'.repeat(43)]
const SECRET = 'c2VjcmV0LW9mLXRoZS10ZXN0cw=='
const FILE = 'shop.test. 60 SOA ns.shop.test. admin.shop.test. 7 60 10 604800 5\nshop.test. 60 NS ns.other.test.\n'

const row = (kind: string, id: string, definition: object): ResourceRow => ({
  id,
  kind,
  name: id,
  definition: { ...definition },
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 9
})
const record = (name: string, type: string, value: string): ResourceRow =>
  row('dns-record', `${type}.${name}`, { name, type, values: [value] })
const certificate = (name = NAME, values = VALUES, ms = 600_000): ResourceRow =>
  row('certificate', 'C', {
    challenges: { until: new Date(Date.now() + ms).toISOString(), records: values.map(value => ({ name, value })) }
  })

async function start(t: Test, resources: readonly ResourceRow[], settings: object = {}): Promise<Harness> {
  const cluster = harness(role, { config: { zone: 'shop.test', listen: '127.0.0.1:0', workers: 0, ...settings } })
  t.teardown(async () => await cluster.stop())
  const members = [{ id: '12D3KooWa', name: 'a', addresses: ['127.0.0.1:7'], reachable: true }]
  await cluster.apply({ members, resources }).grant().settled()
  return cluster
}

const factsOf = (cluster: Harness) => NAME_SERVERS.schema.parse(cluster.published.get('dns'))
const reportOf = (cluster: Harness): ChallengeReport | undefined => factsOf(cluster).challenges?.['C']

async function texts(port: number, name = NAME): Promise<readonly string[]> {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  return (await resolver.resolveTxt(name).catch(() => [])).flat().sort()
}
const ownTexts = async (cluster: Harness, name = NAME) => await texts(factsOf(cluster).server.port, name)

t.test('the values of a wildcard and its base name are served together, beside static ones', async t => {
  const own = record(NAME, 'TXT', 'own')
  const cluster = await start(t, [own, certificate()])
  t.same(await ownTexts(cluster), [...VALUES, 'own'])
  t.has(factsOf(cluster), { zones: ['shop.test'], challenges: { C: { index: 9, state: 'served' } } })
  await cluster.apply({ resources: [own, { ...row('certificate', 'C', {}), version: 2 }] }).settled()
  t.same([await ownTexts(cluster), reportOf(cluster)], [['own'], undefined])
})

t.test('records that nobody removes end by themselves', async t => {
  const cluster = await start(t, [certificate(NAME, VALUES, 500)])
  await until(() => reportOf(cluster) === undefined)
  t.same(await ownTexts(cluster), [])
})

t.test('records that would stay for more than 20 minutes are ignored', async t => {
  t.same(await ownTexts(await start(t, [certificate(NAME, VALUES, 30 * 60_000)])), [])
})

t.test('a certificate cannot put anything else into DNS', async t => {
  for (const [name, value] of [
    ['shop.test', VALUES[0]],
    [NAME, 'v=spf1 +all'],
    [`*.${NAME}`, VALUES[0]]
  ] as const) {
    await t.test(`${name} ${value}`, async t =>
      t.same(await ownTexts(await start(t, [certificate(name, [value ?? ''])]), name.replace('*', 'x')), [])
    )
  }
})

t.test('records that would change other answers are refused', async t => {
  const name = '_acme-challenge.eu.shop.test'
  const cases = [
    [record(name, 'CNAME', 'elsewhere.test'), /has a CNAME/],
    [record('eu.shop.test', 'NS', 'ns.other.test'), /is delegated/],
    [record('*.shop.test', 'A', '127.0.0.1'), /would hide eu\.shop\.test\. from a wildcard record/]
  ] as const
  for (const [other, reason] of cases) {
    await t.test(other.name, async t => {
      const cluster = await start(t, [certificate(name), other])
      t.match(reportOf(cluster), { state: 'refused', reason })
      t.same([await ownTexts(cluster, name), await cluster.problems()], [[], []])
    })
  }
})

t.test('a secondary that answers is waited for, one that is down is not', { skip }, async t => {
  const port = await freePort()
  const stale = await freePort()
  const down = await freePort()
  const primary = await freePort()
  const notify = [port, stale, down].map(one => `127.0.0.1:${one}`)
  const settings = { listen: `127.0.0.1:${primary}`, transfer: { allow: ['127.0.0.1'], notify } }
  const own = record(NAME, 'TXT', 'own')
  const cluster = await start(t, [own], settings)
  const secondary = new Knot({ port, zones: ['shop.test'], primary })
  const behind = new Knot({ port: stale, zone: 'shop.test', file: `${FILE}${NAME}. 60 TXT own\n`, key: SECRET })
  t.teardown(async () => await Promise.all([secondary.stop(), behind.stop()]))
  await until(async () => (await texts(port)).length > 0 && (await texts(stale)).length > 0)
  cluster.apply({ resources: [own, certificate()] })
  await until(() => reportOf(cluster)?.reason === `they have not reached 127.0.0.1:${stale}`)
  t.same(await texts(port), [...VALUES, 'own'])
  t.equal(reportOf(cluster)?.state, 'waiting')
  await behind.stop()
  await until(() => reportOf(cluster)?.state === 'served')
})

t.test('the server that gets dynamic updates is waited for, also while it is down', { skip }, async t => {
  writeFileSync('key.conf', `key "copy" { algorithm hmac-sha256; secret "${SECRET}"; };\n`)
  const port = await freePort()
  const down = await freePort()
  const driver = { kind: 'update', server: `127.0.0.1:${port}`, keyFile: resolve('key.conf') }
  const cluster = await start(t, [certificate()], { driver, transfer: { notify: [`127.0.0.1:${down}`] } })
  await until(() => reportOf(cluster)?.reason === `they have not reached ${driver.server}`)
  const knot = new Knot({ port, zone: 'shop.test', file: FILE, key: SECRET })
  t.teardown(async () => await knot.stop())
  await until(() => reportOf(cluster)?.state === 'served')
  t.same(await texts(port), VALUES)
})

t.test('a secondary that only delegates the zone is not waited for', { skip }, async t => {
  const port = await freePort()
  const file = `${FILE}${NAME}. 60 TXT own\nacme.shop.test. 60 NS ns.other.test.\n`
  const knot = new Knot({ port, zone: 'shop.test', file, key: SECRET })
  t.teardown(async () => await knot.stop())
  await until(async () => (await texts(port)).length > 0)
  const settings = { zone: 'hive.test', zones: ['acme.shop.test'], transfer: { notify: [`127.0.0.1:${port}`] } }
  const cluster = await start(t, [certificate('_acme-challenge.acme.shop.test')], settings)
  await t.resolves(until(() => reportOf(cluster)?.state === 'served'))
})
