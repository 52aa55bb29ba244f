/**
 * Goal: as the README says, one command deploys a Compose file, updates it without a failed request, and rolls a broken
 * release back. Method: one real agent with buildah, runc and nginx; `applications.test.ts` has three, and much more.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import t from 'tap'
import { get, Load } from '../rig/clients/load.ts'
import { GALLERY, linesOf, writeGallery } from '../rig/fixtures/gallery.ts'
import { migrationsAt, Shop, WEB } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const shop = new Shop(site.directory)
const address = site.network.ip('a')
const ports = `${shop.file}.ports.yaml`
writeFileSync(ports, 'services: { db: { ports: ["8000:8000"], x-hivemind: { public: true } } }')
const apply = async (file: string) => await applyFile(site, file, ['-f', ports, '--yes'])
let load: Load | null = null
t.teardown(async () => await load?.stop())

t.test('one command deploys an application on a new cluster', async t => {
  await site.init('a')
  const { code, rollout, stderr } = await apply(shop.write('1'))
  t.match({ code, ...rollout }, { code: 0, outcome: 'serving', release: 1 }, stderr)
  t.same(await get(address, WEB), { status: 200, body: '1' })
  load = new Load([address], WEB)
})

t.test('a port is published under the number that it has in the container', async t => {
  t.ok(await until('the port', async () => (await fetch(`http://${address}:8000/cgi-bin/healthz`)).ok))
})

t.test('a changed file replaces the release', async t => {
  t.match(await apply(shop.write('2')), { code: 0, rollout: { outcome: 'serving', release: 2 } })
  t.same(await get(address, WEB), { status: 200, body: '2' })
})

t.test('a release that fails its test is rolled back', async t => {
  t.match(await apply(shop.write('3', 'unfit')), { code: 1, rollout: { outcome: 'rolled-back', release: 3 } })
  t.same(await get(address, WEB), { status: 200, body: '2' })
})

t.test('no request has failed, and the volume has kept its data', async t => {
  await load?.stop()
  t.same(load?.failures, [])
  t.same([...(load?.answers.keys() ?? [])], ['1', '2'])
  t.same(await migrationsAt(address), ['1', '2', '3'])
})

t.test('a service with a volume is updated in either order, and no request fails', async t => {
  const deploy = async (version: string, isConcurrent: boolean) =>
    expectOk(await applyFile(site, writeGallery(shop, version, { isConcurrent, startSeconds: 0 }), ['--yes']))
  await deploy('1', true)
  load = new Load([address], GALLERY)
  await deploy('2', true)
  await until('the end of the first version', async () => (await linesOf(address, 'runs')).includes('end 1'))
  await deploy('3', false)
  await load.stop()
  t.same(load.failures, [])
  t.same(await linesOf(address, 'runs'), ['start 1', 'start 2', 'end 1', 'end 2', 'start 3'])
})

t.test('a route has the settings of its file', async t => {
  const headers = { host: GALLERY, 'content-length': 2 * 2 ** 20, expect: '100-continue' }
  const upload = request({ host: address, method: 'POST', headers }).on('error', () => {})
  const [answer] = (await once(upload, 'response')) as [IncomingMessage]
  upload.destroy()
  t.equal(answer.statusCode, 413)
})

t.test('a server that listens only on the loopback is named as such', async t => {
  await site.a.run('apply -f', shop.write('4', 'loopback'), '-f', ports, '--yes', '--detach')
  const shown = async (): Promise<string> => (await site.a.try('app show shop')).stdout
  await t.resolves(until('the cause', async () => /at port 8000 only on 127\.0\.0\.1/.test(await shown()), 60_000))
})
