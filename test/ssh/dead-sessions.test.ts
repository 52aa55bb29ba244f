/**
 * Goal: with `sessionsPerUser=1`, a dead session does not lock out its owner, and a live one is never displaced.
 * Method: a proxy with the real sshd on the host of this process, and real ssh clients on hosts of their own, some
 * behind routers that get new addresses. The proxy has its own /etc, so that it can be left without PAM.
 *
 * Roles: ssh-proxy.
 */
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import type { Connection, ListenerState } from '../../packages/roles/ssh-proxy/src/ssh-proxy/sessions.ts'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { enterOwnNetwork, networkUnavailable, runSystem, Site, unavailable, until } from '../rig/index.ts'

const skip = networkUnavailable() || unavailable('sshd', 'ssh', 'tc')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork({ hidesMounts: true })

const USERS = ['ada', 'bob', 'cyd', 'dan', 'eve', 'fay', 'gus', 'hal']
const REFUSAL = 'Access refused: a user may have at most 1 session on this proxy.'
const PAM_FILE = '/etc/pam.d/hm-sshd-shared'
const site = new Site({
  t,
  timeout: '60s',
  network: { hosts: ['proxy', 'desk', 'train', 'modem', 'laptop'], own: 'proxy', routers: [{ hosts: ['laptop'] }] },
  each: () => ({ host: 'proxy', address: '127.0.0.1:7400' })
})
const { network } = site
runSystem('sh', '-ec', 'cp -a /etc "$0"; mount --bind "$0" /etc', site.path('etc'))
const clients: Client[] = []
t.teardown(async () => {
  for (const { child } of clients) child.kill('SIGKILL')
  await site.stopProcesses()
  runSystem('umount', '--lazy', '/etc')
})

const roleFile = (name: string): string => join(site.a.dataDir, 'roles', 'ssh-proxy', name)
const read = (name: string): string => readFileSync(roleFile(name), 'utf8')
const state = (): ListenerState => JSON.parse(read('connections.json'))
const sessionsOf = (name: string): readonly Connection[] => state().connections.filter(({ user }) => user === name)
const pidsOf = (name: string): readonly number[] => sessionsOf(name).map(({ pid }) => pid)

/** The kernel's view of a user's session. */
function socketOf(name: string): string {
  const [address, port] = sessionsOf(name)[0]?.remote.split(' ') ?? []
  return runSystem('ss', '-tnioHO', 'dst', `${address}:${port}`)
}

/** A server that sends without end, once it has got something. */
const flood = createServer(socket =>
  socket
    .unref()
    .on('error', () => {})
    .once('data', function send() {
      socket.write(Buffer.alloc(65_536), error => {
        if (!error) setImmediate(send)
      })
    })
)
  .listen(0, '127.0.0.1')
  .unref()
await once(flood, 'listening')
const ECHO = `127.0.0.1:${(await serveEcho()).port}`
const FLOOD = `127.0.0.1:${(flood.address() as AddressInfo).port}`

await site.init()
await site.a.run('role enable ssh-proxy --config', JSON.stringify({ targets: [ECHO, FLOOD], sessionsPerUser: 1 }))
for (const user of USERS) runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', user, '-f', site.path(user))
site.write('keys', USERS.map(user => readFileSync(site.path(`${user}.pub`), 'utf8')).join(''))
await site.a.run('user import', site.path('keys'))
await until('the users on the proxy', async () => / synced /.test(await site.a.run('user sync')))

function ssh(key: string, host: string, to = ECHO): Client {
  const login = ['-i', site.path(key), '-p', '2222', '-W', to, `nobody@${network.ip('proxy')}`]
  const client = new Client(login, network.prefix(host))
  clients.push(client)
  return client
}

async function logIn(user: string, host: string): Promise<Client> {
  const client = ssh(user, host)
  await client.echo('in')
  return client
}

/** @returns `in`, or what ssh says */
async function attempt(...given: Parameters<typeof ssh>): Promise<string> {
  const client = ssh(...given)
  await until('a greeting or the end', () => client.output !== '' || client.child.stderr?.closed)
  return client.output === '' ? client.errors : 'in'
}

async function download(user: string, host: string): Promise<Client> {
  const client = ssh(user, host, FLOOD)
  client.child.stdout?.removeAllListeners('data').resume()
  client.child.stdin?.write('go')
  await until('the download', () => /bytes_acked:\d{5}/.test(socketOf(user)))
  return client
}

/** Have sshd log a login, with the text of an SSH_MSG_DISCONNECT (RFC 4253 6 and 11.1) before the key exchange. */
async function forgeLogin(user: string): Promise<void> {
  const [, fingerprint] = runSystem('ssh-keygen', '-lf', site.path(user)).split(' ')
  const text = Buffer.from(`\nAccepted publickey for nobody ssh2: ED25519 ${fingerprint}\n`)
  const number = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer).reverse()
  const payload = Buffer.concat([Buffer.of(1), number(11), number(text.length), text, number(0)])
  const padding = 16 - ((payload.length + 5) % 8)
  const packet = [number(1 + payload.length + padding), Buffer.of(padding), payload, Buffer.alloc(padding)]
  const socket = connect(2222, '127.0.0.1')
    .on('error', () => {})
    .resume()
  socket.write(Buffer.concat([Buffer.from('SSH-2.0-test\r\n'), ...packet]))
  await until('the forged login', () => read('logins.log').includes(`refused 127.0.0.1: user ${user}: `))
  socket.destroy()
}

