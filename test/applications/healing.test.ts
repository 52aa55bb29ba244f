/**
 * Goal: an application looks after itself. Method: a real agent with runc and nginx, a web server that can hang, and a
 * database that is slow to start. The deployer's model has the cases with several nodes.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { writeFileSync } from 'node:fs'
import type { ReplicaStatus } from '@hivemind/contracts'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { topOf } from '../rig/clients/why.ts'
import { APP, Shop, WEB } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, bringBack, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { file } = new Shop(site.directory)

// The page of `web` has a line for each of its starts, which says whether `db` answered then.
writeFileSync(
  file,
  `name: ${APP}
x-base: &base
  build: image
  mem_limit: 32M
  storage_opt: { size: 64M }
  stop_grace_period: 1s
  healthcheck:
    { test: "wget -q -O /dev/null http://127.0.0.1:8000/", interval: 1s, timeout: 5s, retries: 2, start_period: 5m }
services:
  db:
    <<: *base
    command: ["sh", "-c", "sleep 3; echo up > index.html; exec httpd -f -p 8000"]
  web:
    <<: *base
    command:
      - sh
      - -c
      - >-
        if [ -e /damaged ]; then echo PANIC: no valid checkpoint; echo shut down; exit 1; fi;
        { wget -q -O - http://db:8000/ || echo down; } >> index.html; httpd -f -p 8000 & wait
    depends_on: { db: { condition: service_healthy } }
    x-hivemind: { route: ${WEB}, port: 8000 }
`
)

const exec = async (script: string) => await site.a.try(`app exec ${APP} web -- sh -c`, script)

const web = async (): Promise<ReplicaStatus | undefined> =>
  (await appStatus(site, APP)).replicas.find(({ service }) => service === 'web')

/** @returns what the page says once it has so many lines */
const awaitStarts = async (count: number): Promise<readonly string[]> =>
  await until('the site', async () => {
    const { status, body } = await get(site.network.ip('a'), WEB)
    const lines = body.trim().split('\n')
    return status === 200 && lines.length >= count && lines
  })

t.before(async () => {
  await site.init('a')
  expectOk(await applyFile(site, file, ['--yes']))
})

t.test('a replica that hangs is restarted, and the restart is counted', async t => {
  expectOk(await exec('kill -STOP $(busybox pidof httpd)'))
  await until('the restart', async () => (await web())?.restarts === 1)
  t.same(await awaitStarts(2), ['up', 'up'])
})

t.test('a process that is killed for memory is counted, and shown with the limit', async t => {
  t.equal((await exec('busybox dd if=/dev/zero of=/dev/null bs=100M count=1')).code, 137)
  await until('the count', async () => ((await web())?.memoryKills ?? 0) > 0)
  t.match(await web(), { memoryLimit: '32.0 MiB' })
})

t.test('why leads from the site to the replica that lacks memory', async t => {
  const top = await until('the cause', async () => {
    const lines = topOf(await site.run('why', WEB))
    return /lack of memory/.test(lines) && lines
  })
  t.match(top, /^route\/shop\.test\n.*its limit is 32\.0 MiB/s)
})

t.test('after a loss of power, a service starts when its database is healthy', async t => {
  const { length } = await awaitStarts(1)
  await loseNode(site, 'a')
  await bringBack(site, 'a')
  t.equal((await awaitStarts(length + 1)).at(-1), 'up')
})

t.test('why quotes the error with which a replica keeps crashing', async t => {
  await until('a replica that runs programs', async () => expectOk(await exec('true')))
  expectOk(await exec(': > /damaged'))
  await exec('kill $(busybox pidof httpd)')
  const top = await until('the cause', async () => {
    const lines = topOf(await site.run('why', WEB))
    return /critical +vm\/.*exit code 1/.test(lines) && lines
  })
  t.match(top, /exit code 1.*\n +shop\.web\.\S+ logs: PANIC: no valid checkpoint$/)
})
