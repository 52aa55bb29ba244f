/**
 * Goal: DNS and `user show` lead a customer to a proxy that she can reach. Method: the public voter a, the node b
 * behind NAT, and a customer on a host of her own, who types what is printed. This process has its own /etc/hosts,
 * which stands for the delegation of the zone, and its own /etc/passwd, which gives her a home.
 *
 * Roles: dns, ssh-proxy.
 */
import { spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import type { Instructions } from '../../packages/roles/ssh-proxy/src/ssh-proxy/discovery/connection.ts'
import { enterOwnNetwork, expectOk, networkUnavailable, runSystem, Site, unavailable, until } from '../rig/index.ts'

const skip = networkUnavailable() || unavailable('sshd', 'ssh')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork({ hidesMounts: true })

const NAME = 'ssh-proxy.service.hive.test'
const site = new Site({
  t,
  timeout: '60s',
  network: { hosts: ['a', 'b', 'customer'], own: 'customer', routers: [{ hosts: ['b'] }] }
})
const { network } = site
const home = site.path('home')
mkdirSync(join(home, '.ssh'), { recursive: true })
runSystem('sh', '-ec', 'cp -a /etc "$0"; mount --bind "$0" /etc', site.path('etc'))
writeFileSync('/etc/passwd', readFileSync('/etc/passwd', 'utf8').replace(':/root:', `:${home}:`))
writeFileSync('/etc/nsswitch.conf', 'passwd: files\ngroup: files\nshadow: files\nhosts: files\n')
writeFileSync(join(home, '.ssh/config'), 'StrictHostKeyChecking yes\nBatchMode yes\n')
t.teardown(async () => {
  await site.stopProcesses()
  runSystem('umount', '--lazy', '/etc')
})

const shown = async (): Promise<Instructions> => JSON.parse(await site.a.run('user show ada --json')).item
const natProblem = async (): Promise<string> =>
  /^.*proxy-behind-nat.*$/m.exec((await site.a.try('problems')).stdout)?.[0] ?? ''

const resolver = new Resolver()
resolver.setServers([`${network.ip('a')}:7453`])
const offers = async (node: string): Promise<unknown> =>
  await until(`only ${node} in DNS`, async () => (await resolver.resolve4(NAME)).join() === network.ip(node))

/**
 * Do what the text of `user show` says, and call `use` with the first bytes of the target, which is the proxy's port.
 */
async function follow(use: (greeting: string) => Promise<void> | void): Promise<void> {
  const text = await site.a.run('user show ada')
  writeFileSync(join(home, '.ssh/known_hosts'), text.match(/\[\S+\]:2222 .*/g)?.join('\n') ?? '')
  const command = /command +(.*)/.exec(text)?.[1] ?? ''
  const ssh = spawn('sh', ['-c', `exec ${command}`], { stdio: ['ignore', 'ignore', 'inherit'] })
  const ended = once(ssh, 'close')
  try {
    await use(
      await until('a greeting or the end of ssh', async () => {
        if (ssh.exitCode !== null) return `exit code ${ssh.exitCode}`
        const socket = connect(Number(/-L (\d+)/.exec(command)?.[1]), '127.0.0.1')
        return String(await once(socket, 'data').finally(() => socket.destroy()))
      })
    )
  } finally {
    ssh.kill()
    await ended
  }
}

await site.init('a')
await site.join('b', 'a')
await site.a.run('role enable dns --on a --config {"zone":"hive.test"}')
await site.a.run('role enable ssh-proxy --config {"targets":["127.0.0.1:2222"],"capacity":1}')
runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(home, '.ssh/id_ed25519'))
await site.a.run('user add ada', readFileSync(join(home, '.ssh/id_ed25519.pub'), 'utf8'))
await until('the user on both proxies', async () => (await site.a.run('user sync')).match(/ synced /g)?.length === 2)

await t.test('DNS offers the public proxy, although it votes, and even when it is full', async t => {
  t.match(await until(async () => (await natProblem()) || null), /^info +node\/b /)
  await offers('a')
  await follow(async greeting => {
    t.match(greeting, /^SSH-2.0/)
    await until('the full proxy', async () => (await site.a.try('problems')).stdout.includes('no-room'))
    t.strictSame(await resolver.resolve4(NAME), [network.ip('a')])
  })
})

await t.test('user show gives its address while the name does not resolve, and the key that it has', async t => {
  const { connection, notes } = await shown()
  const [, fingerprint] = runSystem('ssh-keygen', '-lf', join(site.a.dataDir, 'roles/ssh-proxy/host_key')).split(' ')
  t.has(connection, { host: network.ip('a'), port: 2_222, login: 'nobody', fingerprints: [fingerprint] })
  t.match(notes.join(), `Clients that can resolve ${NAME} should use that name`)
  t.match(notes[0], 'set the secret ssh-proxy-host-key before')
})

await t.test('it gives the name once that resolves, with the keys of all proxies or their shared one', async t => {
  appendFileSync('/etc/hosts', `${network.ip('a')} ${NAME}\n`)
  t.match((await shown()).connection, { host: NAME, fingerprints: { length: 2 } })
  await follow(greeting => {
    t.match(greeting, /^SSH-2.0/)
  })
  runSystem('ssh-keygen', '-q', '-t', 'ecdsa', '-N', '', '-f', join(home, 'shared'))
  const set = ['secret', 'set', 'ssh-proxy-host-key', '--file', join(home, 'shared'), '--roles', 'ssh-proxy']
  t.match(expectOk(await site.a.try(set)).stderr, 'warning: this replaces the host key')
  await until('one key', async () => (await shown()).connection?.fingerprints.length === 1)
  t.notMatch((await shown()).notes.join(), 'ssh-proxy-host-key')
  await follow(greeting => {
    t.match(greeting, /^SSH-2.0/)
  })
})

await t.test('a proxy behind NAT is the last resort, with a warning that its remedy ends', async t => {
  await site.a.run('role update ssh-proxy --on b --yes')
  await offers('b')
  await until('the warning', async () => (await natProblem()).startsWith('warning'))
  t.match((await site.a.try('status')).stdout, 'WARNING')
  t.match((await shown()).notes.join(), 'b is behind NAT')
  const [, remedy = ''] = /hivemind (role update .*)/.exec((await site.a.try('problems')).stdout) ?? []
  await site.a.run(remedy)
  await until('the end of the warning', async () => (await natProblem()).startsWith('info'))
})
