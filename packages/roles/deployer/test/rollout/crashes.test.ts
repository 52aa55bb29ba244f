/**
 * Goal: whoever is killed, and whenever, one release serves in the end, nothing else is left, no migration runs twice,
 * and no volume is lost or shared by two revisions. No snapshot is later than its migration. No clone is left, none
 * touches the real application, and no release that differs is promoted. Method: random orders for an application in
 * the model, and at each write a chance that the holder, the leader or a hypervisor is killed. Then the faults end.
 *
 * ROLLOUT_SEEDS sets the number of runs, and ROLLOUT_FIRST the first seed.
 */
import assert from 'node:assert/strict'
import { SHADOW } from '@hivemind/contracts'
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { TAGS } from '../../src/state/names.ts'
import { listOf } from '../../src/state/snapshot.ts'
import type { Draft, Drafts } from '../model/client.ts'
import { Model } from '../model/model.ts'
import type { Behaviour } from '../model/node.ts'
import { shop, uploads, version } from '../model/shop.ts'

const SEEDS = Number(process.env['ROLLOUT_SEEDS'] ?? 12)
const FIRST = Number(process.env['ROLLOUT_FIRST'] ?? 1)
const ORDERS = 4

const pick = <Item>({ random }: Model, items: readonly Item[]): Item =>
  items[Math.floor(random() * items.length)] as Item

/** A hypervisor loses its agent, or its power, for up to half a minute. */
function disturb(model: Model, hitsNodes: boolean): () => void {
  const returns = new Map<string, number>()
  model.fault = () => {
    const chance = model.random()
    if (hitsNodes && chance > 0.97 && returns.size === 0) {
      const node = pick(model, model.nodes)
      if (model.random() < 0.5) node.cutPower(model.now)
      node.downSince ??= model.now
      returns.set(node.name, model.now + 30_000 * model.random())
    }
    return chance < 0.06 ? 'holder' : chance < 0.16 ? 'leader' : null
  }
  return () => {
    for (const [name, at] of returns) if (at <= model.now && returns.delete(name)) model.node(name).downSince = null
  }
}

/** The database and the web server get other names. */
function renamed(drafts: Drafts): Drafts {
  const nameOf = (name: string): string => ({ db: 'postgres', web: 'site' })[name] ?? name
  return Object.fromEntries(
    Object.entries(drafts).map(([name, { dependsOn = [], ...draft }]) => [
      nameOf(name),
      { ...draft, dependsOn: dependsOn.map(one => ({ ...one, service: nameOf(one.service) })) }
    ])
  )
}

interface Variant {
  readonly hitsNodes: boolean
  readonly hasShadows: boolean
  /** Whether the web server has a volume, which some of its revisions call concurrent. */
  readonly hasUploads: boolean
}

function order(model: Model, drafts: Record<string, Draft>, number: number, variant: Variant): void {
  const { hasShadows, hasUploads } = variant
  const { client, random } = model
  const { serving, canaryPercent } = client.app
  const chance = random()
  if (canaryPercent !== undefined && chance < 0.5) return client.order({ canaryPercent: undefined })
  if (chance < 0.12) return client.rollback(serving)
  if (chance < 0.2) return client.order({ scale: { web: 1 + Math.floor(4 * random()) } })
  const faults: Record<string, readonly Behaviour[]> = { web: ['crashes', 'fails-test', 'errors', 'unhealthy'] }
  for (const name of ['db', 'migrate', 'web', 'worker']) {
    const image = random() < 0.2 ? pick(model, faults[name] ?? ['crashes' as const]) : 'good'
    if (random() < 0.5 || drafts[name]?.image !== 'good') drafts[name] = { ...version(number), image }
  }
  if (hasUploads) drafts['web'] = { ...drafts['web'], ...uploads(random() < 0.6) }
  if (hasShadows && !['starting', 'canary', 'watching'].includes(client.app.rollout?.phase ?? '') && random() < 0.8) {
    const web = random() < 0.3 ? { web: { ...version(number), image: 'differs' as const } } : {}
    return client.apply(shop({ ...drafts, ...web }), { shadow: { promote: random() < 0.8 } })
  }
  const services = random() < 0.2 ? renamed(shop(drafts)) : shop(drafts)
  client.apply(services, { isKilled: random() < 0.15, canaryPercent: random() < 0.2 ? 10 : undefined })
}

