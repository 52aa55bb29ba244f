/**
 * Goal: neither an operator nor a single hypervisor decides what runs as root on other nodes. Method: a voter, two
 * hypervisors that do not vote, the laptops of an operator and an admin, and the runc of this machine.
 *
 * Roles: deployer, hypervisor.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { dockerArchive, type TarEntry, tarArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type CommandResult, expectOk, freePort, run, Site, unavailable, until } from '../rig/index.ts'

const skip = unavailable('runc', 'conmon', 'busybox')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ t, timeout: '60s' })
t.teardown(async () => await site.a.try('vm stop *'))

const as = async (person: string, ...words: readonly string[]): Promise<CommandResult> =>
  await run([...words, '--timeout', '60s'], undefined, { env: { HOME: site.path(person) } })
const problemsOf = async (type: string): Promise<readonly object[]> =>
  (await site.a.client.call('problem-list')).items.filter(problem => problem.type === type)

async function addPerson(permission: string): Promise<void> {
  mkdirSync(site.path(permission))
  const { item } = await site.a.json('person add', permission, '--permission', permission)
  expectOk(await as(permission, 'context', 'add', 'prod', item.link))
}

const hashOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
const BASE = tarArchive([{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }])
function archiveWith(name: string, ...entries: readonly TarEntry[]): string {
  const layers = [BASE, tarArchive(entries)]
  const rootfs = { diff_ids: layers.map(layer => `sha256:${hashOf(layer)}`) }
  site.write(`${name}.tar`, dockerArchive({ Cmd: ['/bin/busybox', 'sleep', '600'] }, layers, { rootfs }))
  return site.path(`${name}.tar`)
}

/** The runc of this machine under another version. It leaves a trace when it makes a container. */
function runcThatSays(version: string): string {
  writeFileSync(
    site.path(`runc-${version}`),
    `#!/bin/sh
    test "$1" = --version && exec echo 'runc version ${version}'
    case " $* " in *' create '*) touch "${site.path(`used-${version}`)}" ;; esac
    exec ${findProgram('runc')} "$@"\n`,
    { mode: 0o755 }
  )
  return site.path(`runc-${version}`)
}

t.test('a cluster with an admin', async () => {
  await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a')
  await site.a.run('agent https on --listen', `127.0.0.1:${await freePort()}`)
  await site.a.run('role enable hypervisor --on b,c --config {"reservedMiB":0,"port":0}')
  await site.a.run('role enable hivemind-deployer')
  await addPerson('admin')
  await addPerson('operator')
  await until('both hypervisors', async () => (await site.a.run('vm nodes')).match(/ready/g)?.length === 2)
})

t.test('an image whose /dev is a link changes no file of the node', async t => {
  mkdirSync(site.path('of-the-node'))
  site.write('of-the-node/ptmx', 'marker')
  const archive = archiveWith('linked', { type: 'link', name: 'dev', text: site.path('of-the-node') })
  expectOk(await as('operator', 'image', 'import', 'linked', archive))
  expectOk(await as('operator', 'vm', 'define', 'box', '--driver', 'container', '--image', 'linked', '--memory', '32M'))
  t.match(await as('operator', 'vm', 'start', 'box'), { code: 0 })
  t.same(readdirSync(site.path('of-the-node')), ['ptmx'])
  t.equal(readFileSync(site.path('of-the-node/ptmx'), 'utf8'), 'marker')
  await site.a.run('vm stop box')
})

t.test('the image of an operator does not run beside a service that has a path of the node', async t => {
  for (const name of ['shop', 'data']) mkdirSync(site.path(name))
  site.write('data/dump', 'marker')
  const forged = archiveWith('redis', { type: 'file', name: 'dump', text: 'of the operator' })
  expectOk(await as('operator', 'image', 'import', 'redis', forged))
  await site.a.run('image import tools', archiveWith('tools', { type: 'file', name: 'tool', text: '' }))
  const { sha256 } = (await site.a.json('image show tools')).item
  writeFileSync(
    site.path('shop/compose.yaml'),
    `services:
  cache:
    image: redis
    command: /bin/busybox cp /dump /dumps
    network_mode: none
    volumes: [dumps:/dumps]
  backup:
    image: tools@sha256:${sha256}
    command: /bin/busybox sh -c 'cp /dumps/dump /data && sleep 600'
    network_mode: none
    volumes: [dumps:/dumps, "${site.path('data')}:/data"]
    depends_on: { cache: { condition: service_completed_successfully } }
volumes: { dumps: }\n`
  )
  t.match(await as('admin', 'apply', '-f', site.path('shop/compose.yaml')), {
    code: 6,
    stderr: /any operator may have imported the image redis/
  })
  t.notMatch(await site.a.run('app list'), /shop/)
  t.equal(readFileSync(site.path('data/dump'), 'utf8'), 'marker')
})

t.test('one hypervisor cannot decide what an uploaded image is', async t => {
  // Both have this layer by now. Root on c changes it, and so the hash that c gives to every image with it.
  appendFileSync(site.path(`c/roles/hypervisor/images/layers/${hashOf(BASE)}`), 'more')
  const archive = archiveWith('next', { type: 'file', name: 'next', text: '' })
  t.match(await as('admin', 'image', 'import', 'next', archive), { code: 6, stderr: /do not agree/ })
  t.notMatch(await site.a.run('image list'), /next/)
})

t.test('a runc with known escapes is a warning, and a problem while there is an operator', async t => {
  await site.a.run('role update hypervisor --set', `runc=${runcThatSays('1.2.7')}`)
  const [problem] = await until('the problem', async () => {
    const found = await problemsOf('runc-escapes')
    return found.length === 1 && /1\.2\.7.*b, c/.test(JSON.stringify(found)) && found
  })
  t.match(problem, { object: 'runc/1.2.7', cause: /CVE-2025-31133/, remedy: /--set runc=/ })
  await site.a.run('person remove operator')
  await until('its end', async () => (await problemsOf('runc-escapes')).length === 0)
  t.match(await site.a.run('doctor'), /runc\/1\.2\.7.*known escapes/)
  const create = 'access-token create ci --permission deployer --apps shop'
  t.match(await site.a.try(create), { code: 6, stdout: /^$/, stderr: /1\.2\.7.*--accept\sunprotects:nodes/s })
  const definition = { hash: '0'.repeat(64), permission: 'deployer', owner: '', expiresAt: Date.now() + 60_000 }
  const body = { kind: 'access-token', name: 'ci', definition }
  await t.rejects(site.a.client.call('resource-create', { body }), { code: 'HIVE_LOSS_REFUSED' })
  await site.a.run(`${create} --accept unprotects:nodes`)
  site.write('shop/compose.yaml', 'services: { web: { image: tools } }\n')
  t.match(await site.a.run('plan -f', site.path('shop/compose.yaml')), /runc 1\.2\.7 has known escapes/)
})

t.test('containers run with the runc of the setting, or with that of the system if it is missing', async t => {
  await site.a.run('role update hypervisor --set', `runc=${runcThatSays('1.4.3')}`)
  await until('no warning', async () => !(await site.a.run('doctor')).includes('known escapes'))
  await site.a.run('vm start box')
  t.ok(existsSync(site.path('used-1.4.3')))
  await site.a.run('role update hypervisor --set', `runc=${site.path('misspelt')}`)
  await until('the problem', async () => (await problemsOf('runc-unusable')).length === 2)
  t.match(await site.a.try('vm stop box'), { code: 0 })
  t.match(await site.a.try('vm start box'), { code: 0 })
})
