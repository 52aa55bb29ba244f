/** Goal: what a service writes at a `VOLUME` of its image, or into a copied folder, outlives its next release. */
import { type BackupCoverage, KEPT_WRITES, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { config } from '../../src/config.ts'
import { RELEASE, REVISION } from '../../src/kinds.ts'
import { Clock } from '../../src/rollout/model/clock.ts'
import { RolloutState } from '../../src/rollout/model/rollout-state.ts'
import { planApplication } from '../../src/rollout/planner.ts'
import { problemsOf } from '../../src/rollout/problems.ts'
import { TAGS } from '../../src/state/names.ts'
import { Snapshot } from '../../src/state/snapshot.ts'
import { trackState } from '../../src/view.ts'
import { CAPABILITIES, OWN, placeGuests } from '../checks/states.ts'
import { ADMIN, Deployer, imageOf, lossesOf, type Services } from '../deployer.ts'

const WEB = { runtime: {} }
const MOUNT = { name: 'data', path: '/data' }
const SCRATCH = { runtime: { mountOptions: { '/data': { scratch: true } } } }

function deployerWithVolumesAt(...volumes: string[]): Deployer {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [...CAPABILITIES, KEPT_WRITES] })
  deployer.put('image', imageOf('v1'), { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs', volumes })
  return deployer
}

const volumesOfRevisions = (deployer: Deployer): string[][] =>
  deployer
    .rows(REVISION.name)
    .map(({ definition }) => REVISION.schema.parse(definition).spec.volumes.map(({ name }) => name))

t.test('a new service gets a volume, and keeps it whatever its next image declares', async t => {
  const deployer = deployerWithVolumesAt('/data/', '/tmp', '/sys/fs/cgroup')
  t.match((await deployer.plan({ web: WEB })).notes, [/get a volume .*: web \(\/data\)$/])
  await deployer.deploy({ web: WEB })
  deployer.put('vm', 'volume.shop_web.data', {}, OWN)
  t.notOk((await deployer.plan({ web: WEB })).changed)
  await deployer.apply({ web: { ...WEB, content: 'v2' } })
  t.same(volumesOfRevisions(deployer), [['web.data'], ['web.data']])
  t.match((await deployer.plan({ web: { ...WEB, replicas: 2 } })).refusals, [/would all write to.*scratch: true/s])
  t.strictSame((await deployer.plan({ web: { ...SCRATCH, replicas: 2 } })).refusals, [])
})

t.test('a read-only service gets a volume even for temporary files', async t => {
  const deployer = deployerWithVolumesAt('/tmp')
  await deployer.deploy({ web: { ...WEB, container: { readOnly: true } } })
  t.same(volumesOfRevisions(deployer), [['web.tmp']])
})

t.test('other services get no volume, also not later', async t => {
  for (const web of [{ ...WEB, replicas: 2 }, { runtime: { global: true } }, { ...WEB, job: true }, SCRATCH, {}]) {
    const deployer = deployerWithVolumesAt('/data')
    await deployer.deploy({ web }, ADMIN)
    await deployer.deploy({ web: { ...WEB, environment: { A: '1' } } }, ADMIN)
    t.same(volumesOfRevisions(deployer), [[], []])
  }
})

/** The service `web` has no volume for its `VOLUME`, and its replicas report this. */
async function running(report: object, replicas = 1): Promise<Deployer> {
  const deployer = deployerWithVolumesAt('/data')
  await deployer.deploy({ web: { ...WEB, replicas: 2 } })
  const tags = { ...OWN, [TAGS.service]: 'web', [TAGS.revision]: 'shop.web.1' }
  for (let number = 1; number <= replicas; number++)
    deployer.put('vm', `shop.web.1.${number}`, { replica: {}, wanted: 'running', run: 1, ready: true }, tags)
  placeGuests(deployer, report)
  return deployer
}

/** The last release, with the names of replicas in the place of their IDs. */
function lastRelease(deployer: Deployer): Record<string, unknown> {
  const names = new Map(deployer.rows('vm').map(({ id, name }) => [id, name]))
  return JSON.parse(JSON.stringify(deployer.rows(RELEASE.name).at(-1)?.definition), (_, one) => names.get(one) ?? one)
}

const WRITTEN = { writtenVolumes: [0] }
const CHANGED = { web: { ...WEB, environment: { A: '1' } } }
const MOUNTED = { web: { ...WEB, volumes: [MOUNT] } }
const DISCARDED = { discards: { web: { replicas: ['shop.web.1.1'], paths: ['/data'] } } }
const LOST = { losses: ['deletes:shop/web:/data'], ...DISCARDED }
const FILLED = { fills: { web: 'shop.web.1.1' } }

const CASES: ReadonlyArray<readonly [string, object, Services, object, number?]> = [
  ['an update of an unwritten VOLUME', { writtenVolumes: [] }, CHANGED, {}],
  ['an update of a written VOLUME', WRITTEN, CHANGED, LOST],
  ['an update of a crashed replica', { ...WRITTEN, state: 'starting' }, CHANGED, LOST],
  ['an update on a node of 0.1.8, which cannot tell', {}, CHANGED, LOST],
  ['an update on a node that does not report', { state: 'unknown' }, CHANGED, {}],
  ['the removal of the service', WRITTEN, { other: { job: true } }, LOST],
  ['a lower number of replicas', WRITTEN, { web: WEB }, {}, 2],
  ['scratch at that path', WRITTEN, { web: SCRATCH }, DISCARDED],
  ['a new volume at that path', WRITTEN, MOUNTED, FILLED],
  ['a new volume where only logs were seen', { writtenVolumes: [] }, MOUNTED, FILLED],
  ['a new volume for two replicas', WRITTEN, MOUNTED, { ...FILLED, losses: LOST.losses }, 2],
  [
    'a new volume below that path',
    WRITTEN,
    { web: { ...WEB, volumes: [{ ...MOUNT, path: '/data/a' }] } },
    { ...FILLED, losses: LOST.losses }
  ],
  ['a new volume that another service mounts', WRITTEN, { ...MOUNTED, other: MOUNTED.web }, LOST]
]
for (const [title, report, file, expected, replicas] of CASES) {
  t.test(`${title} leads to ${JSON.stringify(expected)}`, async t => {
    const deployer = await running(report, replicas)
    const losses = await lossesOf(async terms => await deployer.apply(file, {}, terms))
    const { fills, discards } = lastRelease(deployer)
    const found = {
      ...(losses.length > 0 && { losses }),
      ...(fills ? { fills } : {}),
      ...(discards ? { discards } : {})
    }
    t.strictSame(found, expected)
  })
}

t.test('a volume that has a disk is not filled, and the refusal asks for another name', async t => {
  const deployer = await running(WRITTEN)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), OWN)
  placeGuests(deployer, WRITTEN)
  const refusal = await deployer.apply(MOUNTED).catch((error: unknown) => error)
  t.match(refusal, { details: { hint: /a volume with an unused name at \/data/ } })
})

