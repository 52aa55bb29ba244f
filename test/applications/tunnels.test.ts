/**
 * Goal: `exec` and `forward` reach a replica on another node from a laptop, and end with their client or its token.
 * Method: three real agents, PostgreSQL and its own clients. `SWEEP=all` also cuts a laptop off, which takes a minute.
 *
 * Roles: deployer, hypervisor.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { EXIT } from '@hivemind/base'
import { commandLineOf, processIds, run as runProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import { Laptop } from '../rig/clients/laptop.ts'
import { databaseService, IS_SWEEP, importImage } from '../rig/fixtures/database/engines.ts'
import { enterOwnNetwork, expectOk, run, startCommand, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('psql', 'pg_restore')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const laptop = new Laptop(site)
const { directory } = site

const exec = (...command: readonly string[]): string[] => ['app', 'exec', 'shop', 'db', '--', ...command]

async function forward(t: Test, service: string, port: number) {
  const command = startCommand(['app', 'forward', 'shop', service, `0:${port}`, '--timeout', '60s'], 'pipe', laptop.env)
  t.teardown(() => command.child.kill())
  const line = await until('its first line', async () => command.written().includes('\n') && command.written())
  const [, local] = /^127\.0\.0\.1:(\d+) forwards to /.exec(line) ?? []
  if (local === undefined) throw new Error(line)
  return { ...command, local: Number(local) }
}

/** Start a command that prints nothing more, and would never end. */
async function startIdle(prefix?: readonly string[]) {
  const mark = randomBytes(8).toString('hex')
  const child = laptop.start(exec('sh', '-c', `echo began; exec sh -c 'sleep 1000; true' ${mark}`), prefix)
  const ended = once(child, 'exit')
  const isRunning = (): boolean => processIds().some(pid => commandLineOf(pid).includes(mark))
  const errors = text(child.stderr)
  // The client has the mark in its own command line, so only output shows that the command runs in the replica.
  const began = await Promise.race([once(child.stdout, 'data'), errors])
  if (typeof began === 'string') throw new Error(`the command has not started: ${began}`)
  const awaitEnd = async () => await until('the end of the command', async () => !isRunning())
  return { child, ended, errors, awaitEnd }
}

t.before(async () => {
  await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a')
  await site.run('role enable hypervisor --on b')
  await importImage(site, 'postgres')
  const small = { image: 'postgres', mem_limit: '256M', storage_opt: { size: '64M' } }
  const services = {
    db: { ...small, ...databaseService('postgres') },
    count: { ...small, command: ['busybox', 'nc', '-ll', '-p', '7000', '-e', 'sh', '-c', 'echo hello; wc -c'] }
  }
  const file = join(directory, 'compose.yaml')
  const volumes = { data: { 'x-hivemind': { size: '256M' } } }
  writeFileSync(file, JSON.stringify({ name: 'shop', services, volumes }))
  expectOk(await applyFile(site, file, ['--yes']))
  await laptop.signIn([
    'ann',
    '--permission',
    'deployer',
    '--accept',
    'unprotects:nodes',
    '--apps',
    'shop',
    '--grant',
    'exec'
  ])
})

t.test('exec copies more than a window in both directions at once, with stderr and the exit code', async t => {
  t.same([containersOf(site, 'a').length, containersOf(site, 'b').length], [0, 2])
  const input = randomBytes(20_000_000)
  const child = laptop.start(exec('sh', '-c', 'cat; echo done >&2; exit 7'))
  child.stdin.end(input)
  const [output, errors, [code]] = await Promise.all([buffer(child.stdout), text(child.stderr), once(child, 'exit')])
  t.same([output.equals(input), errors, code], [true, 'done\n', 7])
})

t.test('a command may end before it has read its input', async t => {
  t.same(await laptop.run(exec('head', '-c', '2'), 'x'.repeat(10_000_000)), { code: 0, stdout: 'xx', stderr: '' })
})

t.test('on a terminal, a command gets one unless -T is given', async t => {
  for (const [options, code] of [
    [[], 0],
    [['-T'], 1]
  ] as const) {
    const words = ['app', 'exec', ...options, 'shop', 'db', '--timeout', '60s', '--', 'busybox', 'test', '-t', '0']
    const { child, ended, written } = startCommand(words, 'terminal', laptop.env)
    await ended
    t.same([child.exitCode, written().includes('error')], [code, false])
  }
})

