/**
 * Goal: users of the role ssh-proxy reach the permitted targets and nothing else; disabling one ends the sessions of
 * nobody else, and a restart of the agent those of nobody. Method: two nodes with the real sshd, and ssh clients.
 *
 * Roles: ssh-proxy.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, readlinkSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Client, serveEcho, serveSink } from '../rig/clients/ssh-clients.ts'
import { freePort, Site, until } from '../rig/index.ts'

const PROGRAMS = ['/usr/sbin/sshd', '/usr/bin/ssh', '/usr/bin/ssh-keygen']
const skip = spawnSync('ls', PROGRAMS).status !== 0 && 'needs sshd and ssh'
const isRoot = process.getuid?.() === 0
const login = isRoot ? 'nobody' : userInfo().username
const HOSTS = { a: '127.0.0.1', b: '127.0.0.2' } as const
type Node = keyof typeof HOSTS

/** Each node has an /etc of its own, because the role creates accounts. */
const OWN_ETC = '[ -d "$0" ] || cp -a /etc "$0"; mount --bind "$0" /etc && exec "$@"'
const site: Site = new Site({
  t,
  timeout: '60s',
  each: name =>
    isRoot
      ? {
          prefix: ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', OWN_ETC, site.path(`etc-${name}`)]
        }
      : {}
})
const clients: Client[] = []
t.teardown(async () => {
  for (const { child } of clients) child.kill()
  await site.stopProcesses()
})

/** An ssh client, with the key of a user. */
function ssh(user: string, node: Node, port: number, words: readonly string[], account = login): Client {
  const client = new Client(['-q', '-i', keyOf(user), '-p', String(port), ...words, `${account}@${HOSTS[node]}`])
  clients.push(client)
  return client
}

const keyOf = (user: string): string => site.path(`${user}.key`)
type Rows = ReadonlyArray<Readonly<Record<string, unknown>>>
const rowsOf = async (...words: readonly string[]): Promise<Rows> =>
  ((await site.a.json(words)) as { readonly item: Rows }).item

const roleDirectory = (role = 'ssh-proxy'): string => join(site.a.dataDir, 'roles', role)
/** The program that accepts connections on node a. */
const listenerPid = (): number =>
  (JSON.parse(readFileSync(join(roleDirectory(), 'connections.json'), 'utf8')) as { readonly pid: number }).pid
/** The process of a role on node a: another child of the agent that works in that directory. */
function rolePid(role = 'ssh-proxy'): number {
  const { pid } = site.a
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')
  const found = children.find(
    child => readlinkSync(`/proc/${child}/cwd`) === roleDirectory(role) && Number(child) !== listenerPid()
  )
  return Number(found)
}

/** What a user has moved through node a. */
async function usageOf(user: string): Promise<number> {
  const { items } = await site.a.client.call('role-facts', { params: { name: 'ssh-usage' } })
  const usage = items.find(({ node }) => node === 'a')?.facts[user] as { readonly bytes: number } | undefined
  return usage?.bytes ?? 0
}