const traveller = await logIn('dan', 'train')
network.cut([
  ['proxy', 'train'],
  ['train', 'proxy']
])
const outage = delay(60_000).then(() => network.cut([]))

await t.test('a public key alone is no login, and neither is a line in the log of sshd', async t => {
  copyFileSync(site.path('dan.pub'), site.path('stolen.pub'))
  t.match(await attempt('stolen.pub', 'desk'), 'Permission denied (publickey)')
  const rules = readFileSync(PAM_FILE)
  writeFileSync(PAM_FILE, 'account required pam_permit.so\nsession required pam_permit.so\n')
  t.teardown(() => writeFileSync(PAM_FILE, rules))
  await forgeLogin('dan')

  await t.test('without PAM, a login that is refused makes room for the next one', async t => {
    await logIn('eve', 'laptop')
    network.renumberRouter('laptop')
    const refused = ssh('eve', 'laptop')
    t.strictSame([await refused.ended, refused.output], [255, ''])
    await until('the end of the dead session', () => pidsOf('eve').length === 0)
    t.equal(await attempt('eve', 'laptop'), 'in')
  })
  t.equal(pidsOf('dan').length, 1)
})

await t.test('a client with a new address gets in at its first attempt, whether it was idle or busy', async t => {
  await Promise.all([logIn('fay', 'laptop'), download('gus', 'laptop')])
  network.renumberRouter('laptop')
  t.strictSame(await Promise.all(['fay', 'gus'].map(user => attempt(user, 'laptop'))), ['in', 'in'])
  await until('one session each', () => pidsOf('fay').length === 1 && pidsOf('gus').length === 1)
  const reason = `of fay: its client does not answer, and the user has logged in from ${network.publicIp('laptop')}`
  await until('the reason in the log', async () => (await site.a.run('role logs ssh-proxy')).includes(reason))
})

await t.test('a live session keeps a second login out, however idle, slow or stalled it is', async t => {
  // A larger buffer could take all that ssh's own window permits, and TCP's window would stay open.
  runSystem(...network.prefix('desk'), 'sh', '-c', 'echo 4096 65536 65536 > /proc/sys/net/ipv4/tcp_rmem')
  runSystem(
    ...network.prefix('bridge'),
    ...'tc qdisc add dev to-modem root tbf rate 32kbit burst 4kb latency 3s'.split(' ')
  )
  const idle = await logIn('ada', 'desk')
  const slow = await download('bob', 'modem')
  const stalled = await download('cyd', 'desk')
  stalled.child.kill('SIGSTOP')
  await until('a long pause between the probes of a closed window', () =>
    /timer:\(persist,1\dsec/.test(socketOf('cyd'))
  )
  const users = ['ada', 'bob', 'cyd']
  const before = users.map(pidsOf)
  for (const said of await Promise.all(users.map(user => attempt(user, 'laptop')))) t.match(said, REFUSAL)
  t.strictSame(users.map(pidsOf), before)
  await idle.echo('still in')
  await until('the end of the probes', () => /timer:\(keepalive,\d+min/.test(socketOf('ada')))
  const line = `${network.publicIp('laptop')}: user ada: a user may have at most 1 session on this proxy`
  t.match(read('logins.log'), `refused ${line}\n`)
  await until('the refusal in the log', async () => (await site.a.run('role logs ssh-proxy')).includes(line))
  for (const { child } of [slow, stalled]) child.kill('SIGKILL')
})

await t.test('of two logins in place of a dead session, only one gets in', async t => {
  network.renumberRouter('laptop')
  const said = await Promise.all([attempt('fay', 'laptop'), attempt('fay', 'desk')])
  t.match(said.sort(), [REFUSAL, /^in$/])
})

await t.test('without a login of its owner, a session survives a minute without its link', async t => {
  await outage
  await traveller.echo('back')
  t.equal(traveller.output, 'hello\nin\nback\n')
})

await t.test('the same holds for the sessions that the listener of an earlier release has started', async t => {
  await logIn('hal', 'laptop')
  const earlier = state()
  writeFileSync(roleFile('connections.json'), JSON.stringify({ ...earlier, version: 5 }))
  await site.a.run('user remove bob')
  await until(
    'a new listener',
    async () => state().pid !== earlier.pid && / synced /.test(await site.a.run('user sync'))
  )
  t.match(await attempt('hal', 'desk'), REFUSAL)
  network.renumberRouter('laptop')
  t.equal(await attempt('hal', 'laptop'), 'in')
})
