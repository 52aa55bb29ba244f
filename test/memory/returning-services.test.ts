/**
 * Goal: a node that has less than 128 MiB left takes back the small services that it had, and no new one. Method: a
 * real agent, whose reserve leaves it 350 MiB for guests, of which a limit takes 260.
 *
 * Roles: deployer, hypervisor.
 */
import { writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import t from 'tap'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const IDLE = {
  image: 'tools',
  network_mode: 'none',
  storage_opt: { size: '32M' },
  stop_signal: 'SIGKILL',
  command: ['sh', '-c', 'sleep 3600']
}
const STOP_FIRST = { deploy: { update_config: { order: 'stop-first' } } }
const database = (version: number): object => ({
  services: { db: { ...IDLE, environment: { VERSION: version }, volumes: ['data:/data'] } },
  volumes: { data: { 'x-hivemind': { size: '64M' } } }
})

function save(name: string, project: object): string {
  const file = site.path(`${name}.yaml`)
  writeFileSync(file, JSON.stringify({ name, ...project }))
  return file
}

const apply = async (name: string, project: object) => await applyFile(site, save(name, project), ['--yes'])

t.before(async () => {
  await site.init('a')
  const reservedMiB = Math.floor(totalmem() / 2 ** 20) - 350
  await site.run('role enable hypervisor --set', `reservedMiB=${reservedMiB}`)
  await importTools(site)
  expectOk(await apply('shop', database(1)))
  expectOk(await apply('blog', { services: { web: IDLE } }))
  expectOk(await apply('bank', { services: { large: { ...IDLE, mem_limit: '260m' } } }))
})

t.test('a service with a volume is updated', async t => {
  t.hasStrict((await apply('shop', database(2))).rollout, { outcome: 'serving', release: 2 })
})

t.test('a stopped service starts again', async t => {
  await site.run('app stop blog --yes')
  await t.resolves(site.run('app start blog --wait 2m'))
})

t.test('a new service with a volume still needs 128 MiB', async t => {
  await site.run('apply -f', save('wiki', database(1)), '--yes', '--detach')
  const note = await until(
    'its refusal',
    async () => (await appStatus(site, 'wiki')).replicas.find(({ note }) => note.includes('of memory are free'))?.note
  )
  t.match(note, /128.0 MiB needed/)
})

t.test('an update that has no room beside its old replica is refused, with advice that works', async t => {
  const large = { ...IDLE, mem_limit: '250m' }
  t.match(await site.try('apply -f', save('bank', { services: { large } }), '--yes'), {
    code: 6,
    stderr: /old replicas.*update_config.order:\s+stop-first/s
  })
  await site.run('app remove wiki --yes')
  const file = save('bank', { services: { large: { ...large, ...STOP_FIRST } } })
  const { stdout, stderr } = await site.try('plan -f', file)
  t.match(stdout + stderr, 'interrupts bank/large')
  expectOk(await applyFile(site, file, ['--yes']))
  t.hasStrict((await appStatus(site, 'bank')).replicas, [{ memoryLimit: '250.0 MiB' }])
})

t.test('stop-first replaces no replica by itself, and holds for the next restart', async t => {
  const names = async () => (await appStatus(site, 'blog')).replicas.map(({ name }) => name)
  const before = await names()
  expectOk(await apply('blog', { services: { web: { ...IDLE, ...STOP_FIRST } } }))
  t.strictSame(await names(), before)
  const { stdout, stderr } = expectOk(await site.try('app restart blog --yes'))
  t.match(stdout + stderr, 'interrupts blog/web')
})
