/**
 * Goal: clients that never finish their login keep no connection, no process and no other user's place. Method: one
 * real agent with sshd, and real ssh clients whose question about the host key is never answered.
 *
 * Roles: ssh-proxy.
 */
import { readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import t from 'tap'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { WaitingClients } from '../rig/clients/waiting-ssh-clients.ts'
import { freePort, runSystem, Site, unavailable, until } from '../rig/index.ts'

const skip = unavailable('sshd', 'ssh')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ t, timeout: '60s' })
t.teardown(async () => await site.stopProcesses())
await site.init('a')
const port = await freePort()
const target = `127.0.0.1:${(await serveEcho()).port}`
const waiting = new WaitingClients(t, site.a.dataDir, port)

async function configure(command: string, more: { loginSeconds: number; forwardLogDays?: number }): Promise<void> {
  await site.a.run(`${command} --config`, JSON.stringify({ port, address: '127.0.0.1', targets: [target], ...more }))
  await until('the settings on the proxy', async () =>
    readFileSync(`${site.a.dataDir}/roles/ssh-proxy/sshd_config`, 'utf8').includes(`GraceTime ${more.loginSeconds}\n`)
  )
  await until('the users on the proxy', async () => / synced /.test(await site.a.run('user sync')))
}

async function logIn(): Promise<Client> {
  const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username
  const client = new Client(['-i', site.path('ada'), '-p', String(port), '-W', target, `${account}@127.0.0.1`])
  t.teardown(() => void client.child.kill())
  await client.echo('in')
  return client
}

await configure('role enable ssh-proxy', { loginSeconds: 5 })
runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', site.path('ada'))
await site.a.run('user add ada', readFileSync(site.path('ada.pub'), 'utf8'))

await t.test('160 clients at the question are closed after loginSeconds, and a session stays', async t => {
  const ada = await logIn()
  // A proxy takes at most 100 at a time, and 50 from one address.
  for (const wave of [1, 2]) {
    for (const host of [1, 2]) await waiting.add(40, `127.0.${wave}.${host}`)
    await until('their end', () => waiting.leftovers().length === 0)
  }
  await ada.echo('still in')
  t.equal((await logIn()).output, 'hello\nin\n')
})

await t.test('so is a client whose sshd runs under a guard', async t => {
  await configure('role update ssh-proxy -y', { loginSeconds: 6, forwardLogDays: 1 })
  await waiting.add(1, '127.0.3.1')
  await t.resolves(until('its end', () => waiting.leftovers().length === 0))
})

await t.test('role disable closes the clients that still have time', async t => {
  await configure('role update ssh-proxy -y', { loginSeconds: 600 })
  await waiting.add(10, '127.0.4.1')
  t.not(waiting.leftovers().length, 0)
  await site.a.run('role disable ssh-proxy -y')
  await t.resolves(until('their end', () => waiting.leftovers().length === 0))
})