t.test('several replicas of a database cannot share a host path', async t => {
  const hostPaths = [{ source: '/srv/pg', path: '/var/lib/postgresql/data', readOnly: false }]
  const { refusals } = await deployerWithVolumesAt().plan({ db: { ...WEB, replicas: 2, rights: { hostPaths } } }, ADMIN)
  t.match(refusals, [/would all write to the database in \/srv\/pg/])
})

t.test('written data outside volumes counts as left out of backups', async t => {
  const deployer = await running({ writtenVolumes: [] })
  const coverage = async () => (await deployer.role.ask('backup-gaps', {}, true)) as BackupCoverage
  t.equal((await coverage()).applications[0]?.problem, undefined)
  placeGuests(deployer, WRITTEN)
  t.match((await coverage()).applications[0]?.problem, {
    cause: 'no backup covers what web has written to /data',
    remedy: /add "- \/data"/
  })
})

t.test('two volumes that swap their paths are refused', async t => {
  const deployer = deployerWithVolumesAt()
  const mounting = (first: string, second: string): Services => ({
    web: {
      ...WEB,
      volumes: [
        { name: first, path: '/data' },
        { name: second, path: '/files' }
      ]
    }
  })
  await deployer.deploy(mounting('data', 'files'))
  for (const name of ['data', 'files']) deployer.put('vm', `volume.shop_${name}`, volumeDefinition(), OWN)
  const refusal = await deployer.apply(mounting('files', 'data')).catch((error: unknown) => error)
  t.match(refusal, { details: { losses: [{ name: 'shop/web:/data' }, { name: 'shop/web:/files' }] } })
})

t.test('the volume that a failed release has filled is named until it is mounted again', async t => {
  const deployer = await running(WRITTEN)
  function problems() {
    const tracker = trackState(config.parse({}))
    const none = { put: [], drop: [] }
    tracker.apply({ members: none, feeds: none, resources: { put: deployer.role.resources, drop: [] } })
    const snapshot = new Snapshot(tracker.view({ self: { id: 'a', name: 'a' }, degraded: false }))
    const plan = planApplication(new RolloutState('shop', snapshot, new Clock(0)))
    return problemsOf(plan, undefined).filter(({ type }) => type === 'volume-unmounted')
  }
  await deployer.apply(MOUNTED)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), OWN)
  placeGuests(deployer, WRITTEN)
  t.strictSame(problems(), [])
  deployer.end('rolled-back')
  t.match(problems(), { length: 1, 0: { cause: /failed release 2 is only in the volume shop_data$/ } })
  const refusal = await deployer.apply(MOUNTED).catch((error: unknown) => error)
  t.match(refusal, { details: { hint: /shop_data exists, and may have newer data/ } })
  await lossesOf(async terms => await deployer.apply(MOUNTED, {}, terms))
  t.strictSame(problems(), [])
})

t.test('a volume in the place of a written single file is refused, with advice that needs none there', async t => {
  const deployer = deployerWithVolumesAt()
  await deployer.deploy({ web: { ...WEB, filesImage: imageOf('v1'), files: [{ source: 'mount-1', path: '/data' }] } })
  const tags = { ...OWN, [TAGS.service]: 'web', [TAGS.revision]: 'shop.web.1' }
  deployer.put('vm', 'shop.web.1.1', { replica: {}, wanted: 'running', run: 1, ready: true }, tags)
  placeGuests(deployer, { writtenCopies: [0], singleFiles: [0] })
  for (const file of [CHANGED, MOUNTED]) {
    const refusal = await deployer.apply(file).catch((error: unknown) => error)
    t.match(refusal, { details: { hint: /^A volume cannot replace the single file \/data, so copy it first/ } })
  }
})
