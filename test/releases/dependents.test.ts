/**
 * Goal: a release serves only when its site does, and an order says what it takes away. Method: one real agent runs
 * `api` and two services that look it up once. `front` has the test of a route, and `probe` a rare health check.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { get } from '../rig/clients/load.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const FILES = {
  'api.sh': 'echo -n "$VERSION" > /run/index.html; exec httpd -f -p 8000 -h /run',
  'client.sh': `until ping -c 1 -W 1 api | grep -m 1 -oE '([0-9]+\\.){3}[0-9]+' > /run/peer; do sleep 0.2; done
exec httpd -f -p 8000 -h /site`,
  'call.sh': 'timeout 2 wget -q -O - "http://$(cat /run/peer):8000/"',
  'cgi-bin/index.cgi': `#!/bin/sh
answer=$(sh /site/call.sh) || printf 'HTTP/1.1 502 Bad Gateway\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$answer"`
}

const composeOf = (version: string, api: string): string => `x-base: &base
  image: box
  command: [/bin/sh, /site/client.sh]
  stop_grace_period: 1s
  storage_opt: { size: 64M }
  volumes: ["./site:/site"]
  tmpfs: [/run, /site/cache]
services:
  api: { <<: *base, command: [/bin/sh, /site/api.sh], environment: { VERSION: "${version}" }, ${api} }
  front: { <<: *base, depends_on: [api], x-hivemind: { route: shop.test, port: 8000, test: GET / } }
  probe: { <<: *base, depends_on: [api], ports: ["9000:8000"], healthcheck: { test: sh /site/call.sh, interval: 1h } }
`

/** @returns the Compose file */
function write(version: string, { api = '', parent = 'one' } = {}): string {
  const directory = join(site.directory, parent, 'shop')
  mkdirSync(join(directory, 'site/cgi-bin'), { recursive: true })
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, 'site', name), text, { mode: 0o755 })
  writeFileSync(join(directory, 'compose.yaml'), composeOf(version, api))
  return join(directory, 'compose.yaml')
}

const inside = async (service: string, script: string) =>
  await site.try(`app exec shop ${service}`, '--', '/bin/sh', '-c', script)
const answers = async () => [
  (await get(site.network.ip('a'), 'shop.test')).body,
  (await inside('probe', 'sh /site/call.sh')).stdout
]

t.before(async () => {
  await site.init('a')
  const archive = site.path('box.tar')
  writeFileSync(archive, dockerArchive({}, [[{ type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') }]]))
  await site.run('role enable hypervisor')
  await site.run('image import box', archive)
  await site.run('apply --yes --wait 3m', '-f', write('1'))
})

t.test('the dependents work with a new peer when apply returns', async t => {
  t.notMatch(expectOk(await site.try('apply', '-f', write('2'))).stderr, /warning: this/)
  t.same(await answers(), ['2', '2'])
})

t.test('stopping a service ends the rollout that it cannot pass, and its dependents return with it', async t => {
  await site.run('apply --detach', '-f', write('3', { api: 'healthcheck: { test: "false", start_period: 1h }' }))
  const { stdout, stderr } = expectOk(await site.try('app scale shop api=0'))
  t.match(stderr, /^warning: this ends the rollout of release 3 of shop, so that release 2 serves again$/m)
  t.match(stderr, /^warning: this stops shop\/api, which interrupts its dependents: front, probe$/m)
  t.match(stdout, /release 2 of shop serves.*, but front does not work: .*status 502.*; probe does not work/)
  await site.run('app scale shop api=1')
  t.same(await answers(), ['2', '2'])
})

t.test('a restart is refused if it deletes what was written to a copied folder', async t => {
  expectOk(await inside('front', 'echo photo > /site/upload'))
  await until('the report', async () => (await site.try('app restart shop --dry-run')).code === 6)
  t.match(await site.try('app restart shop --yes'), { code: 6, stderr: /--accept deletes:shop\/front:\/site$/m })
})

t.test('a script cannot stop that service without --yes', async t => {
  t.match(await site.try('app stop shop'), { code: 6, stderr: /has written to \/site.*use --yes/s })
  t.match(expectOk(await inside('front', 'read line < /site/upload; echo $line')).stdout, 'photo')
  await site.run('app restart shop front --accept deletes:shop/front:/site')
})

t.test('another project in a folder of the same name is refused, but not the same one in a new folder', async t => {
  const file = write('4', { parent: 'other' })
  t.notMatch(expectOk(await site.try('plan', '-f', file)).stderr, /replaces shop/)
  writeFileSync(file, readFileSync(file, 'utf8').replace('shop.test', 'blog.test'))
  for (const command of ['plan', 'apply --yes'])
    t.match(await site.try(command, '-f', file), { code: 6, stderr: /replaces shop, which.*--accept deletes:shop/s })
  t.match(await site.try('plan --accept deletes:shop', '-f', file), { code: 0 })
})
