/**
 * Goal: the commands tell what a proxy that is cut off still admits, and what one that dies takes with it. A step of
 * the clocks ends no suspension. Method: one voter and two proxies with OpenSSH, whose clocks start before midnight.
 *
 * Roles: ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { addMonths, monthOf } from '@hivemind/system'
import t from 'tap'
import { Client, serveSink } from '../rig/clients/ssh-clients.ts'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { expectOk, freePort, Site, until } from '../rig/index.ts'

const skip =
  (!['/usr/sbin/sshd', '/usr/bin/ssh'].every(path => existsSync(path)) && 'needs sshd and ssh') || clocksUnavailable()
const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username
const HOSTS = { b: '127.0.0.2', c: '127.0.0.3' } as const
const NODES = ['a', 'b', 'c']
/** Roles keep the real system clock. In a past month, it is beyond the agents' midnight, as it is after the step. */
const MONTH = addMonths(monthOf(Date.now()), -1)
const OFFSET_SECONDS = Math.round((Date.parse(`${MONTH}-15T23:49:10Z`) - Date.now()) / 1_000)

const room = mkdtempSync(join(tmpdir(), 'hm-proxy-'))
const site = new Site({ each: () => ({ clock: String(OFFSET_SECONDS) }) })
t.teardown(async () => {
  await site.stopProcesses()
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

/** @returns all that the command prints */
async function hivemind(...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = expectOk(await site.a.try(words, '--timeout', '60s'))
  return stdout + stderr
}

const usageOf = async (user: string): Promise<number> =>
  Number(/"bytes": ?(\d+)/.exec(await hivemind('user', 'usage', user, '-o', 'json'))?.[1])

t.test('two proxies and one voter', { skip }, async t => {
  const sink = await serveSink()
  const port = await freePort()
  await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a')
  const settings = { port, address: HOSTS, targets: [`127.0.0.1:${sink.port}`] }
  await hivemind('role', 'enable', 'ssh-proxy', '--on', 'b,c', '--config', JSON.stringify(settings))
  for (const user of ['ada', 'bob', 'eve', 'kim']) {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(room, user)])
    await hivemind('user', 'add', user, readFileSync(join(room, `${user}.pub`), 'utf8'))
  }
  const synced = async (): Promise<unknown> =>
    await until('both proxies', async () => (await hivemind('user', 'sync')).match(/synced/g)?.length === 2)
  await synced()

  /** @returns whether the proxy has admitted the user and carried the bytes */
  async function send(user: string, proxy: keyof typeof HOSTS, bytes: number): Promise<boolean> {
    const target = `127.0.0.1:${sink.port}`
    const client = new Client(['-i', join(room, user), '-p', String(port), '-W', target, `${account}@${HOSTS[proxy]}`])
    const before = sink.received()
    client.child.stdin?.end(Buffer.alloc(bytes))
    await client.ended
    return sink.received() - before === bytes
  }

  await t.test('user disable names a proxy that is cut off, and no other', async t => {
    t.notMatch(await hivemind('user', 'disable', 'eve'), /warning/)
    t.notOk(await send('eve', 'b', 1), 'the command has waited for the proxies')
    await hivemind('user', 'enable', 'eve', '--yes')
    await synced()
    site.b.freeze()
    try {
      const said = await hivemind('user', 'disable', 'eve')
      t.same(said.match(/proxy \S+(?= .* may still admit eve)/g), ['proxy b'], said)
      t.same([await send('eve', 'b', 1), await send('eve', 'c', 1)], [true, false])
    } finally {
      site.b.thaw()
    }
    await synced()
    t.notMatch(await hivemind('user', 'remove', 'eve'), /warning/)
  })

  await t.test('a proxy that returns with an old ledger loses no traffic, and doubles none', async t => {
    const megabytes = async (): Promise<number> => Math.floor((await usageOf('kim')) / 1e6)
    const ledger = join(site.c.dataDir, 'roles/ssh-proxy/usage.json')
    t.ok(await send('kim', 'c', 1e6))
    await until('the saved count', async () => JSON.parse(readFileSync(ledger, 'utf8')).users.kim?.bytes > 1e6)
    const old = readFileSync(ledger)
    t.ok(await send('kim', 'c', 7e6))
    await until('the report', async () => (await megabytes()) === 8)
    await site.c.run('agent stop --processes')
    writeFileSync(ledger, old)
    await site.c.start()
    await until('a login', async () => await send('kim', 'c', 2e6))
    const changed = await until('the new traffic', async () => {
      const now = await megabytes()
      return now !== 8 && now
    })
    t.ok(changed > 8, `the count went from 8 to ${changed} MB`)
    if (changed > 8) await until('all of it', async () => (await megabytes()) >= 10)
    await hivemind('role', 'restart', 'accounts')
    await until('the role', async () => (await megabytes()) > 1)
    t.equal(await megabytes(), 10)
  })

  await t.test(
    'without a quorum, a restarted agent keeps its users, and a proxy that starts admits nobody',
    async t => {
      await site.a.kill()
      await site.b.run('agent stop')
      await site.c.run('agent stop --processes')
      const statusOn = async (node: string): Promise<string> => {
        await site.node(node).start()
        const shown = async () => (await site.node(node).try('role show ssh-proxy -o json')).stdout
        return await until('the status', async () => /waiting for a quorum[^"]*/.exec(await shown())?.[0] ?? false)
      }
      const [b, c] = await Promise.all(['b', 'c'].map(statusOn))
      t.same([await send('kim', 'b', 1), await send('kim', 'c', 1)], [true, false])
      t.match([b, c], [/admitting the last known users/, /admitting nobody/])
      await site.a.start()
      await until('the confirmation', async () => await send('kim', 'c', 1))
      await synced()
    }
  )

  await t.test('a used-up quota holds at once, and after all clocks have stepped over midnight', async t => {
    t.ok(await send('bob', 'b', 6_000_000))
    await until('the report', async () => (await usageOf('bob')) > 6_000_000)
    t.match(await hivemind('user', 'quota', 'bob', '5MB/day'), /quota of 5MB\/day used up/)
    t.notOk(await send('bob', 'c', 1))
    // An agent doubts a step for as long as it has run before it, which is far longer than the next commands take.
    for (const name of NODES) site.node(name).setClock(String(OFFSET_SECONDS + 11 * 60))
    const logOf = (name: string): string => readFileSync(join(site.node(name).dataDir, 'agent.log'), 'utf8')
    await until('the step', async () => NODES.every(name => logOf(name).includes('the system clock stepped')))
    await hivemind('user', 'enable', 'ada', '--expires', `${addMonths(MONTH, 3)}-01`) // The proxies decide again.
    t.same([await send('bob', 'b', 1), await send('bob', 'c', 1)], [false, false])
    for (const name of NODES) site.node(name).setClock(String(OFFSET_SECONDS))
  })

  await t.test('a proxy dies while the only voter reboots, and its removal does not hide that', async t => {
    t.same([await send('ada', 'c', 10_000_000), await send('ada', 'b', 25_000_000)], [true, true])
    await until('all bytes', async () => (await usageOf('ada')) > 35_000_000)
    await site.a.kill()
    await site.b.run('agent stop --processes')
    await site.a.start()
    await until('the report of c', async () => /counts from b are missing/.test(await hivemind('user', 'usage')))
    const left = await usageOf('ada')
    t.ok(left > 10_000_000 && left < 35_000_000, `${left} bytes are left`)
    const warning = `this loses the ssh traffic that b has counted but not delivered, so the usage of ${MONTH} stays`
    t.match(await hivemind('node', 'remove', 'b', '--dry-run'), warning)
    t.notMatch(await hivemind('node', 'remove', 'c', '--dry-run'), /loses the ssh traffic/)
    t.match(await hivemind('node', 'remove', 'b', '--yes'), warning)
    const note = 'incomplete: the last counts from b did not arrive before removal'
    t.match(await hivemind('user', 'usage'), note)
    await site.a.restart()
    await until('the role', async () => (await usageOf('ada')) === left)
    for (const words of [[], ['ada'], ['--month', MONTH, '-o', 'csv']])
      t.match(await hivemind('user', 'usage', ...words), note, `user usage ${words.join(' ')}`)
  })
})
