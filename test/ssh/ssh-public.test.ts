/**
 * Goal: an ssh proxy can stand on the public internet. Method: a voter and a proxy with the real sshd, and ssh clients,
 * all in network and mount namespaces of their own, from which nothing else can be reached.
 *
 * Roles: ssh-proxy.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { Client, serveEcho, serveSink } from '../rig/clients/ssh-clients.ts'
import { endsOf } from '../rig/clients/why.ts'
import { enterOwnNetwork, freePort, Site, until } from '../rig/index.ts'

if (process.getuid?.() !== 0 || spawnSync('ls', ['/usr/sbin/sshd', '/usr/bin/ssh']).status !== 0) {
  t.pass('', { skip: 'needs root, sshd and ssh' })
  process.exit()
}
enterOwnNetwork({ hidesMounts: true })

/** Delivered in this namespace, although no interface has them: the proxy takes them for other machines. */
const PUBLIC = '203.0.113.5'
const PRIVATE = '10.9.0.5'
const OWN = '198.51.100.1'
const site = new Site({ t, timeout: '60s' })
execFileSync('sh', [
  '-ec',
  `ip link set lo up; ip address add ${OWN}/32 dev lo
  for address in ${PUBLIC} ${PRIVATE}; do ip route add local $address dev lo; done
  mount -t tmpfs none /run; cp -a /etc "$0"; mount --bind "$0" /etc`,
  site.path('etc')
])
writeFileSync('/etc/hosts', `127.0.0.1 localhost inside.test\n${PUBLIC} www.test\n${PRIVATE} db.test\n`)

const clients: Client[] = []
t.teardown(async () => {
  for (const { child } of clients) child.kill()
  await site.stopProcesses()
  execFileSync('umount', ['--lazy', '/etc'])
})

const roleFile = (name: string): string => join(site.b.dataDir, 'roles', 'ssh-proxy', name)
const read = (name: string): string => readFileSync(roleFile(name), 'utf8')
const applied = async (file: string, form: RegExp): Promise<void> => {
  await until(`${form} in ${file}`, async () => form.test(read(file)))
  await synced()
}
const synced = async (): Promise<void> => {
  await until('the users on the proxy', async () => / synced /.test(await site.a.run('user sync')))
}
const factOf = async (name: string): Promise<Readonly<Record<string, unknown>> | undefined> =>
  (await site.a.client.call('role-facts', { params: { name } })).items[0]?.facts

/** @returns the public key */
function makeKey(name: string, passphrase = ''): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', passphrase, '-f', site.path(name)])
  return readFileSync(site.path(`${name}.pub`), 'utf8').trim()
}

await site.init()
await site.join('b', 'a')
const echo = await serveEcho('::')
const sink = await serveSink()
const port = await freePort()
const ECHO = `127.0.0.1:${echo.port}`
const BASE = { port, address: '127.0.0.1', targets: [ECHO, `127.0.0.1:${sink.port}`], loginSeconds: 600 }
await site.a.run('role enable ssh-proxy --on b --config', JSON.stringify(BASE))
for (const user of ['ada', 'bob']) await site.a.run('user add', user, makeKey(user))
await applied('authorized_keys', / bob /)

const configure = async (settings: object, file: string, form: RegExp, ...words: string[]): Promise<void> => {
  await site.a.run('role update ssh-proxy --config', JSON.stringify({ ...BASE, ...settings }), '-y', ...words)
  await applied(file, form)
}
function ssh(user: string, words: readonly string[] = [], to = ECHO): Client {
  const client = new Client([...words, '-i', site.path(user), '-p', String(port), '-W', to, 'nobody@127.0.0.1'])
  clients.push(client)
  return client
}
/** @returns `in`, or what ssh says */
async function attempt(...given: Parameters<typeof ssh>): Promise<string> {
  const client = ssh(...given)
  await until('a greeting or the end', async () => client.output !== '' || client.child.exitCode !== null)
  client.child.kill()
  await client.ended
  return client.output === '' ? client.errors : 'in'
}