t.test('psql and a parallel pg_restore work through forward, which is audited', async t => {
  const { local, child, ended } = await forward(t, 'db', 5432)
  const env = { ...process.env, PGHOST: '127.0.0.1', PGPORT: String(local), PGUSER: 'postgres', PGPASSWORD: 'example' }
  const psql = async (database: string, statement: string): Promise<string> =>
    (await runProgram('psql', ['-XAtd', database, '-c', statement], { env })).stdout
  const dump = join(directory, 'shop.dump')
  await psql('postgres', 'CREATE TABLE orders AS SELECT id, md5(id::text) FROM generate_series(1, 150000) id')
  await runProgram('pg_dump', ['-Fc', '-f', dump, 'postgres'], { env })
  await psql('postgres', 'CREATE DATABASE copy')
  await runProgram('pg_restore', ['--jobs', '3', '--exit-on-error', '-d', 'copy', dump], { env })
  t.equal(await psql('copy', 'SELECT count(*) FROM orders WHERE md5 = md5(id::text)'), '150000\n')
  t.match(readFileSync(join(site.b.dataDir, 'audit.log'), 'utf8'), /token:ann.*forward.* 5432/)
  child.kill('SIGINT')
  await ended
  t.equal(child.exitCode, 0)
})

t.test('forward keeps the greeting of a server, and its answer after a half-close', async t => {
  const socket = connect((await forward(t, 'count', 7000)).local, '127.0.0.1')
  t.equal(await text(socket.end(Buffer.alloc(5_000_000))), 'hello\n5000000\n')
})

t.test('forward reaches neither a port of the node nor one of another service', async t => {
  for (const port of [7400, 7000])
    t.match(await laptop.run(['app', 'forward', 'shop', 'db', `0:${port}`]), { code: 1, stderr: /nothing listens/ })
  t.match(await laptop.run(['app', 'forward', 'shop', 'db', 'count:7000']), { code: 2, stderr: /expected PORT/ })
})

t.test('a caller gets 20 connections to a node, and is told about the next one', async t => {
  const { local, written } = await forward(t, 'count', 7000)
  const open = () => connect(local, '127.0.0.1').on('error', () => {})
  const sockets = Array.from({ length: 20 }, open)
  await Promise.all(sockets.map(async socket => await once(socket, 'data')))
  t.equal(await text(open()), '')
  await until('the reason', async () => written().includes('has 20 connections'))
  await Promise.all(sockets.map(async socket => await once(socket.end(), 'close')))
})

t.test('through a node that does not vote, a command needs a token, and ends with it', async t => {
  const words = ['--data-dir', site.c.dataDir, '--timeout', '60s', ...exec('cat')]
  t.equal((await run(words)).code, EXIT.policy)
  const token = await site.run('access-token create bob --permission admin')
  const { child, written, ended } = startCommand(words, 'pipe', { HIVEMIND_TOKEN: token.trim() })
  child.stdin?.write('echo\n')
  t.equal(await until('its output', async () => written() || false), 'echo\n')
  await site.run('access-token revoke bob')
  await ended
  t.equal(child.exitCode, EXIT.unreachable)
})

t.test('a command ends with its client', async () => {
  const { child, awaitEnd } = await startIdle()
  child.kill('SIGKILL')
  await awaitEnd()
})

if (IS_SWEEP) {
  t.test('a command ends within a minute after its laptop is cut off, while a slow reader goes on', async t => {
    const slow = laptop.start(exec('head', '-c', '50000000', '/dev/zero'))
    const { ended, awaitEnd } = await startIdle(site.network.prefix('c'))
    site.network.cut([
      ['a', 'c'],
      ['c', 'a']
    ])
    const [cutMs, unread] = [performance.now(), sleep(65_000)] // Longer than any timeout on the way.
    await Promise.all([awaitEnd(), ended])
    t.ok(performance.now() - cutMs < 60_000, `after ${Math.round(performance.now() - cutMs)} ms`)
    site.network.cut([])
    await unread
    t.equal((await buffer(slow.stdout)).length, 50_000_000)
  })
}

t.test('a command and a forwarded connection end when their token is revoked', async t => {
  const idle = await startIdle()
  const port = await forward(t, 'count', 7000)
  const socket = connect(port.local, '127.0.0.1')
  await once(socket, 'data')
  const closed = once(socket, 'close')
  await site.run('access-token revoke ann')
  await Promise.all([closed, idle.awaitEnd()])
  t.match([await idle.errors, await idle.ended], [/the connection to b has ended/, [3, null]])
  connect(port.local, '127.0.0.1').on('error', () => {})
  await port.ended
  t.match(port.written(), /revoked or expired/)
})
