/**
 * Goal: the printed remedy keeps what a replica has written outside volumes, and a service that writes only logs and
 * caches never needs it. Method: two real nodes.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { globSync, readFileSync, rmSync } from 'node:fs'
import t from 'tap'
import { get, SteadyClient } from '../rig/clients/steady-clients.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { applyWeb, importImage, inWeb, keptDirectories } from './writing-service.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const COPY = { image: 'plain', volumes: ['./data:/data'] }

const replicasOf = async (app: string) => (await appStatus(site, app)).replicas

const refusalOf = async (app: string): Promise<string> =>
  await until(`the report of ${app}`, async () => {
    const { code, stderr } = await site.try('app restart --dry-run', app)
    return code === 6 && stderr
  })

/** A node deletes the disk of a removed replica only after it has saved its files. */
async function expectNothingKept(app: string): Promise<void> {
  const isOwn = (path: string): boolean => JSON.parse(readFileSync(path, 'utf8')).name.startsWith(`${app}.web.`)
  await until(
    'the end of the old replicas',
    () => globSync(site.path('*/roles/hypervisor/guests/*/guest.json')).filter(isOwn).length === 1
  )
  t.strictSame(globSync(site.path(`*/roles/hypervisor/kept-files/${app}_web/*`)), [], `${app} keeps nothing`)
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.run('role enable hypervisor')
  await importImage(site, 'plain')
  await importImage(site, 'linking', ['/linked'])
  await importImage(site, 'temporary', ['/tmp'])
})

t.test('the printed line moves every file of a copy into a volume, with its owner', async t => {
  const { stdout, stderr } = expectOk(await applyWeb(site, 'shop', { ...COPY, labels: ['team=shop'] }))
  t.notMatch(stdout + stderr, /labels/, 'an ignored key gets no note')
  await inWeb(site, 'shop', 'cd /data; mkdir log; echo row > log/1.log; echo photo > upload; chown 33:34 upload')
  const [, line = ''] = /add "- (\S+)" at the end of the "volumes:" of web/.exec(await refusalOf('shop')) ?? []
  expectOk(await applyWeb(site, 'shop', { ...COPY, volumes: [...COPY.volumes, line] }))
  const contents = 'cd /data; cat seed log/1.log upload; stat -c %u:%g upload'
  t.equal(await inWeb(site, 'shop', contents), 'of the project\nrow\nphoto\n33:34\n')
  await expectNothingKept('shop')
  await site.run('app restart shop')
  t.equal(await inWeb(site, 'shop', 'cat /data/upload'), 'photo\n')
})

t.test('a file without that volume, or with the volume at another path, is refused', async t => {
  for (const volumes of [[], ['web.data:/other']]) {
    const project = { name: 'shop', services: { web: { image: 'plain', volumes } }, volumes: { 'web.data': {} } }
    const result = await site.try('apply --yes -f', site.write('projects/shop/compose.yaml', JSON.stringify(project)))
    t.match(result, { code: 6, stderr: /--accept deletes:shop\/web:\/data$/m })
  }
})

t.test('the data of a crashed replica counts, also behind a link, and fills a concurrent volume', async t => {
  const command = [
    '/bin/sh',
    '-c',
    '[ -e /linked/row ] && exec sleep 999; until [ -e /go ]; do sleep 0.1; done; echo row > /linked/row; exit 1'
  ]
  const web = { image: 'linking', restart: 'no', command }
  expectOk(await applyWeb(site, 'crash', { ...web, scale: 2 }))
  await site.run('app scale crash web=1')
  await until('one replica', async () => (await replicasOf('crash')).length === 1)
  await site.try('app exec crash web -- /bin/sh -c', 'echo > /go')
  t.match(await refusalOf('crash'), /deletes:crash\/web:\/linked/)
  const volume = { type: 'volume', target: '/linked', 'x-hivemind': { concurrent: true } }
  expectOk(await applyWeb(site, 'crash', { ...web, volumes: [volume] }))
  t.equal(await inWeb(site, 'crash', 'cat /linked/seed /linked/row'), 'of the image\nrow\n')
})