t.test('users of an ssh proxy', { skip }, async t => {
  await site.init()
  await site.join('b', 'a')
  const permitted = await serveEcho()
  const other = await serveEcho()
  const sink = await serveSink()
  const port = await freePort()
  const targets = [permitted, sink].map(({ port }) => `127.0.0.1:${port}`)
  const settings = { port, address: HOSTS, capacity: { a: 3 }, hysteresis: 1, targets }
  await site.a.run('role enable ssh-proxy --on a,b --config', JSON.stringify(settings))
  const synced = async (): Promise<void> => {
    await until('the users on both nodes', async () => {
      const rows = await rowsOf('user', 'sync')
      return rows.length === site.nodes.size && rows.every(({ state }) => state === 'synced')
    })
  }
  await synced()
  for (const user of ['ada', 'bob']) {
    spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', keyOf(user)])
    await site.a.run('user add', user, readFileSync(`${keyOf(user)}.pub`, 'utf8'))
  }
  await synced()
  const connect = (user: string, node: Node, to = permitted.port): Client =>
    ssh(user, node, port, ['-W', `127.0.0.1:${to}`])

  await t.test('they reach the permitted target, nothing else, and get no shell', async t => {
    const client = connect('ada', 'a')
    await client.echo('one')
    t.equal(client.output, 'hello\none\n')
    client.child.stdin?.end()
    await client.ended
    t.not(await connect('ada', 'a', other.port).ended, 0)
    t.equal(other.greeted(), 0)
    const shell = ssh('ada', 'a', port, ['-T'])
    t.not(await shell.ended, 0)
    t.equal(shell.output, '')
  })

  await t.test('a proxy that does not vote changes no user, although somebody chose it for the role', async t => {
    for (const words of [
      ['disable', 'ada'],
      ['add', 'eve'],
      ['quota', 'ada', '1KB/day']
    ])
      t.match(await site.b.try('user', ...words), { code: 9, stderr: /HIVE_WRITE_DENIED: b does not vote/ })
    t.match(await site.b.try('resource create user eve'), { stderr: /HIVE_WRITE_DENIED/ })
    t.same(
      (await rowsOf('user', 'list')).map(({ name, access }) => [name, access]),
      [
        ['ada', 'allowed'],
        ['bob', 'allowed']
      ]
    )
  })

  await t.test("disabling one ends the sessions on all nodes, and nobody else's", async t => {
    const ada = connect('ada', 'a')
    const adaOnB = connect('ada', 'b')
    const bob = connect('bob', 'a')
    for (const client of [ada, adaOnB, bob]) await client.echo('in')
    t.same((await rowsOf('user', 'sessions', '--on', 'a')).map(({ user }) => user).toSorted(), ['ada', 'bob'])
    await site.a.run('user disable ada --reason left')
    await until('the end of both sessions', async () => [ada, adaOnB].every(({ child }) => child.exitCode !== null))
    await bob.echo('still here')
    await synced()
    t.equal(await connect('ada', 'b').ended, 255, 'and there is no way back in')
    await site.a.run('user enable ada --yes')
    await synced()
    await connect('ada', 'b').echo('back')
  })

  await t.test('no restart ends a session, and every byte is counted once', async t => {
    const client = connect('bob', 'a', sink.port)
    const before = await usageOf('bob')
    const short = connect('bob', 'a', sink.port)
    for (const sender of [client, short]) await sink.send(sender, 3_000_000)
    short.child.kill('SIGKILL')
    process.kill(rolePid(), 'SIGKILL')
    await sink.send(client, 2_000_000)
    const pid = listenerPid()
    process.kill(pid, 'SIGKILL')
    await until('another listener', async () => listenerPid() !== pid)
    await site.a.kill()
    await sink.send(client, 4_000_000)
    await site.a.start()
    await synced()
    await sink.send(client, 1_000_000)
    client.child.stdin?.end()
    await client.ended
    const moved = async (): Promise<number> => (await usageOf('bob')) - before
    await until('all bytes', async () => (await moved()) >= 13_000_000)
    t.ok((await moved()) < 13_130_000, `${await moved()} bytes for 13,000,000`)
  })

  await t.test('a user whose quota is used up is out, until somebody raises it', async t => {
    const ada = connect('ada', 'b')
    await ada.echo('x'.repeat(2_000))
    await site.a.run('user quota ada 1KB/day')
    await ada.ended
    t.match((await rowsOf('user', 'list')).find(({ name }) => name === 'ada')?.['access'], /^quota of 1KB\/day used up/)
    await site.a.run('user quota ada 1GB/day')
    await synced()
    await connect('ada', 'b').echo('back')
  })

  await t.test('a node that was off refuses a disabled user from its first connection on', async t => {
    await site.b.try('agent stop --processes')
    const accepts = async (): Promise<boolean> =>
      await new Promise(resolve => {
        const socket = connectTcp({ host: HOSTS.b, port }, () => resolve(true)).on('error', () => resolve(false))
        socket.on('close', () => resolve(false)).setTimeout(1_000, () => socket.destroy())
        socket.on('data', () => socket.destroy())
      })
    t.notOk(await accepts())
    await site.a.run('user disable ada')
    t.match((await rowsOf('user', 'sync')).find(({ node }) => node === 'b')?.['state'], /unreachable|behind/)
    await site.b.start()
    await until('its sshd', accepts)
    const ada = connect('ada', 'b')
    t.equal(await ada.ended, 255)
    t.equal(ada.output, '')
    await site.a.run('user enable ada --yes')
    await synced()
  })

  await t.test('a full node is not offered to new clients until it has room', async t => {
    const offered = async (): Promise<boolean> =>
      (
        await site.a.client.call('role-facts', {
          params: { name: 'ssh-sessions' }
        })
      ).items.some(
        ({ node, facts: { sessions } }) => node === 'a' && (sessions as { readonly accepting: boolean }).accepting
      )
    t.ok(await offered())
    const more = [connect('ada', 'a'), connect('ada', 'a')]
    for (const client of more) await client.echo('in')
    await until('a full node', async () => !(await offered()))
    for (const { child } of more) child.kill()
    await until('a node with room', offered)
  })

  await t.test('what users have moved through a node still counts when it is gone', async t => {
    const used = async (): Promise<number> => (await site.a.json('user usage ada')).item.bytes as number
    const client = connect('ada', 'b', sink.port)
    await sink.send(client, 2_000_000)
    client.child.stdin?.end()
    await client.ended
    await until('all bytes', async () => (await used()) > 2_000_000)
    const before = await used()
    const gone = (await site.b.client.status()).id
    await site.b.try('leave --yes')
    site.nodes.delete('b')
    await synced()
    t.ok((await used()) >= before)
    await until('it to be in the log', async () =>
      (await site.a.json('resource list --kind ssh-usage')).items.some(
        ({
          name,
          definition: { users }
        }: {
          readonly name: string
          readonly definition: { users: [string, number][] }
        }) => name.startsWith(gone) && users.some(([user, bytes]) => user === 'ada' && bytes > 2_000_000)
      )
    )
    process.kill(rolePid('accounts'), 'SIGKILL')
    // It also needs the facts of the nodes that are left.
    await until('the next process to know it from there', async () => (await used()) >= before)
  })

  await t.test('users log in as system accounts that come and go with them', { skip: !isRoot }, async t => {
    const etcBefore = readFileSync('/etc/passwd', 'utf8')
    const accounts = (): readonly string[] => {
      const lines = readFileSync(join(site.directory, 'etc-a', 'passwd'), 'utf8').split('\n')
      return lines
        .filter(line => line.includes('hivemind'))
        .map(line => line.split(':')[0] ?? '')
        .sort()
    }
    await site.a.run('role update ssh-proxy --config', JSON.stringify({ ...settings, accounts: 'system' }), '-y')
    await synced()
    const connectAs = (user: string, account: string): Client =>
      ssh(user, 'a', port, ['-W', `127.0.0.1:${permitted.port}`], account)
    const ada = connectAs('ada', 'ada')
    await ada.echo('as ada')
    t.same(accounts(), ['ada', 'bob'])
    for (const account of ['bob', 'nobody', 'root']) t.equal(await connectAs('ada', account).ended, 255, account)
    await site.a.run('user remove ada')
    t.equal(await ada.ended, 255)
    await synced()
    t.same(accounts(), ['bob'])
    await site.a.run('role disable ssh-proxy -y')
    await until('no account', async () => accounts().length === 0)
    t.equal(readFileSync('/etc/passwd', 'utf8'), etcBefore)
  })
})
