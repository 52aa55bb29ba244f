/**
 * Goal: the service that takes the shared memory is named and killed, and a larger PostgreSQL is not. Method: a real
 * agent whose guests have 560 MiB, with a site that runs many programs for each request, and so needs the page cache.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { importImage, queriesOf } from '../rig/fixtures/database/engines.ts'
import { IDLE_SESSION, LEAK, RUSH, rowsFor, settledMiBIn, tenants } from '../rig/fixtures/tenants.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import { deployProject, execInside, holding, offering, shellService } from '../rig/steps/small-server.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const CAP_MIB = 560
const DATABASE_MIB = 310
const PATIENCE_MS = 180_000

const inBackground = async (app: string, script: string): Promise<string> =>
  await execInside(site, app, 'web', `(${script}) > /dev/null 2>&1 &`)

async function harmTo(app: string): Promise<number> {
  return (await appStatus(site, app)).replicas.reduce(
    (sum, { restarts, memoryKills }) => sum + restarts + memoryKills,
    0
  )
}

const settledMiB = async (): Promise<number> =>
  await until(
    'the replicas to settle',
    async () => settledMiBIn(await site.run('role facts hypervisor -o json')),
    PATIENCE_MS
  )

const causeOf = async (type: string, pattern: RegExp): Promise<string> =>
  await until(
    `${type} with ${pattern}`,
    async () => (await site.living.problems(type)).find(({ cause }) => pattern.test(cause))?.cause,
    PATIENCE_MS
  )

/** Visit the site during some work. @returns for how long it has failed, or taken over five seconds to answer */
async function outageMsDuring(work: Promise<unknown>): Promise<number> {
  const ended = work.then(() => true)
  let outageMs = 0
  for (let isOver = false; !isOver;) {
    const beganMs = performance.now()
    const answer = await get(site.network.ip('a'), 'site.test', '/cgi-bin/page').catch(() => undefined)
    isOver = await Promise.race([ended, delay(200, false)])
    const tookMs = performance.now() - beganMs
    if (answer?.status !== 200 || tookMs > 5_000) outageMs += tookMs
  }
  return outageMs
}

/** The log must take entries all the while. */
async function awaitRestart(app: string): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS
  for (let write = 0; (await appStatus(site, app)).replicas[0]?.restarts === 0; write++) {
    if (performance.now() > endMs) throw new Error(`${app} was not killed`)
    await Promise.all([site.run(`node tag a ${app}=${write}`), delay(2_000)])
  }
}

t.before(async () => {
  await site.init('a')
  await site.run(`role enable hypervisor --set ${offering(CAP_MIB)}`)
  await importTools(site)
  await importImage(site, 'postgres')
  for (const [app, project] of Object.entries(tenants(DATABASE_MIB))) expectOk(await deployProject(site, app, project))
  await execInside(site, 'postgres', 'db', IDLE_SESSION)
})

t.test('a service that has grown is named, and is not killed while it only reads large files', async t => {
  await execInside(site, 'leak', 'web', 'dd if=/dev/zero of=/large bs=1M count=90 conv=fsync')
  await inBackground('leak', holding(Math.round(0.94 * CAP_MIB) - (await settledMiB())))
  t.match(await causeOf('memory-pressure', /leak\/web has grown/), /largest: postgres\/db [\d.]+ MiB, leak\/web/)
  await execInside(
    site,
    'leak',
    'web',
    'end=$(($(date +%s) + 15)); while [ $(date +%s) -lt $end ]; do cat /large; done ' + '> /dev/null'
  )
  t.strictSame(await Promise.all(['leak', 'site', 'postgres'].map(harmTo)), [0, 0, 0])
})

t.test('when it leaks on and the site stalls, its node kills it', async t => {
  await inBackground('leak', LEAK)
  t.ok((await outageMsDuring(awaitRestart('leak'))) <= 20_000)
  t.match(await causeOf('out-of-memory', /likely cause/), /web of leak was killed .* likely cause is leak\/web/)
  t.match(await site.run('role logs hypervisor'), 'a replica of leak/web was killed')
})

t.test('many small processes of one service are killed together', async t => {
  await inBackground('rush', RUSH)
  t.ok((await outageMsDuring(awaitRestart('rush'))) <= 20_000)
  await t.resolves(causeOf('out-of-memory', /web of rush was killed .* likely cause is rush\/web/))
})

const limited = (mib: number, more: object = {}): object => ({
  services: { web: shellService('sleep 3600 & wait', { mem_limit: `${mib}m`, ...more }) }
})

t.test('a limit is refused if the others use its memory, and the advised limit for the leak fits', async t => {
  const before = await harmTo('leak')
  await inBackground('leak', holding(Math.round(0.94 * CAP_MIB) - (await settledMiB())))
  await causeOf('memory-pressure', /leak\/web has grown/)
  // This is what the estimates of the four others leave, and more than is really free.
  t.match(await deployProject(site, 'bank', limited(48)), { code: 1, stdout: /of memory are free, 48.0 MiB needed/ })
  t.equal(await harmTo('leak'), before)

  const [{ remedy = '' } = {}] = await site.living.problems('memory-pressure')
  const [, mib] = /at most (\d+)m and deploy.update_config.order: stop-first/.exec(remedy) ?? []
  expectOk(
    await deployProject(site, 'leak', limited(Number(mib), { deploy: { update_config: { order: 'stop-first' } } }))
  )
  await until('the end of the pressure', async () => (await site.living.problems('memory-pressure')).length === 0)
})

t.test('PostgreSQL and the site have lost no process', async t => {
  t.strictSame(await Promise.all(['site', 'postgres'].map(harmTo)), [0, 0])
  t.equal(await queriesOf(site)('postgres', 'SELECT count(*) FROM pages'), String(rowsFor(DATABASE_MIB)))
})
