/** Goal: only `app start` starts a stopped service, and not on an incomplete copy unless the user says so. */
import { COPY_EXIT, JOBS, ROUTE_ACCESS, RUNTIME_OPTIONS, STORED_VARIABLES } from '@hivemind/contracts'
import t from 'tap'
import { RUN, type Run } from '../../src/kinds.ts'
import { ADMIN, Deployer, OPERATOR } from '../deployer.ts'

const SHOP = {
  db: { volumes: [{ name: 'data', path: '/data' }], container: { tmpfs: [{ path: '/data/tmp' }] } },
  migrate: { job: true, dependsOn: [{ service: 'db', condition: 'healthy' }] },
  web: { dependsOn: [{ service: 'migrate', condition: 'completed' }] },
  report: { job: true, schedule: { cron: '@daily' } }
}

function upgraded(): Deployer {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, JOBS, ROUTE_ACCESS] })
  return deployer
}

async function stopped(services: readonly string[] = []): Promise<Deployer> {
  const deployer = upgraded()
  await deployer.deploy(SHOP)
  await deployer.order('scale', { replicas: { web: 4 } })
  await deployer.order('stop', { services })
  return deployer
}

t.test('a start brings the dependencies and the counts back, and owes no runs', async t => {
  const deployer = await stopped()
  t.equal((await deployer.show()).state, 'stopped')
  t.equal((await deployer.order('stop')).changed, false)
  await deployer.order('start', { services: ['web'] })
  const { stopped: left, starting, scale } = deployer.app()
  t.strictSame([left, starting, scale], [['report'], ['db', 'web'], { web: 4 }])
  deployer.nowMs += 7 * 86_400_000
  await deployer.order('start')
  t.strictSame([deployer.app().stopped, deployer.app().scheduledSince], [undefined, { report: deployer.nowMs }])
})

t.test('no other order starts a stopped application', async t => {
  const deployer = await stopped()
  await t.rejects(deployer.apply(SHOP), /app start shop first, or add --no-start/)
  await t.rejects(deployer.order('restart'), /shop is stopped/)
  await t.rejects(deployer.order('scale', { replicas: { web: 1 } }), /app start shop web/)
  await t.rejects(deployer.order('trigger', { service: 'report' }), /app start shop report/)
  await deployer.apply({ ...SHOP, cache: {} }, { noStart: true })
  t.strictSame(deployer.app().stopped?.toSorted(), ['cache', 'db', 'report', 'web'])
})

t.test('a release needs what its jobs depend on, and leaves other services stopped', async t => {
  const deployer = await stopped(['db', 'web'])
  const next = { ...SHOP, web: { ...SHOP.web, content: 'v2' } }
  await t.rejects(deployer.apply(next), /must run migrate, so begin with: hivemind app start shop db/)
  await deployer.order('start', { services: ['db'] })
  await t.rejects(deployer.apply(next, { noStart: true }), /shop is running/)
  t.match((await deployer.apply(next)).warnings?.join(), /stay stopped.*web/)
  t.strictSame(deployer.app().stopped, ['web'])
  await t.rejects(deployer.order('stop'), /release 2 is being rolled out/)
})

t.test('a job that hangs is ended during its rollout', async t => {
  const deployer = upgraded()
  await deployer.apply(SHOP)
  const tags = { 'hivemind-app': 'shop', 'hivemind-service': 'migrate' }
  deployer.put('vm', 'shop.migrate.1.for-1', { replica: { job: true }, wanted: 'running', run: 1 }, tags)
  await deployer.order('stop', { services: ['migrate'] })
  t.strictSame([deployer.rows('vm')[0]?.definition['wanted'], deployer.app().stopped], ['stopped', undefined])
})

t.test('after a failed first release, --no-start lets only the database start early', async t => {
  const deployer = upgraded()
  await deployer.apply(SHOP)
  deployer.end('rolled-back')
  await deployer.apply(SHOP, { noStart: true })
  await t.rejects(deployer.order('start', { services: ['web'] }), /migrate is a job/)
  await deployer.order('start', { services: ['db'] })
  t.strictSame([deployer.app().stopped?.toSorted(), deployer.app().rollout], [['report', 'web'], undefined])
})

t.test('stops wait for the end of an upgrade', async t => {
  const deployer = upgraded()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, JOBS] })
  await t.rejects(deployer.apply(SHOP, { noStart: true }), /upgrade finish/)
  await deployer.deploy(SHOP)
  await t.rejects(deployer.order('stop'), /upgrade finish/)
})

const copyTo = (path: string, service = 'db') => ({ service, path, arrivesAs: '.' })