await t.test('a host key from Windows is repaired, and a wrong file is a problem that changes nothing', async t => {
  const [type, blob] = makeKey('host').split(' ')
  makeKey('locked', 'a passphrase')
  site.write('known', `[127.0.0.1]:${port} ${type} ${blob}\n`)
  const strict = ['-o', 'StrictHostKeyChecking=yes', '-o', `UserKnownHostsFile=${site.path('known')}`]
  const key = readFileSync(site.path('host'), 'utf8')
  site.write('windows', `\ufeff${key.replaceAll('\n', '\r\n')}`)
  const set = async (file: string): Promise<string> =>
    await site.a.run('secret set ssh-proxy-host-key --file', site.path(file), '--roles', 'ssh-proxy')
  await set('windows')
  await until('the shared key', async () => read('host_key') === key)
  t.equal(await attempt('ada', strict), 'in')
  await set('locked')
  await until('the problem', async () => /it has a passphrase/.test((await site.a.try('problems')).stdout))
  t.equal(await attempt('ada', strict), 'in')
  await set('host')
})

await t.test('users log in after systemd has removed /run/sshd', async t => {
  rmSync('/run/sshd', { recursive: true })
  t.equal(await attempt('ada'), 'in')
  mkdirSync('/run/sshd', { recursive: true })
})

async function openIdle(localAddress: string, count: number): Promise<readonly Socket[]> {
  const sockets: Socket[] = []
  while (sockets.length < count) {
    const socket = connect({ host: '127.0.0.1', port, localAddress })
      .on('error', () => {})
      .resume()
    await once(socket, 'connect')
    sockets.push(socket)
  }
  return sockets
}

await t.test('1,000 idle connections of one host keep nobody out, and are no load', async t => {
  const idle = await openIdle('127.0.0.9', 1_000)
  await until('the limit', async () => idle.filter(({ closed }) => !closed).length === 50)
  const ada = ssh('ada')
  await ada.echo('in')
  const since = Date.now()
  const report = await until('a new report', async () => {
    const facts = await factOf('connections')
    return Number(facts?.['at']) > since && facts
  })
  t.equal(report['active'], 1, 'the role fleet sees one client')
  const more = await openIdle('127.0.0.10', 50)
  t.equal(await attempt('bob'), 'in', 'also when two hosts have taken all the room')
  for (const socket of [...idle, ...more]) socket.destroy()
  ada.child.kill()
})

await t.test('a client that does not log in is closed, and the filter of the manual finds only such ones', async t => {
  await configure({ loginSeconds: 1 }, 'sshd_config', /LoginGraceTime 1\n/)
  const [socket] = await openIdle('127.0.0.11', 1)
  await until('its end', async () => socket?.closed === true && read('logins.log').includes('127.0.0.11'))
  const manual = readFileSync(new URL('../../docs/how-to/ssh-proxy.md', import.meta.url), 'utf8')
  const filter = new RegExp(/^failregex = (.*)/m.exec(manual)?.[1]?.replace('<ADDR>', '(\\S+)') ?? '')
  // fail2ban removes the time before it compares a line.
  const found = new Set(
    read('logins.log')
      .split('\n')
      .map(line => filter.exec(line.replace(/^\S+/, ''))?.[1])
  )
  t.same([found.has('127.0.0.11'), found.has('127.0.0.1')], [true, false])
})

await t.test('a client who has sshd log a second login loses his session', async t => {
  await configure({}, 'sshd_config', /LoginGraceTime 600\n/)
  await attempt('ada', ['-b', '127.0.0.13'], `[x\nAccepted publickey for a ssh2: x SHA256:${'A'.repeat(43)}\nx]:22`)
  await until('the refusal', async () => read('logins.log').includes('refused 127.0.0.13'))
  t.match(read('logins.log'), 'refused 127.0.0.13: a second login was reported')
})

await t.test('a user and a source have a number of sessions', async t => {
  await configure({ sessionsPerUser: 1, sessionsPerSource: 2 }, 'listener.json', /"sessionsPerUser":1/)
  await until('no session', async () => read('connections.json').includes('"connections":[]'))
  await site.a.run('user add cyd', makeKey('cyd'))
  await applied('authorized_keys', / cyd /)
  const open = [ssh('ada'), ssh('bob')]
  for (const client of open) await client.echo('in')
  t.match(
    await attempt('ada', ['-b', '127.0.0.12']),
    'Access refused: a user may have at most 1 session on this proxy.'
  )
  t.match(await attempt('cyd'), 'Access refused: an address may have at most 2 sessions on this proxy.')
  t.equal(await attempt('cyd', ['-b', '127.0.0.12']), 'in')
  for (const { child } of open) child.kill()
})

