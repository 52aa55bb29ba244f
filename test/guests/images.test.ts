/**
 * Goal: an operator brings images for containers into a cluster, from a registry and from a laptop, and they run.
 * Method: two real agents, of which only `b` is a hypervisor; commands reach `a` over HTTPS through a proxy that
 * counts.
 *
 * Roles: hypervisor.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run as runProgram } from '@hivemind/system'
import t from 'tap'
import { CountingProxy } from '../../packages/roles/hypervisor/test/support/counting-proxy.ts'
import { BASE_BYTES, MB, OciLayout, randomLayer } from '../../packages/roles/hypervisor/test/support/oci-layout.ts'
import {
  HTPASSWD,
  lacksForRegistry,
  push,
  startRegistry
} from '../../packages/roles/hypervisor/test/support/registry.ts'
import { tarArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type CommandResult, expectOk, freePort, run, Site, until } from '../rig/index.ts'
import { guestsUnavailable } from '../rig/steps/guests.ts'

const skip = lacksForRegistry() || guestsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ timeout: '60s' })
const { directory } = site
const port = await freePort()
const proxy = await new CountingProxy(() => port).listen()
const layout = new OciLayout(join(directory, 'layout'))
t.teardown(async () => {
  await site.a.try('vm stop box')
  await site.stop()
})

const as = async (person: string, ...words: readonly string[]): Promise<CommandResult> =>
  await run([...words, '--timeout', '60s'], undefined, { env: { HOME: join(directory, person) } })
const hashOf = async (name: string): Promise<string> => (await site.a.json('image show', name)).item.sha256

t.test('a cluster, and the laptops of an operator and an admin', async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('agent https on --listen', `127.0.0.1:${port}`)
  await site.a.run('role enable hypervisor --on b --config {"reservedMiB":0,"port":0}')
  for (const person of ['operator', 'admin']) {
    mkdirSync(join(directory, person))
    const { item } = await site.a.json('person add', person, '--permission', person)
    expectOk(await as(person, 'context', 'add', 'prod', item.link.replace(`:${port}/`, `:${proxy.port}/`)))
  }
  const base = [
    tarArchive([{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]),
    randomLayer('base', BASE_BYTES)
  ]
  for (const tag of ['v1', 'v2', 'v3'])
    layout.tag(tag, layout.image([...base, randomLayer('app', MB)], { Cmd: ['/bin/busybox', 'sleep', '600'] }))
  await until('the role placement', async () => await site.a.run('image list'))
})

t.test('the archive of a new version is uploaded without the layers that the cluster has', async t => {
  const moved: number[] = []
  for (const tag of ['v1', 'v2']) {
    const archive = join(directory, `${tag}.tar`)
    await runProgram('skopeo', ['--insecure-policy', 'copy', `oci:${layout.path}:${tag}`, `docker-archive:${archive}`])
    if (tag === 'v2') await runProgram('gzip', ['--fast', archive])
    const file = existsSync(archive) ? archive : `${archive}.gz`
    moved.push(await proxy.during(async () => expectOk(await as('operator', 'image', 'import', tag, file))))
  }
  t.comment(JSON.stringify(moved))
  t.same(
    moved.map(bytes => bytes > BASE_BYTES),
    [true, false]
  )
  t.ok(moved[1] !== undefined && moved[1] < 1.6 * MB)
})

t.test('an OCI layout and its archive give the same image', async t => {
  t.match(await as('operator', 'image', 'import', 'v3', layout.path), { stderr: /choose one with --tag: v1, v2, v3/ })
  expectOk(await as('operator', 'image', 'import', 'v3', layout.path, '--tag', 'v3'))
  const archive = join(directory, 'oci.tar')
  await runProgram('skopeo', ['--insecure-policy', 'copy', `oci:${layout.path}:v3`, `oci-archive:${archive}`])
  await site.a.run('image import same', archive)
  t.equal(await hashOf('same'), await hashOf('v3'))
  t.match(await as('operator', 'image', 'import', 'x', directory), { stderr: /this directory is not an OCI layout/ })
  t.match(await as('operator', 'image', 'import', 'x', `${archive}.none`), { code: 2, stderr: /cannot read/ })
})

t.test('only an admin uploads a disk', async t => {
  const disk = join(directory, 'disk.qcow2')
  await runProgram('qemu-img', ['create', '-f', 'qcow2', disk, '1M'])
  t.match(await as('operator', 'image', 'import', 'disk', disk), {
    code: 4,
    stderr: /a disk or a kernel needs an admin/
  })
  t.match(await as('admin', 'image', 'import', 'disk', disk), { code: 0, stdout: /qcow2/ })
})

t.test('an operator pulls with the password of the cluster, and starts the image', async t => {
  const htpasswd = join(directory, 'htpasswd')
  writeFileSync(htpasswd, HTPASSWD)
  const registry = await startRegistry(directory, { auth: { htpasswd: { realm: 'test', path: htpasswd } } })
  t.teardown(registry.stop)
  await push(`oci:${layout.path}:v3`, registry, 'team/app:3', '--dest-creds=ann:secret')
  const host = `127.0.0.1:${registry.port}`
  const pull = async (): Promise<CommandResult> => await as('operator', 'image', 'pull', `${host}/team/app:3`)
  t.match(await pull(), { stderr: /"plainHttp"/ })
  await site.a.run('role update hypervisor --set', `registries={"${host}":{"plainHttp":true}}`)
  t.match(await pull(), { stderr: /needs an account/ })
  const input = JSON.stringify({ auths: { [host]: { username: 'ann', password: 'secret' } } })
  await site.a.run('secret set registry-credentials --roles hypervisor', { input })
  expectOk(await pull())
  for (const [grant, result] of [
    ['images', { stderr: /--grant registries/ }],
    ['registries', { code: 0 }]
  ] as const) {
    const token = await site.a.run(
      'access-token create',
      grant,
      '--permission=deployer',
      '--apps=shop',
      '--accept=unprotects:nodes',
      '--grant',
      grant
    )
    const words = ['image', 'pull', `${host}/team/app:3`, '--name', `app-shop.${'0'.repeat(16)}`, '--timeout', '60s']
    const env = { HOME: join(directory, 'operator'), HIVEMIND_TOKEN: token.trim() }
    t.match(await run(words, undefined, { env }), result, `a deployer with the grant ${grant}`)
  }
  t.equal(await hashOf('app-3'), await hashOf('v3'))
  t.match(await site.a.run('image show app-3'), `${host}/team/app:3@sha256:`)
  expectOk(await as('operator', 'vm', 'define', 'box', '--driver', 'container', '--image', 'app-3', '--memory', '32M'))
  t.match(await as('operator', 'vm', 'start', 'box'), { code: 0 })
})
