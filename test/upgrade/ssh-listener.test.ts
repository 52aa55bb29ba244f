/**
 * Goal: after the upgrade of its agent, an ssh proxy closes the clients that never log in, also those that the old
 * listener has left open, and keeps its sessions. Method: a node of release 0.1.8 with sshd, and real ssh clients.
 *
 * Roles: ssh-proxy.
 */
import { readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { statOf } from '@hivemind/system'
import t from 'tap'
import type { ListenerState } from '../../packages/roles/ssh-proxy/src/ssh-proxy/sessions.ts'
import { ROOT } from '../../packaging/assemble.ts'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { WaitingClients } from '../rig/clients/waiting-ssh-clients.ts'
import { freePort, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { Installations } from '../rig/installations.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = unavailable('sshd', 'ssh') || (old === null && 'the history does not contain the commit')

const site: Site = new Site({ t, timeout: '60s', each: name => ({ hivemind: programs.hivemind(name) }) })
const programs = new Installations(site.directory)
t.teardown(async () => await site.stopProcesses())

const listenerState = (): ListenerState =>
  JSON.parse(readFileSync(`${site.a.dataDir}/roles/ssh-proxy/connections.json`, 'utf8'))

t.test('the upgrade closes the waiting clients, and cuts no session', { skip }, async t => {
  await programs.assemble('old', old?.root ?? '')
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await site.init('a')
  const port = await freePort()
  const target = `127.0.0.1:${(await serveEcho()).port}`
  const settings = { port, address: '127.0.0.1', targets: [target], loginSeconds: 5 }
  await site.a.run('role enable ssh-proxy --config', JSON.stringify(settings))
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', site.path('ada'))
  await site.a.run('user add ada', readFileSync(site.path('ada.pub'), 'utf8'))
  const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username
  const ada = new Client(['-i', site.path('ada'), '-p', String(port), '-W', target, `${account}@127.0.0.1`])
  t.teardown(() => void ada.child.kill())
  await ada.echo('before')
  const waiting = new WaitingClients(t, site.a.dataDir, port)
  await waiting.add(5, '127.0.1.1')
  await until('their timeout', () => listenerState().connections.every(({ pid, user }) => user || !statOf(pid)))

  programs.install('a', 'new')
  for (const verb of ['stop', 'start']) await site.a.run('agent', verb)
  site.a.adoptAgent()
  await until('the end of the earlier clients', () => waiting.leftovers().length === 0)
  await until('the proxy', async () => / synced /.test(await site.a.run('user sync')))
  await waiting.add(5, '127.0.1.2')
  await until('the end of the later clients', () => waiting.leftovers().length === 0)
  await ada.echo('after')
  t.equal(ada.output, 'hello\nbefore\nafter\n')
})
