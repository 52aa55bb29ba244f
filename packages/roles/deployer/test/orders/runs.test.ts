/** Goal: schedules and runs are checked when they are ordered, and a refused one writes nothing. */
import { type OrderedRun, RUNTIME_OPTIONS } from '@hivemind/contracts'
import t from 'tap'
import { RUN } from '../../src/kinds.ts'
import { ADMIN, Deployer, OPERATOR, type Services } from '../deployer.ts'

type Terms = Parameters<Deployer['order']>[2]

const scope = { apps: ['shop'], hosts: [], grants: ['run'], memoryMiB: 1_024, diskMiB: 8_192 } as const
const CI = { asker: { permission: 'deployer', scope }, author: 'token:ci@a' } as const
const VOLUME = { name: 'data', path: '/data' }
const job = (cron = '0 3 * * *', more = {}) => ({ job: true, schedule: { cron }, ...more })

async function start(services: Services, terms: Terms = ADMIN) {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(services, terms)
  const run = async (service: string, input: object = { command: ['sh'] }, by: Terms = terms): Promise<OrderedRun> =>
    (await deployer.role.ask('app-run', { name: 'shop', service, ...input }, by)) as OrderedRun
  return { deployer, run }
}

t.test('a schedule that is invalid or never due is refused', async t => {
  for (const [cron, reason] of [
    ['61 * * * *', /is invalid/],
    ['0 0 31 2 *', /never due/],
    ['* * * * * *', /five/]
  ])
    await t.rejects(start({ report: job(String(cron)) }), reason as RegExp)
})

t.test('schedules, timeouts and runs wait for the end of an upgrade', async t => {
  const { deployer, run } = await start({ web: {} })
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS] })
  await t.rejects(deployer.apply({ report: job() }), /upgrade finish/)
  await t.rejects(deployer.apply({ migrate: { job: true, timeoutSeconds: 5 } }), /upgrade finish/)
  await t.rejects(run('web'), /upgrade finish/)
})

t.test('only the volumes that a replica writes are protected from a command', async t => {
  const dump = job(undefined, { volumes: [VOLUME, { name: 'dumps', path: '/dumps' }] })
  const { run } = await start({ db: { volumes: [VOLUME] }, dump })
  await t.rejects(run('db', { writeVolumes: true }), /its default command must not run twice/)
  const runs = [await run('db'), await run('dump'), await run('dump', {})]
  t.same(
    runs.map(({ readOnly }) => readOnly),
    [['/data'], ['/data'], []]
  )
})

t.test('a job is not started by hand while it runs', async t => {
  const { deployer, run } = await start({ web: {}, report: job() })
  await deployer.order('trigger', { service: 'report' })
  await t.rejects(deployer.order('trigger', { service: 'report' }), /run 1 of report is still waiting/)
  await t.rejects(run('report', {}), /still waiting/)
  await t.rejects(deployer.order('trigger', { service: 'web' }), /web has no schedule/)
  t.same(deployer.names(RUN.name), ['shop.report.run-1'])
})

t.test('only an admin runs anything in an application that has power over its node', async t => {
  const { deployer, run } = await start({ web: {}, report: job(undefined, { rights: { privileged: true } }) })
  await t.rejects(run('web', undefined, CI), /only an admin/)
  await t.rejects(deployer.order('trigger', { service: 'report' }, OPERATOR), /only an admin/)
  t.same(deployer.names(RUN.name), [])
})

t.test('the containers of runs count against the quota of a token', async t => {
  const { deployer, run } = await start({ web: { runtime: {} } }, CI)
  await run('web')
  await t.rejects(run('web'), /needs 1.5 GiB of memory/)
  await t.rejects(deployer.order('scale', { replicas: { web: 2 } }, CI), /quota/)
})
