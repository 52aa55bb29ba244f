/** Which volumes get the default backup schedule and when, and what is reported about the others. */
import { BACKUP_REPOSITORY, KEPT_WRITES, PROTECTION_FEATURE } from '@hivemind/contracts'
import t from 'tap'
import { settingImpacts } from '../../src/backups/reports.ts'
import { Snapshot } from '../../src/state/snapshot.ts'
import type { View } from '../../src/view.ts'
import type { Drafts } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut } from '../model/shop.ts'

const CONVERSION_MS = 20_000

/** Its nodes report their space, and take a while to convert a volume. */
class Cluster extends Model {
  freeMiB = 100_000
  features = [PROTECTION_FEATURE]
  dailyBackups: boolean | undefined
  /** By volume, when it has got its schedule. */
  readonly scheduledAt = new Map<string, number>()

  constructor() {
    super()
    this.capabilities = [KEPT_WRITES]
  }

  get volumes() {
    return this.log.ofKind('vm').filter(({ name }) => name.startsWith('volume.'))
  }

  get schedules(): string[] {
    return this.volumes.map(({ name, definition }) => `${name.slice(12)} ${definition['backup'] ?? 'none'}`)
  }

  get causes(): string[] {
    return this.problems.map(({ cause }) => cause)
  }

  override get view(): View {
    const view = super.view
    const disks = this.volumes.map(({ id, name, parent, definition }) => {
      const since = parent === '' ? -Infinity : this.now
      if (definition['backup'] !== undefined && !this.scheduledAt.has(name)) this.scheduledAt.set(name, since)
      return [id.toLowerCase(), { isProtected: this.now >= (this.scheduledAt.get(name) ?? Infinity) + CONVERSION_MS }]
    })
    const storages = { local: { freeMiB: this.freeMiB, floorMiB: 1_000 } }
    const feeds = view.feeds.map(feed => {
      if (feed.topic === 'guests') return { ...feed, facts: { ...feed.facts, ...Object.fromEntries(disks) } }
      if (feed.topic !== 'hypervisors') return feed
      const node = feed.facts['node'] as { features: string[] }
      return { ...feed, facts: { node: { ...node, storages, features: [...node.features, ...this.features] } } }
    })
    return { ...view, feeds, dailyBackups: this.dailyBackups }
  }

  enableBackups(savesByDefault = true): void {
    this.log.create(BACKUP_REPOSITORY.name, 'cluster', { subject: 'cluster', savesByDefault })
  }
}

const SHOP: Drafts = {
  db: { volumes: [{ name: 'data', path: '/data' }] },
  web: { volumes: [{ name: 'uploads', path: '/uploads' }] }
}

async function enabledAfter(prepare: (cluster: Cluster) => void, drafts = SHOP): Promise<Cluster> {
  const cluster = new Cluster()
  prepare(cluster)
  await rollOut(cluster, drafts)
  if (cluster.log.ofKind(BACKUP_REPOSITORY.name).length === 0) cluster.enableBackups()
  await cluster.wait(3 * CONVERSION_MS)
  return cluster
}

t.test('new volumes begin with the default, so nothing is converted', async t => {
  const { schedules, scheduledAt, causes } = await enabledAfter(cluster => cluster.enableBackups())
  t.strictSame(
    [schedules, [...scheduledAt.values()], causes],
    [['data daily', 'uploads daily'], [-Infinity, -Infinity], []]
  )
})

t.test('existing volumes are converted one at a time', async t => {
  const { schedules, scheduledAt, causes } = await enabledAfter(() => {})
  const [first = 0, second = 0] = scheduledAt.values()
  t.strictSame([schedules, second - first >= CONVERSION_MS, causes], [['data daily', 'uploads daily'], true, []])
})

t.test('a cluster that had backups before converts nothing until it gets the setting', async t => {
  const cluster = await enabledAfter(one => one.enableBackups(false))
  t.strictSame(cluster.schedules, ['data none', 'uploads none'])
  t.match(cluster.problems[0]?.remedy, 'hivemind role update hivemind-deployer --set dailyBackups=true')
  t.strictSame(settingImpacts({ dailyBackups: true }, new Snapshot(cluster.view)), [
    'stops shop/db, shop/web while these volumes are converted for daily backups, one at a time: data, uploads'
  ])
  cluster.dailyBackups = true
  cluster.killHolder()
  await cluster.wait(3 * CONVERSION_MS)
  t.strictSame([cluster.schedules, cluster.causes], [['data daily', 'uploads daily'], []])
  t.match(settingImpacts({ dailyBackups: false }, new Snapshot(cluster.view)), [
    { kind: 'unprotects', name: 'shop/data' },
    { kind: 'unprotects', name: 'shop/uploads' }
  ])
})

