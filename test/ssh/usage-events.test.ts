/**
 * Goal: once the traffic has stopped, the last usage event of each user says what `user usage --month` says, whatever
 * has happened before, and each complete month has one invoice for each user. Method: three voters, two of them proxies
 * with OpenSSH, on the last day of a past month. After each step, every observer of the events is compared with the
 * command.
 *
 * Roles: ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { SSH_SUSPENSION, SSH_USAGE } from '@hivemind/contracts'
import { addMonths, monthOf } from '@hivemind/system'
import t, { type Test } from 'tap'
import { Client, serveSink } from '../rig/clients/ssh-clients.ts'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { enterOwnNetwork, expectOk, freePort, networkUnavailable, runSystem, Site, until } from '../rig/index.ts'
import { Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'
import { copyExample } from '../rig/repository.ts'

const skip =
  (!['/usr/sbin/sshd', '/usr/bin/ssh'].every(path => existsSync(path)) && 'needs sshd and ssh') ||
  clocksUnavailable() ||
  networkUnavailable() ||
  postgresUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()
runSystem('ip', 'link', 'set', 'lo', 'up')

const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username
const HOSTS = { b: '127.0.0.2', c: '127.0.0.3' } as const
const NODES = ['a', 'b', 'c']
const FIRST_MONTH = addMonths(monthOf(Date.now()), -2)
const SECOND_MONTH = addMonths(FIRST_MONTH, 1)
const MB = 1_000_000

/** The offset that puts a clock so many hours from the start of the second month. */
const offsetOf = (hours: number): string =>
  String(Math.round((Date.parse(`${SECOND_MONTH}-01`) - Date.now()) / 1_000) + hours * 3_600)

const room = mkdtempSync(join(tmpdir(), 'hm-usage-'))
const firstOffset = offsetOf(-2)
const site = new Site({ timeout: '60s', each: () => ({ clock: firstOffset }) })
const postgres = new Postgres()
t.teardown(async () => {
  await site.stopProcesses()
  await site.stop()
  await postgres.stop()
  rmSync(room, { recursive: true, force: true })
})

interface Total {
  readonly user: string
  readonly month: string
  readonly bytes: number
}

async function totalsInLog(): Promise<readonly Total[]> {
  const { items } = await site.json('log tail --type', SSH_USAGE.type, '-n', '5000')
  return items.flatMap(({ payload }: { payload: { totals: Total[] } }) => payload.totals)
}

/** A team's role that appends each total to a file. */
function writeConsumer(name: string): string {
  const code = `import { appendFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { SSH_USAGE } from '@hivemind/role/ssh'
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one',
  consumes: {
    totals: {
      events: [SSH_USAGE],
      each: ({ payload }) => appendFileSync('${join(room, name)}.ndjson', JSON.stringify(payload.totals) + '\\n')
    }
  }
})
`
  writeFileSync(join(room, `${name}.ts`), code)
  return join(room, `${name}.ts`)
}

const consumedBy = (name: string) => async (): Promise<readonly Total[]> =>
  readFileSync(join(room, `${name}.ndjson`), 'utf8')
    .trim()
    .split('\n')
    .flatMap(line => JSON.parse(line))

async function billedTotals(): Promise<readonly Total[]> {
  const bills = 'SELECT name AS "user", month, bytes FROM bills'
  return JSON.parse(await query('127.0.0.1', 5_432, `SELECT coalesce(json_agg(bill), '[]') FROM (${bills}) bill`))
}

/** Whatever learns totals from the events, by name. Each returns its totals; of several, the last one counts. */
const observers = new Map<string, () => Promise<readonly Total[]>>([['the log', totalsInLog]])
const months = [FIRST_MONTH]

/** The last totals that are not zero, by `MONTH USER`. */
function lastTotals(totals: readonly Total[]): Record<string, number> {
  const last = new Map(totals.map(({ user, month, bytes }) => [`${month} ${user}`, bytes]))
  return Object.fromEntries([...last].filter(([, bytes]) => bytes > 0))
}

async function totalsOfCommand(): Promise<Record<string, number>> {
  const totals: Total[] = []
  for (const month of months) {
    const { item: rows } = await site.json('user usage --month', month)
    for (const { name: user, bytes } of rows) totals.push({ user, month, bytes })
  }
  return lastTotals(totals)
}

/** The megabytes that the command must show, by `MONTH USER`. The overhead of ssh stays far below one. */
const expected: Record<string, number> = {}

/** @returns the totals of the command if they have all the traffic that was sent, and otherwise null */
async function completeTotals(): Promise<Record<string, number> | null> {
  const totals = await totalsOfCommand()
  const megabytes = Object.entries(totals).map(([key, bytes]) => [key, Math.floor(bytes / MB)])
  return isDeepStrictEqual(Object.fromEntries(megabytes), expected) ? totals : null
}