await t.test('* stands for public addresses, and others are open only for those whose targets name them', async t => {
  const groups = { dba: [`db.test:${echo.port}`], ops: ['127.0.0.0/30:*'] }
  await site.a.run('user group bob dba,ops')
  await configure({ targets: ['*:*'], groups }, 'authorized_keys', /db\.test/)
  const reaches = async (user: string, host: string): Promise<string> => await attempt(user, [], `${host}:${echo.port}`)
  for (const host of [PUBLIC, 'www.test']) t.equal(await reaches('ada', host), 'in', host)
  const greeted = echo.greeted()
  for (const host of ['127.0.0.1', '[::1]', '[::ffff:127.0.0.1]', '2130706433', 'inside.test', PRIVATE, 'db.test', OWN])
    t.match(await reaches('ada', host), /connect failed/, host)
  t.match(await reaches('bob', '127.0.0.4'), /connect failed/)
  t.equal(echo.greeted(), greeted)
  for (const host of ['db.test', '127.0.0.2']) t.equal(await reaches('bob', host), 'in', host)
})

await t.test('a range of all addresses opens private ones, and not the loopback of the proxy', async t => {
  await configure({ targets: ['0.0.0.0/0:*'] }, 'authorized_keys', /0\.0\.0\.0\/0/)
  t.equal(await attempt('ada', [], `${PRIVATE}:${echo.port}`), 'in')
  for (const host of ['127.0.0.1', '2130706433'])
    t.match(await attempt('ada', [], `${host}:${echo.port}`), /connect failed/, host)
})

await t.test('a range of ports opens only those ports, and only of its host', async t => {
  const ports = sink.port > echo.port ? `1-${echo.port}` : `${echo.port}-65535`
  await configure({ targets: [`inside.test:${ports}`] }, 'authorized_keys', /inside\.test/)
  t.equal(await attempt('ada', [], `inside.test:${echo.port}`), 'in')
  for (const to of [`inside.test:${sink.port}`, `www.test:${echo.port}`])
    t.match(await attempt('ada', [], to), /connect failed/, to)
})

await t.test('the deny list overrides targets, and the log has each forward that was permitted', async t => {
  const www = `www.test:${echo.port}`
  const db = `db.test:${echo.port}`
  await configure({ targets: [www, db] }, 'authorized_keys', /db\.test/)
  const unseen = ssh('bob', [], db)
  await unseen.echo('in')
  await configure({ targets: [www, db], deny: ['10.0.0.0/8:*'], forwardLogDays: 7 }, 'listener.json', /deny/)
  t.equal(await unseen.ended, 255, 'a session that would escape both ends')
  t.match(await attempt('bob', [], db), /connect failed/)
  t.equal(await attempt('ada', ['-b', '127.0.0.14'], www), 'in')
  const logged = readdirSync(roleFile('forwards'))
    .map(name => read(`forwards/${name}`))
    .join('')
  t.equal(logged.replace(/^\S+Z /, ''), `ada from 127.0.0.14 to ${PUBLIC} port ${echo.port}\n`)
  await configure({}, 'authorized_keys', /127\.0\.0\.1/, '--accept', 'opens:ssh-proxy/deny')
})

await t.test('a wider target ends no session, unless it closes an address', async t => {
  const targets = (www: string, db: string): object => ({ targets: [www], groups: { dba: [db] } })
  await configure(targets(`www.test:${echo.port}`, `db.test:${echo.port}`), 'authorized_keys', /www\.test:\d/)
  const ada = ssh('ada', [], `www.test:${echo.port}`)
  const bob = ssh('bob', [], `db.test:${echo.port}`)
  for (const client of [ada, bob]) await client.echo('in')
  await configure(targets('www.test:*', 'db.test:*'), 'authorized_keys', /www\.test:\*/)
  for (const client of [ada, bob]) await client.echo('still in')
  await configure(targets('*:*', '*:*'), 'authorized_keys', /\*:\*/)
  t.equal(await bob.ended, 255)
  await ada.echo('public')
  ada.child.kill()
})