t.test('a new variable does not wait, and the remedy of its problem brings the files back', async t => {
  const web = { ...COPY, environment: ['KEY'] }
  await site.a.run('app env set blog KEY', { input: 'one' })
  expectOk(await applyWeb(site, 'blog', web))
  await inWeb(site, 'blog', 'cd /data; rm seed; echo photo > upload; echo row > 1.log')
  await site.a.run('app env set blog KEY', { input: 'two' })
  const directory = await until('the problem', async () => (await keptDirectories(site, 'blog'))[0])
  const [folder = ''] = globSync(`${directory}/*/1_data`)
  await site.run('app cp blog', `${folder}/.`, 'web:/data')
  t.equal(await inWeb(site, 'blog', 'cd /data; cat seed upload 1.log'), 'of the project\nphoto\nrow\n')
  rmSync(directory, { recursive: true })
  await until('the end of the problem', async () => (await keptDirectories(site, 'blog')).length === 0)
})

t.test('files whose loss is accepted are not kept, and scratch needs no consent', async () => {
  await refusalOf('blog')
  await site.run('app restart blog --accept deletes:blog/web:/data')
  await expectNothingKept('blog')
  await inWeb(site, 'blog', 'echo photo > /data/upload')
  await refusalOf('blog')
  const scratch = { type: 'bind', source: './data', target: '/data', 'x-hivemind': { scratch: true } }
  expectOk(await applyWeb(site, 'blog', { ...COPY, volumes: [scratch] }))
  await expectNothingKept('blog')
})

t.test('healing replaces a replica with written files, which are kept', async t => {
  const healthcheck = { test: '[ ! -e /data/broken ]', interval: '1s', retries: 1 }
  expectOk(await applyWeb(site, 'sick', { ...COPY, healthcheck }))
  await inWeb(site, 'sick', 'echo yes > /data/broken')
  const directory = await until('the problem', async () => (await keptDirectories(site, 'sick'))[0], 300_000)
  t.equal(globSync(`${directory}/*/1_data/broken`).length, 1)
})

t.test('logs, caches, a pid file and VOLUME /tmp pass 20 releases and a drain without a failed request', async t => {
  const writes =
    'cd /data; mkdir -p cache logs; for f in cache/page logs/access app.log app.pid ../tmp/session; do echo x > $$f; done'
  const web = {
    ...COPY,
    image: 'temporary',
    command: ['/bin/sh', '-c', `${writes}; exec busybox httpd -f -p 8000 -h /data`],
    'x-hivemind': { route: 'quiet.test', port: 8000, test: 'GET /seed', https: 'off' }
  }
  expectOk(await applyWeb(site, 'quiet', web))

  const request = async (host: string) =>
    await get({ host: site.network.ip(host), path: '/seed', headers: { host: 'quiet.test' } })
  const clients = ['a', 'b'].map(host => new SteadyClient(host, async () => await request(host), /^200 of the project/))
  t.teardown(() => clients.map(client => client.stop()))
  for (let release = 1; release <= 20; release++)
    expectOk(await applyWeb(site, 'quiet', { ...web, environment: { RELEASE: release } }))
  const [{ node = '' } = {}] = await replicasOf('quiet')
  const { code, stderr } = await site.try('node drain --yes', node)
  t.equal(code, node === 'a' ? 10 : 0, 'only the roles of the sole voter cannot leave', { stderr })
  t.notMatch(stderr, /is still on/)
  for (const client of clients) await client.served()
  t.not((await replicasOf('quiet'))[0]?.node, node)
  t.strictSame(
    clients.flatMap(({ failures }) => failures),
    []
  )
  await expectNothingKept('quiet')
})
