/**
 * Goal: a password in the programs of a service, in a guest, a route, a check or a run gets into nothing that a viewer
 * can read. Either the service gets it, or the refusal says what to do. Method: one real agent.
 *
 * Roles: deployer, host, hypervisor, nginx.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { Laptop } from '../rig/clients/laptop.ts'
import { type CommandResult, enterOwnNetwork, expectOk } from '../rig/index.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const MARK = 'hunter2'
const printed: string[] = []

const WEB = {
  entrypoint: ['/bin/sh', '-c', 'echo ${ENTRY_TOKEN} "$$@" > /out/got; exec sleep 1d', 'sh'],
  command: '--requirepass ${REDIS_PASSWORD}',
  healthcheck: { test: ['CMD', '/bin/sh', '-c', 'echo $$0 > /out/checked', '${REDIS_PASSWORD}'], interval: '1s' }
}

async function type(line: string, ...words: string[]): Promise<CommandResult> {
  const result = await site.try(line, ...words)
  printed.push(result.stdout, result.stderr)
  return result
}

async function apply(web: object, name = 'shop'): Promise<CommandResult> {
  site.write('project/.env', `REDIS_PASSWORD=${MARK}-redis\nENTRY_TOKEN=${MARK}-entry\n`)
  const project = { name, services: { web: { image: 'box', stop_grace_period: '1s', ...web } } }
  return await type('apply --yes -f', site.write('project/compose.yaml', JSON.stringify(project)))
}

const received = async (): Promise<string> =>
  await site.run('app exec shop web -- /bin/sh -c', 'cat /out/got /out/checked')

t.test('the service gets the variables of its command, entry point and health check', async t => {
  await site.init('a')
  for (const role of ['hypervisor', 'host', 'nginx']) await site.run('role enable', role)
  const files = [
    { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
    { type: 'link', name: 'bin/sh', text: 'busybox' },
    { type: 'file', name: 'out/.keep', text: '' }
  ] as const
  await site.run('image import box', site.write('box.tar', dockerArchive({}, [files])))
  expectOk(await apply(WEB))
  t.equal(await received(), `${MARK}-entry --requirepass ${MARK}-redis\n${MARK}-redis\n`)
  t.match(await apply(WEB), { code: 0, stdout: /nothing changes/ })
})

t.test('a stored variable replaces the value, and a run keeps the entry point', async t => {
  expectOk(await type('app env set shop --file', site.write('new.env', `REDIS_PASSWORD=${MARK}-new\n`)))
  t.equal(await received(), `${MARK}-entry --requirepass ${MARK}-new\n${MARK}-new\n`)
  t.equal(await site.run('app run shop web --entrypoint /bin/sh -- -c', 'echo $0'), '/bin/sh\n')
  expectOk(
    await apply({ entrypoint: ['/bin/sh', '-c', 'echo $ENTRY_TOKEN $$0; exec sleep $$0'], command: '1d' }, 'blog')
  )
  t.equal(await site.run('app run blog web -- 0'), `${MARK}-entry 0\n`)
})

t.test('the error for a program that does not exist shows the names of its variables', async t => {
  const { code, stdout, stderr } = await apply({ command: ['redis-server --requirepass ${REDIS_PASSWORD}'] }, 'typo')
  t.equal(code, 1)
  t.match(stdout + stderr, 'no executable file "redis-server --requirepass ${REDIS_PASSWORD}"')
  await site.try('app exec shop web --', `redis-server --requirepass ${MARK}`) // The audit log names the program.
})

t.test('a password that cannot be stored as a secret is refused, with what to do instead', async t => {
  const refusal = (name: string, remedy: string) => ({ code: 6, stderr: new RegExp(`reveals:${name} [^]*${remedy}`) })
  const route = { route: 'shop.test', port: 80, test: 'GET /up/${ENTRY_TOKEN}' }
  t.match(await apply({ ...WEB, command: `--requirepass ${MARK}` }), refusal('shop/web', 'app env set'))
  t.match(await apply({ ...WEB, 'x-hivemind': route }), refusal('shop/web', 'stored as secrets'))
  t.match(await type(`app run shop web -- login --password ${MARK}`), refusal('shop/web', '--env NAME'))
  const guest = 'vm define box --driver container --image box'
  t.match(await type(`${guest} --environment DB_PASSWORD=${MARK}`), refusal('box', 'Compose file'))
  t.match(await type(`${guest} --health-command`, `redis-cli -a ${MARK} ping`), refusal('box', 'Compose file'))
  const userData = site.write('user.yaml', `#cloud-config\npassword: ${MARK}\n`)
  t.match(await type(`vm define machine --user-data ${userData}`), refusal('machine', 'SSH keys'))
  const definition = JSON.stringify({ driver: 'container', image: 'box', environment: { API_TOKEN: MARK } })
  t.match(await type('resource create vm box --definition', definition), refusal('box', 'Compose file'))
  const header = `Authorization: Bearer ${MARK}`
  t.match(await type('route add api.test --to service:api --request-header', header), refusal('api.test', 'addresses'))
  const register = 'service register api --port 8000 --check http://127.0.0.1:8000/ --check-header'
  t.match(await type(register, header), refusal('api', 'reads it from a file'))
})

t.test('no password is in the log, a backup, the record of a container, or what a viewer reads', async t => {
  const viewer = new Laptop(site)
  await viewer.signIn(['viewer', '--permission', 'viewer'])
  await site.run('backup save', site.path('cluster.hivebak'))
  const places = new Map([
    ['printed', printed.join()],
    ['backup', readFileSync(site.path('cluster.hivebak'), 'latin1')],
    ...['agent.log', 'audit.log'].map(name => [name, readFileSync(join(site.a.dataDir, name), 'utf8')] as const),
    ...containersOf(site).map(bundle => [bundle, readFileSync(join(bundle, 'run.json'), 'utf8')] as const)
  ])
  const reads = ['log export', 'export', 'resource list', 'app show shop', 'app show typo', 'app runs shop', 'vm list']
  for (const line of [...reads, 'problems', 'why typo', 'role show hypervisor', 'service list']) {
    const format = /export$/.test(line) ? [] : ['-o', 'json']
    const { stdout, stderr } = await viewer.run([...line.split(' '), ...format])
    t.not(stdout, '', `${line} ${stderr}`)
    places.set(line, stdout)
  }
  t.match(places.get('log export'), '${REDIS_PASSWORD}')
  t.strictSame(
    [...places.keys()].filter(name => places.get(name)?.includes(MARK)),
    []
  )
})

t.test('an accepted password blocks no other change', async t => {
  await site.run('vm define box --driver container --image box --environment DB_PASSWORD=old --accept reveals:box')
  t.match(await site.try('vm define box --environment DB_PASSWORD=old --environment TZ=UTC'), { code: 0 })
  t.match(await site.try('vm define box --environment DB_PASSWORD=new'), { code: 6 })
})