t.test('a copy needs an admin, a stopped service and a volume', async t => {
  const deployer = await stopped(['db'])
  await t.rejects(deployer.order('copy', copyTo('/data'), OPERATOR), /admin/)
  await t.rejects(deployer.order('copy', copyTo('/data', 'web'), ADMIN), /web has not stopped/)
  for (const path of ['/', '/database', '/data/../etc', '/data/tmp/x'])
    await t.rejects(deployer.order('copy', copyTo(path), ADMIN), /is not in a writable volume/, path)
  t.strictSame(deployer.names(RUN.name), [])
})

const BROKEN = { state: 'failed', startedAt: 1 } as const
const COMPLETE = { state: 'succeeded', startedAt: 1 } as const
const COPIES: ReadonlyArray<readonly [string, ReadonlyArray<readonly [string, Partial<Run>]>, RegExp?]> = [
  ['is underway', [['/data', {}]], /db:\/data is still underway/],
  ['has broken off', [['/data', BROKEN]], /has broken off: repeat it/],
  [
    'has broken off before another one',
    [
      ['/data/a', BROKEN],
      ['/data/b', COMPLETE]
    ],
    /\/data\/a has broken off/
  ],
  [
    'has broken off after a rehearsal',
    [
      ['/data', COMPLETE],
      ['/data', BROKEN]
    ],
    /has broken off/
  ],
  ['has ended as broken', [['/data', { ...BROKEN, exitCode: COPY_EXIT.broken }]], /has broken off/],
  [
    'was repeated in vain',
    [
      ['/data', BROKEN],
      ['/data', { state: 'missed' }]
    ],
    /has broken off/
  ],
  [
    'was repeated',
    [
      ['/data', BROKEN],
      ['data/', COMPLETE]
    ]
  ],
  ['has written nothing', [['/data', { ...BROKEN, exitCode: COPY_EXIT.untouched }]]],
  ['never had a container', [['/data', { state: 'missed' }]]]
]

for (const [title, copies, refusal] of COPIES) {
  t.test(`a copy that ${title} ${refusal ? 'needs --force once' : 'allows a start'}`, async t => {
    const deployer = await stopped()
    for (const [index, [path, result]] of copies.entries()) {
      await deployer.order('copy', copyTo(path), ADMIN)
      const name = `shop.db.run-${index + 1}`
      deployer.put(RUN.name, name, { ...deployer.rows(RUN.name).find(row => row.name === name)?.definition, ...result })
    }
    if (refusal) {
      await t.rejects(deployer.order('start', { services: ['web'] }), refusal)
      await t.resolves(deployer.order('start', { services: ['report'] }), 'it mounts none of those volumes')
      await deployer.order('start', { force: true })
      await deployer.order('stop')
    }
    t.equal((await deployer.order('start')).changed, true)
  })
}

t.test('a release brings no other service onto the volume of an incomplete copy', async t => {
  const deployer = upgraded()
  const { db } = SHOP
  const reader = { volumes: [{ name: 'data', path: '/data', readOnly: true }] }
  const services = { db, idle: { ...reader, replicas: 0 }, web: {} }
  await deployer.deploy(services)
  await deployer.order('stop', { services: ['db'] })
  await deployer.order('copy', copyTo('/data'), ADMIN)
  const refusalsOf = async (change: object) => (await deployer.plan({ ...services, ...change })).refusals.join()
  t.match(await refusalsOf({ idle: reader }), /would start a service on its volume/)
  t.match(await refusalsOf({ web: reader }), /would start a service on its volume/)
  t.equal(await refusalsOf({ db: { ...db, content: 'v2' }, web: { content: 'v2' } }), '')
})

t.test('an application that awaits its first start is guarded against lost variables and other projects', async t => {
  const deployer = upgraded()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, ROUTE_ACCESS, STORED_VARIABLES] })
  const from = (place: string) => ({ noStart: true, project: { places: [place.repeat(12)], isNamedByFolder: true } })
  await deployer.apply({ web: {} }, { ...from('1'), safeguards: { variables: { filled: ['KEY'], blank: [] } } })
  const next = { web: { content: 'v2' } }
  await t.rejects(deployer.apply(next, { ...from('1'), safeguards: { unset: [{ name: 'KEY' }] } }), /would be lost/)
  t.match(String((await deployer.apply(next, from('2'))).announcements), /from another folder/)
  const { notes } = await deployer.order('env-set', { variables: [{ name: 'KEY', value: 'new' }] })
  t.match(notes.join(), /apply --no-start again/)
})

t.test('the advice for a migration of a stopped application leads to its release', async t => {
  const deployer = await stopped()
  const next = { ...SHOP, web: { ...SHOP.web, content: 'v2' } }
  const advice =
    'this release must run migrate, so begin with: hivemind app start shop db, and then apply without ' + '--no-start'
  t.strictSame((await deployer.plan(next)).refusals, [advice])
  await t.rejects(deployer.apply(next, { noStart: true }), new RegExp(advice))
  await deployer.order('start', { services: ['db'] })
  await t.resolves(deployer.apply(next))
})
