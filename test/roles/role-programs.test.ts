/**
 * Goal: nginx and sshd run under roles as operators expect: a reload and an update of the role interrupt nobody, a
 * killed agent finds them again, and a disabled role closes their ports. Method: the real programs from Debian, one
 * voter that is also the name server, and a resolver.
 *
 * Roles: dns, nginx.
 */
import { spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { cpSync, readFileSync } from 'node:fs'
import { get } from 'node:http'
import { connect } from 'node:net'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { expectOk, freePort, isAlive, Site, until } from '../rig/index.ts'

const ROLES = {
  nginx: fileURLToPath(new URL('../../packages/sdk/role/test/fixtures/nginx.ts', import.meta.url)),
  sshd: fileURLToPath(new URL('../../packages/sdk/role/test/fixtures/sshd.ts', import.meta.url))
} as const
const PROGRAMS = ['/usr/sbin/nginx', '/usr/sbin/sshd', '/usr/bin/ssh']
const isMissing = process.getuid?.() !== 0 || spawnSync('ls', PROGRAMS).status !== 0
const skip = isMissing && 'needs root, nginx and sshd'

const site = new Site({ t })
t.teardown(async () => await site.stopProcesses())

const enable = async (name: keyof typeof ROLES, config: object, path: string = ROLES[name]) =>
  expectOk(await site.a.try('role enable', path, '--config', JSON.stringify(config)))
const roleText = async (name: string): Promise<string> =>
  (await site.a.client.call('role-show', { params: { name } })).item.here?.report ?? ''
/** The pid of the program, once its role reports that many pages. */
const nginxPid = async (pages: number): Promise<number> =>
  await until(
    `nginx with ${pages} pages`,
    async () => Number(new RegExp(`^${pages} pages by (\\d+)`).exec(await roleText('nginx'))?.[1] ?? 0) || null
  )
const page = (port: number, name: string): Promise<string | null> =>
  new Promise(resolve => {
    get({ port, host: '127.0.0.1', path: `/${name}`, agent: false }, answer => {
      answer
        .setEncoding('utf8')
        .on('data', resolve)
        .on('error', () => resolve(null))
    }).on('error', () => resolve(null))
  })
const isOpen = (port: number): Promise<boolean> =>
  new Promise(resolve => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(true)
    }).on('error', () => resolve(false))
  })

t.test('nginx serves through reloads, an update of its role and the death of its agent', { skip }, async t => {
  await site.init()
  const { client } = site.a
  const port = await freePort()
  const dns = await freePort()
  const names = { zone: 'hive.test', listen: `127.0.0.1:${dns}` }
  await site.a.run('role enable dns --config', JSON.stringify(names))
  await client.call('resource-create', { body: { kind: 'page', name: 'p0', definition: { text: 'first' } } })
  await enable('nginx', { port })
  const pid = await nginxPid(1)
  const resolver = new Resolver({ timeout: 5_000 })
  resolver.setServers([`127.0.0.1:${dns}`])
  const ports = async (): Promise<readonly number[]> =>
    (await resolver.resolveSrv('web.service.hive.test').catch(() => [])).map(one => one.port)
  await until('nginx in DNS', async () => (await ports()).join() === String(port))

  const answers: Array<string | null> = []
  let isAsking = true
  const asking = (async () => {
    while (isAsking) answers.push(await page(port, 'p0'))
  })()
  for (const at of [1, 2, 3])
    await client.call('resource-create', { body: { kind: 'page', name: `p${at}`, definition: { text: 'more' } } })
  await until('the reloads', async () => (await page(port, 'p3')) === 'more')
  const next = site.path('nginx-next.ts')
  cpSync(ROLES.nginx, next)
  await enable('nginx', { port, accepting: false }, next)
  await until('the update', async () => (await ports()).length === 0)
  t.equal(await nginxPid(4), pid)
  await site.a.kill()
  t.equal(await page(port, 'p0'), 'first', 'no agent runs')
  await site.a.start()
  t.equal(await nginxPid(4), pid)
  isAsking = false
  await asking
  t.same([...new Set(answers)], ['first'], `all of ${answers.length} requests were answered`)

  await site.a.run('role disable nginx --yes')
  await until('the closed port', async () => !(await isOpen(port)))
  await until('its end', async () => !isAlive(pid))
})

t.test('sshd keeps sessions over an update, and lets nobody in after its role was disabled', { skip }, async t => {
  const port = await freePort()
  const key = site.path('key')
  t.equal(spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]).status, 0)
  const definition = { key: readFileSync(`${key}.pub`, 'utf8').trim() }
  await site.a.client.call('resource-create', { body: { kind: 'user', name: 'ada', definition } })
  await enable('sshd', { port })
  const ready = async (revision: number): Promise<boolean> => {
    const { item } = await site.a.client.call('role-show', { params: { name: 'sshd' } })
    return item.here?.state === 'ready' && item.revision === revision
  }
  await until('sshd', async () => await ready(1))
  const quiet = ['-o', 'StrictHostKeyChecking=no', '-o', 'UserKnownHostsFile=/dev/null', '-o', 'LogLevel=ERROR']
  const session = spawn('ssh', ['-i', key, '-p', String(port), ...quiet, 'root@127.0.0.1', 'echo in; cat'])
  let said = ''
  session.stdout.on('data', text => {
    said += String(text)
  })
  session.stderr.on('data', text => {
    said += String(text)
  })
  await until('the session', async () => said === 'in\n')
  await enable('sshd', { port })
  await until('the update', async () => await ready(2))
  session.stdin.write('still here\n')
  await until('an answer in the session', async () => said === 'in\nstill here\n')
  await site.a.run('role disable sshd --yes')
  await until('the closed port', async () => !(await isOpen(port)))
  session.kill()
})
