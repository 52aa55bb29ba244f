/**
 * Goal: nothing reaches a node before its setup has succeeded, or after its teardown has begun. Method: a real node
 * with the roles that serve, whose setup and teardown fail at first.
 *
 * Roles: dns, hypervisor, nginx, ssh-proxy.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { HostSetup } from '../rig/fixtures/roles/host-setup.ts'
import { expectOk, freePort, startSite, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'
import { localSettings } from '../rig/steps/local-settings.ts'

const skip = unavailable('nginx', 'sshd')

const DAEMON = `import { defineRole } from '@hivemind/role'
export const role = defineRole({
  name: 'daemon', version: '1.0.0', holders: 'every', processes: { idle: { command: ['sleep', '600'] } }
})`

t.test('a node serves only between its setup and its teardown', { skip }, async t => {
  const site = await startSite({ nodes: 'a', timeout: '60s' })
  const setup = new HostSetup(site)
  const ports = { dns: await freePort(), nginx: await freePort(), 'ssh-proxy': await freePort() }
  for (const [role, port] of Object.entries({ ...ports, hypervisor: 0 })) {
    const settings = {
      ...localSettings(role, port, site.directory),
      ...(role === 'nginx' && { httpsPort: await freePort() })
    }
    await site.a.run(`role enable ${role} -l edge --config`, JSON.stringify(settings))
  }
  for (const path of [setup.path, site.write('daemon.ts', DAEMON)]) await site.a.run(`role enable ${path} -l edge`)
  setup.break('setup')

  const words = ['--token', await site.token(['--tags', 'edge']), '--wait', '15s']
  const { node: d, result } = await site.tryJoin('d', 'a', words)
  t.teardown(async () => {
    await d.try('agent stop --processes')
    await site.stop()
  })
  d.adoptAgent()
  const serving = async (): Promise<readonly string[]> => {
    const found = []
    for (const [role, port] of Object.entries(ports)) if (await isServed(`127.0.0.1:${port}`)) found.push(role)
    if ((await site.a.json('vm nodes')).items.length > 0) found.push('hypervisor')
    const { items } = await d.client.call('process-list')
    return items.some(({ state }) => state === 'ONLINE') ? [...found, 'process'] : found
  }
  const servesAll = () => until('all roles and the process', async () => (await serving()).length === 5)

  t.match(result, { code: 8, stderr: /d is not set up after 15.*host-setup: the setup got a 503/ })
  t.notMatch(result.stderr, /ready in/)
  t.match(await site.a.run('node list'), /^d +\w+, preparing/m)
  await site.a.run('process add daemon --on d --detach')
  const { cause } = await until('the problem', async () => (await site.a.problems('role-failing'))[0])
  t.match(cause, 'role host-setup fails')
  t.strictSame(await serving(), [])
  t.notMatch(readFileSync(`${d.dataDir}/agent.log`, 'utf8'), /"role":"(dns|nginx|ssh-proxy|hypervisor)"/)

  setup.repair('setup')
  await servesAll()

  setup.break('teardown')
  t.match(await d.try('leave --yes'), { code: 6, stderr: /skips:host-setup.*the teardown got a 503/ })
  await until('the voter to know', async () => (await site.a.json('vm nodes')).items.length === 0)
  t.strictSame(await serving(), [])

  await site.a.run('node drain d --undo')
  await servesAll()
  setup.repair('teardown')
  expectOk(await site.a.try('node remove d --yes'))
  t.equal(setup.journal('d'), 'setup teardown')
  t.strictSame(await site.a.problems('not-torn-down'), [])
})
