/** Goal: a mistake while volumes are filled lets no service start on the wrong files. */
import {
  GUEST_TOPICS,
  JOBS,
  RELEASE_SNAPSHOT_SUPPORT,
  ROUTE_ACCESS,
  RUNTIME_OPTIONS,
  volumeDefinition
} from '@hivemind/contracts'
import t from 'tap'
import { RUN } from '../../src/kinds.ts'
import { ADMIN, Deployer, lossesOf } from '../deployer.ts'

const mounting = (name: string) => ({ volumes: [{ name, path: '/data' }] })
const COPY = { service: 'db', path: '/data', arrivesAs: '.', source: 'first', isFolder: true }

async function created(): Promise<Deployer> {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, JOBS, ROUTE_ACCESS] })
  await deployer.apply({ db: mounting('data'), twin: mounting('data'), other: mounting('other') }, { noStart: true })
  return deployer
}

t.test('a folder does not land one level too deep in a volume', async t => {
  const deployer = await created()
  const copy = async (fields: object) => await deployer.order('copy', { ...COPY, arrivesAs: '_data', ...fields }, ADMIN)
  for (const path of ['/data', 'data/']) await t.rejects(copy({ path }), /into \/data\/_data.*end the source with/)
  t.strictSame(deployer.names(RUN.name), [])
  for (const fields of [{ isFolder: false }, { arrivesAs: '.' }, { path: '/data/old' }]) await t.resolves(copy(fields))
})

for (const [title, second, isRepeated] of [
  ['the same source', {}, true],
  ['another source', { source: 'second' }, false],
  ['another source with --delete', { source: 'second', deletes: true }, true],
  ['--delete in the folder above', { source: 'second', deletes: true, path: '/data' }, true],
  ['--delete in a folder below', { deletes: true, path: '/data/db/base' }, false],
  ['--delete in another volume', { service: 'other', deletes: true }, false],
  ['the same source in the folder above', { path: '/data' }, false],
  ['another service with that volume', { service: 'twin' }, true],
  ['a service with another volume', { service: 'other' }, false]
] as const) {
  t.test(`${title} ${isRepeated ? 'completes' : 'does not complete'} a broken copy`, async t => {
    const deployer = await created()
    for (const [fields, state] of [
      [{}, 'failed'],
      [second, 'succeeded']
    ] as const) {
      deployer.nowMs += 1_000
      await deployer.order('copy', { ...COPY, path: '/data/db', ...fields }, ADMIN)
      for (const { name, definition } of deployer.rows(RUN.name))
        if (definition['state'] === 'waiting') deployer.put(RUN.name, name, { ...definition, state, startedAt: 1 })
    }
    const start = deployer.order('start', {}, { ...ADMIN, accept: ['skips:shop/other'] })
    await (isRepeated ? t.resolves(start) : t.rejects(start, /has broken off/))
  })
}

for (const [sourcePath, advice] of [
  ['/srv/old db', /repeat it from "\/srv\/old db", replace .* --delete/],
  [undefined, /repeat it from the same source/]
] as const) {
  t.test(`a start says how to complete a broken copy from ${sourcePath ?? 'an unknown path'}`, async t => {
    const deployer = await created()
    await deployer.order('copy', { ...COPY, sourcePath }, ADMIN)
    for (const { name, definition } of deployer.rows(RUN.name))
      deployer.put(RUN.name, name, { ...definition, state: 'failed', startedAt: 1 })
    await t.rejects(deployer.order('start'), advice)
  })
}

t.test('an early start on backed-up data needs --force once for each release', async t => {
  const deployer = await created()
  const definition = { ...volumeDefinition(), backup: 'daily', placed: 1, install: 1, installed: true }
  deployer.put('vm', 'volume.shop_data', definition, { 'hivemind-app': 'shop' })
  const facts = Object.fromEntries(deployer.rows('vm').map(({ id }) => [id.toLowerCase(), { isProtected: true }]))
  deployer.role.apply({
    capabilities: [RUNTIME_OPTIONS, JOBS, ROUTE_ACCESS, ...Object.values(RELEASE_SNAPSHOT_SUPPORT)],
    resources: deployer.role.resources.map(row => (row.kind === 'vm' ? { ...row, parent: 'a' } : row)),
    members: [{ id: 'a', name: 'a', addresses: [], reachable: true }],
    feeds: [{ topic: GUEST_TOPICS.guests, origin: 'a', boot: 1, seq: 1, at: 0, facts }]
  })
  const db = { services: ['db'] }
  const refusal = /shop_data before the snapshot of release/
  await t.rejects(deployer.order('start', db), refusal)
  t.strictSame((await deployer.order('start', {}, { ...ADMIN, dryRun: true })).refusals, [])
  await deployer.order('start', { services: ['other'] })
  await deployer.order('start', { ...db, force: true })
  await deployer.order('stop')
  await deployer.order('start', db)
  t.strictSame(deployer.app().startedEarly, ['other', 'db'])
  await deployer.apply({ db: { ...mounting('data'), content: 'v2' }, other: mounting('other') }, { noStart: true })
  await t.rejects(deployer.order('start', db), refusal)
})

t.test('the history shows a release as stopped until its first start', async t => {
  const deployer = await created()
  t.equal((await deployer.show()).releases[0]?.state, 'stopped')
  await deployer.order('start')
  t.equal((await deployer.show()).releases[0]?.state, 'rolling')
})

for (const [title, copy, result, unfilled] of [
  ['a complete copy', COPY, { state: 'succeeded', startedAt: 1 }, 'uploads'],
  ['a copy into the inner volume', { ...COPY, path: '/data/uploads' }, { state: 'succeeded', startedAt: 1 }, 'data'],
  ['a copy that was cancelled before it began', COPY, { state: 'cancelled' }, 'data, uploads'],
  ['a copy out of the service', { service: 'db', path: '/data' }, { state: 'succeeded', startedAt: 1 }, 'data, uploads']
] as const) {
  t.test(`after ${title}, the first start warns once of ${unfilled}`, async t => {
    const deployer = await created()
    const volumes = [
      { name: 'data', path: '/data' },
      { name: 'uploads', path: '/data/uploads' }
    ]
    await deployer.apply({ db: { volumes }, twin: mounting('data') }, { noStart: true })
    await deployer.order('copy', copy, ADMIN)
    for (const { name, definition } of deployer.rows(RUN.name))
      deployer.put(RUN.name, name, { ...definition, ...result })
    t.strictSame((await deployer.order('start', { services: ['db'] })).warnings, [
      `app cp has not filled these volumes, so any new ones are empty: ${unfilled}`
    ])
    t.strictSame((await deployer.order('start')).warnings, [])
  })
}

for (const [title, fill] of [
  ['a copy', (deployer: Deployer) => deployer.order('copy', COPY, ADMIN)],
  ['an early start', (deployer: Deployer) => deployer.order('start', { services: ['db'] })]
] as const) {
  t.test(`once ${title} has filled one volume, the start on another one needs consent`, async t => {
    const deployer = await created()
    await fill(deployer)
    for (const { name, definition } of deployer.rows(RUN.name))
      deployer.put(RUN.name, name, { ...definition, state: 'succeeded', startedAt: 1 })
    t.strictSame(await lossesOf(async terms => await deployer.order('start', {}, terms)), ['skips:shop/other'])
  })
}