async function allAgree(t: Test): Promise<void> {
  await until('all traffic in the command', completeTotals)
  const seen: Record<string, unknown> = {}
  const wanted: Record<string, unknown> = {}
  await until('all observers', async () => {
    const totals = await completeTotals()
    for (const [name, observe] of observers) {
      wanted[name] = totals
      seen[name] = await observe().then(lastTotals, String)
    }
    return isDeepStrictEqual(seen, wanted)
  }).catch((error: Error) => t.fail(error.message))
  t.strictSame(seen, wanted, 'all observers agree with the command')
}

const sink = await serveSink()
const port = await freePort()
const target = `127.0.0.1:${sink.port}`

async function send(user: string, proxy: keyof typeof HOSTS, megabytes: number): Promise<void> {
  const client = new Client(['-i', join(room, user), '-p', String(port), '-W', target, `${account}@${HOSTS[proxy]}`])
  const before = sink.received()
  client.child.stdin?.end(Buffer.alloc(megabytes * MB))
  await client.ended
  if (sink.received() - before !== megabytes * MB) throw new Error(`ssh has failed: ${client.errors}`)
  const key = `${months.at(-1)} ${user}`
  expected[key] = (expected[key] ?? 0) + megabytes
}

async function proxiesReady(): Promise<void> {
  await until('both proxies', async () => (await site.run('user sync')).match(/synced/g)?.length === 2)
}

async function addUser(user: string): Promise<void> {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(room, user)])
  await site.run('user add', user, readFileSync(join(room, `${user}.pub`), 'utf8'))
  await proxiesReady()
}

const holder = async (): Promise<string> => (await site.json('role show accounts')).item.holding[0].name

async function holdOn(node: string): Promise<void> {
  if ((await holder()) !== node) await site.run('role move accounts', node)
}

/** Stop the agent together with its sshd. */
async function switchOff(node: string): Promise<void> {
  await site.node(node).run('agent stop --processes')
  site.node(node).pid = 0
}

/** A running agent would doubt a step of its clock. */
async function restartAt(offset: string, nodes: readonly string[]): Promise<void> {
  for (const node of nodes) await switchOff(node)
  for (const node of nodes) site.node(node).setClock(offset)
  await Promise.all(nodes.map(async node => await site.node(node).start()))
}

await site.voters(3)
await postgres.start(['127.0.0.1'])
const input = 'postgres://postgres@127.0.0.1/postgres'
await site.a.run('secret set ssh-billing-url --roles ssh-billing', { input })
await site.run('role enable', join(copyExample('accounting', room), 'ssh-billing'))
observers.set('the bills of the accounting example', billedTotals)

await t.test('a consumer can come first, and is told that the events are off', async t => {
  const { stderr } = expectOk(await site.try('role enable', writeConsumer('early')))
  t.match(stderr, 'hivemind role enable ssh-proxy, and then: hivemind role update accounts --set usageEvents=1h')
  observers.set('a consumer that came before the setting', consumedBy('early'))
  const forged = await site.try('log append --type', SSH_USAGE.type, '{"totals":[]}')
  t.match(forged.stderr, 'may be appended only by the accounts role', 'also before the type is declared')
})

await t.test('the events begin with the setting, and include earlier traffic', async t => {
  const settings = { port, address: HOSTS, targets: [target] }
  await site.run('role enable ssh-proxy --on b,c --config', JSON.stringify(settings))
  for (const user of ['ada', 'bob', 'idle']) await addUser(user)
  await send('ada', 'b', 2)
  await until('the report', async () => `${FIRST_MONTH} ada` in (await totalsOfCommand()))
  t.strictSame(await totalsInLog(), [])
  t.match((await site.try('role update accounts --set usageEvents=10ms')).stderr, 'expected at least 1s')
  await site.run('role update accounts --set usageEvents=1s')
  await send('bob', 'c', 1)
  await allAgree(t)
})

await t.test('a later consumer gets all totals after the command that its warning names', async t => {
  const { stderr } = expectOk(await site.try('role enable', writeConsumer('late')))
  const [, remedy = ''] = /afterwards: hivemind ([\w ]+)/.exec(stderr) ?? []
  await site.run(remedy)
  observers.set('a consumer that came after the setting', consumedBy('late'))
  await allAgree(t)
})

await t.test('a proxy is killed, and delivers its counts when it is back', async t => {
  await holdOn('a')
  await send('bob', 'c', 2)
  await site.c.kill()
  await send('ada', 'b', 1)
  await site.c.start()
  await allAgree(t)
})

await t.test('the holder is killed, and its successor announces everything again', async t => {
  await holdOn('a')
  const before = (await totalsInLog()).length
  await site.a.kill()
  await send('ada', 'c', 3)
  await allAgree(t)
  await until('the unchanged total', async () => (await totalsInLog()).slice(before).some(({ user }) => user === 'bob'))
})

await t.test('traffic goes on while the quorum is lost', async t => {
  await site.c.kill()
  await until('the loss of the quorum', async () => (await site.b.client.status()).leader === null)
  await send('bob', 'b', 2)
  for (const node of ['a', 'c']) await site.node(node).start()
  await allAgree(t)
})

