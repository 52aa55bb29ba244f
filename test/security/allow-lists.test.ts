/**
 * Goal: no list of networks takes a new entry with host bits, whichever way it is written. Method: one agent, and the
 * same typo in commands, calls of the API and a configuration file. Nothing connects to these addresses.
 *
 * Roles: dns, nginx, ssh-proxy.
 */
import { readFileSync } from 'node:fs'
import { newAccessToken } from '@hivemind/api/internal'
import t from 'tap'
import { freePort, runSystem, Site, unavailable } from '../rig/index.ts'

const skip = unavailable('nginx', 'sshd', 'ssh')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const TYPO = '203.0.113.7/3'
const MEANINGS = /203\.0\.113\.7\/3 has host bits set; write 203\.0\.113\.7 for that one address, or 192\.0\.0\.0\/3 /

const site = new Site({ t, timeout: '60s' })
t.teardown(async () => await site.stopProcesses())
const { client } = await site.init('a')
const nginx = { address: '127.0.0.1', port: await freePort(), httpsPort: await freePort() }
await site.a.run('role enable nginx --config', JSON.stringify(nginx))
await site.a.run('role enable accounts')
await site.a.run('route add shop.test --to service:shop --allow 10.0.0.0/8')

t.test('commands refuse it', async t => {
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', site.path('ada'))
  const enable = (role: string, config: object): string[] => [
    'role',
    'enable',
    role,
    '--config',
    JSON.stringify(config)
  ]
  const dns = { listen: `127.0.0.1:${await freePort()}` }
  const ssh = { address: '127.0.0.1', port: await freePort() }
  site.write('hivemind.yaml', `hivemind: 1\nroutes:\n  shop.test: { to: ['service:shop'], allow: ['${TYPO}'] }\n`)
  for (const words of [
    ['access-token', 'create', 'ci', '--from', `10.0.0.0/8,${TYPO}`],
    ['agent', 'https', 'on', '--listen', '127.0.0.1:0', '--monitors', TYPO],
    ['route', 'add', 'admin.test', '--to', 'service:admin', '--allow', TYPO],
    ['route', 'add', 'admin.test', '--to', 'service:admin', '--directives', `deny ${TYPO}`],
    ['route', 'change', 'shop.test', '--allow', `10.0.0.0/8,${TYPO}`],
    ['apply', '-f', site.path('hivemind.yaml')],
    enable('nginx', { ...nginx, trustedProxies: [TYPO] }),
    enable('dns', { ...dns, clients: ['local', TYPO] }),
    enable('dns', { ...dns, transfer: { allow: [TYPO] } }),
    enable('ssh-proxy', { ...ssh, targets: [`${TYPO}:22`] }),
    enable('ssh-proxy', { ...ssh, deny: [`${TYPO}:*`] }),
    ['user', 'add', 'ada', `from="!${TYPO}" ${readFileSync(site.path('ada.pub'), 'utf8')}`]
  ]) {
    const { code, stdout, stderr } = await site.a.try(words)
    t.not(code, 0, words.join(' '))
    t.match(stdout + stderr, MEANINGS)
  }
})

t.test('the API refuses it', async t => {
  const token = { hash: newAccessToken('ci').hash, permission: 'viewer', owner: '', expiresAt: Date.now() + 600_000 }
  const body = { kind: 'access-token', name: 'ci', definition: { ...token, from: [TYPO] } }
  const refusal = { message: MEANINGS }
  await t.rejects(client.call('resource-create', { body }), refusal)
  await t.rejects(client.call('resource-batch', { body: { resources: [body] } }), refusal)
  await client.call('resource-create', { body: { ...body, definition: token } })
  const params = { name: 'access-token/ci' }
  await t.rejects(client.call('resource-change', { params, body: { definition: body.definition } }), refusal)

  const [route] = (await client.call('resource-list', { query: { kind: 'route' } })).items
  const definition = { ...route?.definition, allow: [TYPO] }
  await t.rejects(client.call('resource-change', { params: { name: route?.id ?? '' }, body: { definition } }), refusal)
})