const OBSTACLES = [
  [{ freeMiB: 5_000 }, 'its conversion needs 4.3 GiB, and a can spare 3.9 GiB'],
  [{ features: [] }, 'a lacks btrfs or restic']
] as const
for (const [fields, why] of OBSTACLES) {
  t.test(`a volume stays as it is, and is reported, if ${why}`, async t => {
    const prepare = (one: Cluster): void => Object.assign(one, fields).enableBackups()
    const cluster = await enabledAfter(prepare, { db: { ...SHOP['db'] } })
    t.strictSame(
      [cluster.schedules, cluster.causes, cluster.client.app.serving],
      [['data none'], [`no backup covers the volume data (${why})`], 1]
    )
  })
}

t.test('a new volume gives up the default if its replica gets no node because of it', async t => {
  const cluster = new Cluster()
  cluster.enableBackups()
  cluster.client.apply({ db: { ...SHOP['db'], image: 'huge' } })
  await cluster.wait(2_000)
  t.strictSame(cluster.schedules, ['data daily'])
  for (const row of cluster.replicas) cluster.log.change(row, { problem: 'a: for volume.shop_data, 1 GiB are free' })
  await cluster.wait(2_000)
  t.strictSame(cluster.schedules, ['data none'])
})

const HOST_PATH: Drafts = { db: { rights: { hostPaths: [{ source: '/srv/pg', path: '/data', readOnly: false }] } } }
const SCRATCH: Drafts = { db: { ...SHOP['db'], runtime: { mountOptions: { '/data': { scratch: true } } } } }
const FILES = [
  [
    'a schedule for one volume',
    SHOP,
    { backups: { data: 'hourly' } },
    ['data hourly', 'uploads none'],
    ['the volume uploads']
  ],
  ['backup: none', SHOP, { unsaved: ['uploads'] }, ['data daily', 'uploads none'], []],
  ['a scratch volume', SCRATCH, {}, ['data none'], []],
  ['a host path', HOST_PATH, {}, [], ['the host path /srv/pg']],
  ['a host path with backup: none', HOST_PATH, { unsaved: ['/srv/pg'] }, [], []]
] as const
for (const [what, drafts, fields, schedules, unsaved] of FILES) {
  t.test(`a file with ${what} has ${unsaved.length === 0 ? 'no' : 'a'} problem`, async t => {
    const cluster = await enabledAfter(({ client }) => Object.assign(client, fields), drafts)
    t.strictSame([cluster.schedules, cluster.causes], [schedules, unsaved.map(gap => `no backup covers ${gap}`)])
  })
}

for (const fields of [{ preview: { seconds: 600, expiresAt: 600_000 } }, { copyOf: 'R1' }]) {
  t.test(`an application with ${Object.keys(fields)} is exempt`, async t => {
    const cluster = new Cluster()
    await rollOut(cluster, SHOP)
    // Any application that exists will do as the source.
    cluster.client.order('copyOf' in fields ? { copyOf: cluster.client.row?.id } : fields)
    cluster.enableBackups()
    await cluster.wait(CONVERSION_MS)
    t.strictSame([cluster.schedules, cluster.causes], [['data none', 'uploads none'], []])
  })
}

for (const [what, fields] of [
  ['serves the hosts of its source', { copyOf: 'R1', sourceHosts: ['shop.test'] }],
  ['has outlived its source', { copyOf: 'removed' }]
] satisfies Array<[string, object]>) {
  t.test(`a copy that ${what} gets the default`, async t => {
    const cluster = new Cluster()
    await rollOut(cluster, SHOP)
    const copyOf = fields.copyOf === 'removed' ? 'removed' : cluster.client.row?.id
    cluster.client.order({ ...fields, copyOf })
    cluster.enableBackups()
    await cluster.wait(4 * CONVERSION_MS)
    t.strictSame([cluster.schedules, cluster.causes], [['data daily', 'uploads daily'], []])
  })
}
