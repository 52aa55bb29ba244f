/**
 * Goal: a site with a password is never public, whatever happens to its routes. Method: one real agent with nginx and
 * runc, and strangers who ask at every host and path all the time.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { Shop } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, balancersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { file } = new Shop(site.directory)
const [address = ''] = balancersOf(site)
const PAGE = '/cgi-bin/about'
const statuses = new Set<number>()
let isOver = false
const strangers = ['a.test', 'b.test', 'c.test'].map(async host => {
  for (; !isOver; await pause(50)) statuses.add((await get(address, host, PAGE).catch(() => ({ status: 0 }))).status)
})
t.teardown(async () => {
  isOver = true
  await Promise.all(strangers)
})

function save(name: string, text: string): string {
  writeFileSync(join(dirname(file), name), text)
  return join(dirname(file), name)
}

const usersFile = (user: string): string => save(user, `${user}:{SHA}${hash('sha1', 'secret', 'base64')}\n`)
const statusFor = async (user: string, host: string): Promise<number> =>
  (await get(address, host, PAGE, 'GET', `${user}:secret`)).status

async function apply(routes: string, user: string) {
  writeFileSync(
    file,
    `name: shop
services:
  web:
    build: image
    command: [sh, /site/serve.sh]
    storage_opt: { size: 64M }
    volumes: ["./site:/site:ro"]
    x-hivemind: { route: [${routes}], port: 8000, test: GET /cgi-bin/healthz, auth: staff }
secrets: { staff: { file: ${usersFile(user)} } }
`
  )
  const result = await applyFile(site, file, ['--yes'])
  expectOk(result)
  return result.rollout
}

t.test('the users of the file get in, also at a route that a command adds', async t => {
  await site.voters(1)
  t.match((await apply('a.test', 'ann')).exposed, [{ to: 'users with a password' }])
  t.equal(await statusFor('ann', 'a.test'), 200)
  t.match(await site.try('route add c.test --to service:shop-web'), {
    code: 0,
    stdout: /inherits the password of a.test/
  })
  await apply('a.test', 'bob')
  t.strictSame([await statusFor('ann', 'c.test'), await statusFor('bob', 'c.test')], [401, 200])
  await site.run('route remove c.test')
})

t.test('a rollback does not let a removed user in again', async t => {
  await site.run('app rollback shop')
  t.strictSame([await statusFor('ann', 'a.test'), await statusFor('bob', 'a.test')], [401, 200])
})

t.test('a script can neither drop the password nor remove the application by mistake', async t => {
  const open = save('open.yaml', readFileSync(file, 'utf8').replace(', auth: staff', ''))
  for (const command of ['plan', 'apply --yes'])
    t.match(await site.try(command, '-f', open), { code: 6, stderr: /removes the password.*--accept opens:a.test/s })
  t.match(await site.try('plan --accept opens:a.test', '-f', open), { code: 0, stdout: /to everybody/ })
  t.match(await site.try('app remove shop'), { code: 6, stderr: /use --yes/ })
})

t.test('the password of a command outlasts another host, a rollback and a removal', async t => {
  await site.run('secret set nginx.staff --roles nginx --file', usersFile('eve'))
  await site.run('route change a.test --auth nginx.staff --directives', 'deny 192.0.2.1')
  await apply('b.test, { route: b.test/cgi-bin, max_body: 1g }', 'bob')
  t.strictSame([await statusFor('bob', 'b.test'), await statusFor('eve', 'b.test')], [401, 200])
  await site.run('app rollback shop')
  await site.run('route change a.test --directives', 'gzip on')
  t.match(await site.try('route remove a.test'), { code: 0, stderr: /warning: this only resets/ })
  t.equal(await statusFor('eve', 'a.test'), 200)
  t.match(await site.run('route list'), /users with a password except the addresses of deny/)
})

t.test('a configuration file is refused for what it would open', async t => {
  const routes = 'routes: { a.test/cgi-bin: { to: [service:shop-web] }, "tcp:5432": { to: [service:db] } }\n'
  for (const verb of ['plan', 'apply']) {
    const { code, stderr } = await site.try(verb, '-f', save('hivemind.yaml', `hivemind: 1\n${routes}`))
    t.equal(code, 6)
    t.match(stderr, /opens:a.test\/cgi-bin +this removes the password and "deny 192.0.2.1" of a.test\/cgi-bin/)
    t.match(stderr, /warning: this opens service:db at tcp:5432 to anyone/)
  }
})

t.test('a configuration file writes a restricted path before the open route above it', async t => {
  const routes = 'routes: { d.test: { to: [service:db] }, d.test/admin: { to: [service:db], auth: nginx.staff } }\n'
  await site.run('apply -f', save('hivemind.yaml', `hivemind: 1\n${routes}`), '--yes')
  const { items } = await site.living.client.call('resource-list', { query: { kind: 'route' } })
  const written = items.toSorted((one, other) => one.createdIndex - other.createdIndex).map(({ name }) => name)
  t.strictSame(written, ['a.test', 'd.test_admin', 'd.test'])
})

t.test('no stranger got in', async t => {
  t.strictSame([statuses.has(401), statuses.has(200)], [true, false])
})