await t.test('a reset and a removal take nothing away', async t => {
  await proxiesReady()
  await send('bob', 'c', 1)
  await site.run('user reset ada')
  await site.run('user remove bob --yes')
  await send('ada', 'b', 1)
  await allAgree(t)
})

await t.test('no total has decreased so far, and the idle user has none', async t => {
  const totals = await totalsInLog()
  t.strictSame([...new Set(totals.map(({ user }) => user))].sort(), ['ada', 'bob'])
  for (const name of ['ada', 'bob']) {
    const bytes = totals.filter(({ user }) => user === name).map(({ bytes }) => bytes)
    t.strictSame(
      bytes,
      bytes.toSorted((one, other) => one - other)
    )
  }
})

await t.test('the role in the manual sends one mail for a suspension', async t => {
  const [, code = ''] =
    /```ts\n(.*?)```/s.exec(readFileSync(new URL('../../docs/how-to/ssh-proxy.md', import.meta.url), 'utf8')) ?? []
  t.ok(code.trimEnd().split('\n').length <= 10)
  const [mail, outbox, source] = ['mail', 'outbox', 'notices.ts'].map(name => join(room, name)) as [
    string,
    string,
    string
  ]
  writeFileSync(mail, `#!/bin/sh\necho "$3: $(cat)" >> ${outbox}`, { mode: 0o755 })
  writeFileSync(source, code.replace("'mail'", `'${mail}'`))
  await site.run('role enable', source)
  const changes = async (count: number) =>
    await until(`${count} events`, async () => {
      const { items } = await site.json('log tail --type', SSH_SUSPENSION.type)
      return items.length >= count && items.map(({ payload }: { payload: object }) => payload)
    })
  await site.run('user quota ada 1MB/month')
  await changes(1)
  await site.run('role restart accounts')
  await site.run('user quota ada 1GB/month')
  t.match(await changes(2), { length: 2, 0: { suspended: true, cause: 'quota' }, 1: { user: 'ada', suspended: false } })
  await until('the mail', () => existsSync(outbox))
  t.match(readFileSync(outbox, 'utf8'), /^ada@example.com: quota of 1MB\/month used up[^\n]*\n$/)
  await proxiesReady()
})

await t.test('a month ends, and gets its last counts in the next one', async t => {
  await site.run('role update accounts --set usageEvents=1h')
  await send('ada', 'c', 2)
  await until('the last counts', completeTotals)
  await restartAt(offsetOf(1), NODES)
  months.push(SECOND_MONTH)
  await allAgree(t)
  await site.run('role update accounts --set usageEvents=1s')
  await proxiesReady()
  await send('ada', 'b', 4)
  await allAgree(t)
})

await t.test('unsaved counts of a removed user are lost with their proxy, and the total is corrected', async t => {
  await holdOn('a')
  await send('ada', 'c', 1)
  // Once a month is saved, the next counts of a proxy wait for an hour.
  await until('the saved month', async () => {
    const { item } = await site.json('resource show', `ssh-usage/month.${FIRST_MONTH}`)
    return item.definition.awaited.length === 0
  })
  await addUser('eve')
  await send('eve', 'b', 5)
  await allAgree(t)
  // Every running agent has a copy of the last report of b.
  for (const node of ['a', 'c']) await site.node(node).kill()
  await switchOff('b')
  await Promise.all(['a', 'c'].map(async node => await site.node(node).start()))
  await until('the role', async () => (await site.run('user usage')).includes('counts from b are missing'))
  await site.run('user remove eve --yes')
  // The next process has never seen eve as a user, and waits in vain for a report of b.
  await site.run('role restart accounts')
  delete expected[`${SECOND_MONTH} eve`]
  const { [`${SECOND_MONTH} ada`]: left = 0 } = await until('the report of c', async () => {
    const totals = await totalsOfCommand()
    return `${SECOND_MONTH} ada` in totals && totals
  })
  expected[`${SECOND_MONTH} ada`] = Math.floor(left / MB)
  await allAgree(t)
})

await t.test('each complete month has one invoice for each user, also after the loss of a proxy', async t => {
  const invoices = async (): Promise<string> =>
    await query('127.0.0.1', 5_432, "SELECT concat_ws(' ', month, name, lost_proxies) FROM invoices ORDER BY 1")
  const first = [`${FIRST_MONTH} ada []`, `${FIRST_MONTH} bob []`]
  t.strictSame((await invoices()).trim().split('\n'), first)
  await site.run('cp remove b --yes')
  await site.run('node remove b --force --reason gone --yes')
  await until('the record of the loss', () => site.run('resource show', `ssh-usage/month.${SECOND_MONTH}.losses`))
  await restartAt(offsetOf(32 * 24), ['a', 'c'])
  const all = await until('the next invoices', async () => {
    const found = await invoices()
    return found.includes(SECOND_MONTH) && found
  })
  t.strictSame(all.trim().split('\n'), [...first, `${SECOND_MONTH} ada ["b"]`])
})
