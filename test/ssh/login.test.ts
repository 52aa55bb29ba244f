/**
 * Goal: a user of an ssh proxy logs in with a key and reaches its target, and nobody else does. Method: one real agent
 * with sshd, and ssh clients; `ssh-proxy.test.ts` has several proxies, quotas and restarts.
 *
 * Roles: ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import t from 'tap'
import { saysCurrent } from '../../packages/roles/ssh-proxy/src/ssh-proxy/gate/node-state.ts'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { freePort, Site, until } from '../rig/index.ts'

const skip = !['/usr/sbin/sshd', '/usr/bin/ssh'].every(path => existsSync(path)) && 'needs sshd and ssh'
const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username
const site = new Site({ t, timeout: '60s' })
t.teardown(async () => await site.stopProcesses())

const keyOf = (user: string): string => site.path(`${user}.key`)

t.test('a user reaches the target through the proxy, and a stranger does not', { skip }, async t => {
  await site.init('a')
  const echo = await serveEcho()
  const port = await freePort()
  const target = `127.0.0.1:${echo.port}`
  const settings = { port, address: '127.0.0.1', targets: [target] }
  await site.a.run('role enable ssh-proxy --on a --config', JSON.stringify(settings))
  for (const user of ['ada', 'eve']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', keyOf(user)])
  await until('the role accounts', async () => await site.a.run('user list -o json'))
  await site.a.run('user add ada', readFileSync(`${keyOf('ada')}.pub`, 'utf8'))
  await until('the user on the proxy', async () => /"state": ?"synced"/.test(await site.a.run('user sync --json')))
  const connect = (user: string): Client =>
    new Client(['-i', keyOf(user), '-p', String(port), '-W', target, `${account}@127.0.0.1`])

  const ada = connect('ada')
  t.teardown(() => {
    ada.child.kill()
  })
  await ada.echo('one')
  t.equal(ada.output, 'hello\none\n')
  const eve = connect('eve')
  t.not(await eve.ended, 0)
  t.match(eve.errors, /Permission denied/)
  t.equal(echo.greeted(), 1)

  const logins = (): string => readFileSync(`${site.a.dataDir}/roles/ssh-proxy/logins.log`, 'utf8')
  await until('the failed login', () => logins().includes(' failed '))
  const before = logins().length
  await saysCurrent({ host: '127.0.0.1', port })
  t.match(await until('the question of another proxy', () => logins().slice(before) || null), / refused .*up to date/)
})