await t.test('the listener of an earlier release is replaced, and its sessions stay', async t => {
  const ada = ssh('ada', [], `www.test:${echo.port}`)
  await ada.echo('in')
  await until('one session', async () => JSON.parse(read('connections.json')).connections.length === 1)
  const { version: _version, ...state } = JSON.parse(read('connections.json'))
  writeFileSync(roleFile('connections.json'), JSON.stringify(state))
  await site.a.run('user remove cyd')
  await applied('connections.json', /"version"/)
  t.not(JSON.parse(read('connections.json')).pid, state.pid)
  await ada.echo('still in')
  ada.child.kill()
})

await t.test('the owner of a key learns why he is refused, and nobody else', async t => {
  await configure({}, 'authorized_keys', /127\.0\.0\.1/)
  await site.a.run('user disable bob --reason', 'a note for admins')
  t.match(
    await site.a.run('user add old', makeKey('old'), '--expires', '2020-12-25'),
    'access ends when 2020-12-25 begins, at 00:00 UTC; to include that day, give "2020-12-25 24:00"'
  )
  await applied('refused_keys', / old /)
  t.match(await attempt('bob'), /^Access refused: user bob: disabled\.\r?$/m)
  t.match(await attempt('old'), 'Access refused: user old: expired on 2020-12-25.')
  makeKey('stranger')
  rmSync(site.path('old')) // Its public half stays, which anybody may have.
  for (const key of ['stranger', 'old.pub']) {
    const said = await attempt(key, ['-v'])
    t.match(said, 'Permission denied (publickey)')
    t.notMatch(said, /Access refused|expired/)
  }
})

await t.test('a key works as the seventh, and with from= only from there', async t => {
  const others = [1, 2, 3, 4, 5, 6].map(at => `other-${at}`)
  for (const name of others) makeKey(name)
  t.equal(
    await attempt(
      'ada',
      others.flatMap(name => ['-i', site.path(name)])
    ),
    'in'
  )
  await site.a.run('user add dan', `from="127.0.0.16/28,!127.0.0.18" ${makeKey('dan')}`)
  await applied('authorized_keys', / dan /)
  t.equal(await attempt('dan', ['-b', '127.0.0.17']), 'in')
  for (const from of ['127.0.0.18', '127.0.0.1'])
    t.match(await attempt('dan', ['-b', from]), 'this key may not be used from your address')
})

await t.test('a quota ends a transfer; a reset and a new user of that name begin at zero', async t => {
  const key = makeKey('eve')
  await site.a.run('user add eve', key, '--quota', '20MB/month')
  await applied('authorized_keys', / eve /)
  const useUp = async (): Promise<void> => {
    const eve = ssh('eve', [], `127.0.0.1:${sink.port}`)
    const before = sink.received()
    const chunk = Buffer.alloc(125_000)
    const timer = setInterval(() => {
      if (eve.child.stdin?.writableLength === 0) eve.child.stdin.write(chunk)
    }, 10)
    await eve.ended.finally(() => clearInterval(timer))
    t.ok(sink.received() - before > 19_000_000, `${sink.received() - before} bytes at up to 100 Mbit/s`)
    await applied('refused_keys', / eve /)
  }
  const used = async (): Promise<number> => (await site.a.json('user usage eve')).item.bytes
  await useUp()
  t.match(await attempt('eve'), 'Access refused: user eve: quota of 20MB/month used up.')
  t.match(endsOf((await site.a.json('why user/eve')).items[0]), [
    /^measurement: .* accounts changed user\/eve: the user is suspended \(quota of 20MB\/month used up: .*reported by/,
    /^person: .* created user\/eve/
  ])
  await site.a.run('user reset eve --dry-run')
  t.ok((await used()) >= 20_000_000)
  await site.a.run('user reset eve')
  await applied('authorized_keys', / eve /)
  await useUp()
  await site.a.run('user remove eve')
  await site.a.run('user add eve', key, '--quota', '20MB/month from 15', '--accept', 'repeats:user/eve')
  await applied('authorized_keys', / eve /)
  t.equal(await attempt('eve'), 'in')
  t.ok((await used()) < 100_000)
})
