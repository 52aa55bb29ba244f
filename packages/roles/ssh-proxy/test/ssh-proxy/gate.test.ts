/** Which reports of a login the listener believes, and how long its log of forwards is kept. */
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasOthersInGroup } from '@hivemind/system'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { probeGuard } from '../../src/ssh-proxy/gate/guard.ts'
import { expireForwards, logForward } from '../../src/ssh-proxy/gate/logs.ts'
import { FILES } from '../../src/ssh-proxy/sessions.ts'
import { revokeInPlace } from '../../src/ssh-proxy/sshd/revocation.ts'
import { applyKeys, makeGate, visit, writeKeys } from './gate.ts'

const directory = mkdtempSync(join(tmpdir(), 'hivemind-gate-'))
process.chdir(directory)
process.on('exit', () => rmSync(directory, { recursive: true }))

t.test('a second login of a connection ends it, and opens no address', async t => {
  const gate = makeGate()
  const { pid, claim } = await visit(t, gate)
  t.match(await claim('ada'), /accepted .*ada/)
  t.match(await claim('bob'), /refused .*forged/)
  t.notOk(gate.connections.some(({ user }) => user === 'bob'))
  t.equal(await gate.connect(pid, { host: '127.0.0.1', port: '1' }), false)
})

t.test('a login is refused if sshd may have read other targets', async t => {
  const gate = makeGate()
  const first = await visit(t, gate)
  applyKeys(gate, '*:1')
  applyKeys(gate, 'db:1')
  t.match(await first.claim('ada'), /refused .*changed during the login/)
  const second = await visit(t, gate)
  writeKeys('*:1')
  t.match(await second.claim('ada'), /refused .*changed during the login/, 'also before the listener is told')
})

t.test('the question of another proxy is logged, and is a failed login unless it comes at once', async t => {
  const question = 'kex_exchange_identification: client sent invalid protocol identifier "is-current"'
  let now = Date.now()
  t.capture(Date, 'now', () => now)
  const asked = /refused .*only checked whether this proxy is up to date\n$/
  const failed = /failed .*closed without a login\n$/
  for (const [waitMs, line, logged] of [
    [0, question, asked],
    [0, `${question} [preauth]`, asked], // Since OpenSSH 10.3.
    [0, `${question} [preauth]"`, failed],
    [2_001, question, failed]
  ] as const) {
    rmSync(FILES.log, { force: true })
    const { client } = await visit(t, makeGate())
    now += waitMs
    client.end(`Connection from 127.0.0.1\r\n${line}\r\n`)
    t.match(await until(() => existsSync(FILES.log) && readFileSync(FILES.log, 'utf8')), logged)
  }
})

t.test('no sshd starts while the state of the listener cannot be saved', async t => {
  const gate = makeGate(() => false)
  await visit(t, gate)
  t.strictSame(gate.connections, [])
  t.match(readFileSync(FILES.log, 'utf8'), /refused 127\.0\.0\.1: .*no room to record the session\n$/)
})

t.test('a login is refused if the disk has filled since the client connected', async t => {
  let hasRoom = true
  const { claim } = await visit(
    t,
    makeGate(() => hasRoom)
  )
  hasRoom = false
  t.match(await claim('ada'), /refused .*no room to record the session/)
})

t.test('a key that is revoked without a new file loses its session and its next login, and others stay', async t => {
  const gate = makeGate()
  for (const name of ['ada', 'bob'] as const) t.match(await (await visit(t, gate)).claim(name), /accepted/)
  const keys = (): string => readFileSync(FILES.authorizedKeys, 'utf8')
  const { ino, size } = statSync(FILES.authorizedKeys)
  await revokeInPlace(keys().replace(/.* ada \n/, ''), {
    status: async () => ({ pid: process.pid }),
    signal: async () => gate.apply(keys(), { port: 0, connectionsMax: 10, canGuard: false })
  } as never)
  t.has(statSync(FILES.authorizedKeys), { ino, size })
  t.match(await (await visit(t, gate)).claim('ada'), /refused .*no access/)
  await until(() => gate.connections.map(({ user }) => user).join() === 'bob')
})

t.test('the listener is stopped if the keys cannot be erased', async t => {
  rmSync(FILES.authorizedKeys, { force: true })
  mkdirSync(FILES.authorizedKeys)
  t.teardown(() => rmSync(FILES.authorizedKeys, { recursive: true }))
  const stop = t.captureFn(async () => {})
  await revokeInPlace('', { status: async () => ({ pid: null }), stop } as never)
  t.equal(stop.calls.length, 1)
})

/** An sshd without PAM, which connects to the port that its client names, and leaves a file if it can. */
const FORWARDING_SSHD = `#!/usr/bin/perl
use IO::Socket::INET;
print STDERR scalar <STDIN>;
IO::Socket::INET->new('127.0.0.1:' . int <STDIN>) and open FILE, '>', 'forwarded-' . getpgrp;
`

const skip = (await probeGuard()) || false
for (const limit of ['sessionsPerUser', 'sessionsPerSource']) {
  t.test(`without PAM, a login above ${limit} forwards nothing`, { skip }, async t => {
    const target = createServer(socket => socket.destroy())
      .listen(0, '127.0.0.1')
      .unref()
    await once(target, 'listening')
    const gate = makeGate()
    writeFileSync(FILES.sshd, FORWARDING_SSHD)
    applyKeys(gate, 'db:1', { [limit]: 1, canGuard: true })
    const first = await visit(t, gate)
    const second = await visit(t, gate)
    t.match(await first.claim('ada'), /accepted .*ada/)
    t.match(await second.claim('ada'), /refused .*may have at most 1 session on/)
    second.client.write(`${(target.address() as AddressInfo).port}\n`)
    await until(() => !gate.connections.some(({ pid }) => pid === second.pid))
    t.notOk(existsSync(`forwarded-${second.pid}`))
  })
}

t.test('a forward stays in the log for at least the days of the setting, and at most one more', async t => {
  for (const day of [1, 2, 3])
    logForward({ user: 'ada', from: '::1' }, { host: '::1', port: '1' }, Date.UTC(2030, 0, day))
  expireForwards(undefined, Date.UTC(2031, 0))
  expireForwards(1, Date.UTC(2030, 0, 3, 23))
  t.same(readdirSync('forwards'), ['2030-01-02.log', '2030-01-03.log'])
})

t.test('a session ends if its shell is killed, because nobody could end it later', async t => {
  const gate = makeGate()
  writeFileSync(FILES.sshd, '#!/usr/bin/perl\n$0 = "sshd: nobody"; print STDERR while <STDIN>;\n')
  const { pid, claim } = await visit(t, gate)
  t.match(await claim('ada'), /accepted/)
  process.kill(pid, 'SIGKILL')
  await until(() => gate.connections.length === 0)
  t.notOk(hasOthersInGroup(pid))
})