function expectOneRelease(model: Model, { hasUploads }: Variant): void {
  const { client, replicas, log } = model
  const { serving, scale, rollout } = client.app
  const wanted = Object.entries(client.servicesOf(serving))
    .filter(([name]) => name !== 'migrate')
    .flatMap(([name, { revision, replicas }]) => Array(scale[name] ?? replicas).fill(`shop.${name}.${revision}`))
    .sort()
  const isForOutput = (name: string): boolean =>
    name === (rollout?.failure ?? rollout?.shadow)?.replica || name.endsWith(`.for-${serving}`)
  const needed = replicas.filter(row => !isForOutput(row.name) || row.definition['wanted'] === 'running')
  assert.deepEqual(needed.map(({ tags }) => tags[TAGS.revision]).sort(), wanted, 'the log has one release')
  assert.deepEqual(
    model.running.map(text => text.split(' ')[0]),
    wanted,
    'the nodes run it, and nothing else'
  )
  const web = needed
    .filter(({ tags }) => ['web', 'site'].includes(tags[TAGS.service] ?? ''))
    .map(({ id }) => id.toLowerCase())
    .sort()
  const groups = log.ofKind('route').flatMap(({ definition }) => listOf<{ instances: string[] }>(definition['groups']))
  assert.deepEqual(
    groups.map(({ instances }) => instances),
    [web],
    'the route has its replicas'
  )
  assert.ok(
    log.ofKind('route').every(({ definition }) => !definition['hold']),
    'no request waits any more'
  )
  assert.deepEqual(
    log.ofKind('network').map(({ name }) => name),
    ['shop.default']
  )
  assert.deepEqual(
    log
      .ofKind('vm')
      .filter(row => !replicas.includes(row))
      .map(({ name }) => name),
    ['volume.shop_data', ...(hasUploads ? ['volume.shop_uploads'] : [])]
  )
  assert.deepEqual(
    log.ofKind(SHADOW.name).filter(({ definition }) => !definition['report']),
    [],
    'all shadows have ended'
  )
}

function expectNoHarm(model: Model, hitsNodes: boolean): void {
  assert.deepEqual([model.violations, model.snapshots.tooLate], [[], []])
  const migrated = model.events.flatMap(text => /^start shop\.migrate\.\d+\.for-(\d+)$/.exec(text)?.[1] ?? []).slice(1)
  for (const release of migrated) {
    const { state } = model.snapshots.all.find(one => one.release === Number(release)) ?? {}
    assert.ok(state !== undefined && (hitsNodes || state !== 'skipped'), `release ${release} has a snapshot`)
  }
  for (const revision of model.balancer.served.keys()) {
    const { image } = REVISION.schema.parse(model.log.find(REVISION.name, revision)?.definition).spec
    assert.ok(image === 'good' || image === 'errors', `${revision} ${image}, and got requests`)
  }
  if (!hitsNodes) assert.equal(model.balancer.failed, 0, 'no request fails')
}

async function run(model: Model, variant: Variant): Promise<void> {
  const { hitsNodes, hasUploads } = variant
  const { client } = model
  const drafts: Record<string, Draft> = {}
  client.backups = { data: 'hourly', uploads: 'hourly' }
  client.apply(shop(hasUploads ? { web: uploads(true) } : {}))
  await model.reach('done')
  const volume = model.log.find('vm', 'volume.shop_data')
  const identities = () =>
    model.containers
      .filter(one => one.startedAt !== null && one.volumes.includes('shop_data'))
      .map(({ identity }) => identity)
  const [identity] = identities()
  model.load = 12
  // Shorter than the time that a replica gets for its requests, and if possible longer than the shortest watch.
  model.balancer.requestMs = hasUploads ? 4_000 : 8_000
  const heal = disturb(model, hitsNodes)
  for (let number = 1; number <= ORDERS; number++) {
    order(model, drafts, number, variant)
    const next = model.now + 40_000 * model.random() ** 2
    await model.until(() => {
      heal()
      return model.now >= next
    })
  }
  client.order({ canaryPercent: undefined })
  await model.until(() => {
    heal()
    return client.app.rollout?.release === client.app.wanted && client.app.rollout.phase === 'done'
  }, 1_200_000)
  model.fault = () => null
  for (const node of model.nodes) node.downSince = null
  expectNoHarm(model, hitsNodes)
  model.load = 0
  await model.wait(45_000)
  expectOneRelease(model, variant)
  const { id, parent } = model.log.find('vm', 'volume.shop_data') ?? {}
  assert.deepEqual([id, parent, model.violations], [volume?.id, volume?.parent, []])
  const wasRenamed = model.events.some(text => text.startsWith('start shop.postgres.'))
  assert.equal(identities()[0]?.hostname, identity?.hostname, 'the database has kept its host name')
  if (!wasRenamed) assert.deepEqual(identities(), [identity], 'the database has kept its address')
}

t.test(`${SEEDS} runs with killed holders, leaders, hypervisors and clients end with one release`, async t => {
  const outcomes = new Set<string | undefined>()
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const model = new Model(seed)
    const variant = { hitsNodes: seed % 2 === 0, hasShadows: seed % 3 === 0, hasUploads: seed % 3 === 1 }
    await run(model, variant).catch((error: Error) => {
      t.fail(`seed ${seed}: ${error.message}`, { trace: model.trace.slice(-60) })
    })
    outcomes.add(model.client.app.rollout?.outcome)
  }
  if (SEEDS > 10) t.same([...outcomes].sort(), ['rolled-back', 'shadowed', 'succeeded'], 'they end in all ways')
})
