/** Records go to a file and to a real syslog socket; without them, the agent warns and goes on. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import t from 'tap'
import { AuditLog, type AuditRecord, Syslog } from '../../src/audit/audit-log.ts'

const RECORD: AuditRecord = {
  event: 'call-refused', actor: 'nobody', from: '10.0.0.9', object: 'role-enable', code: 'HIVE_API_UNAUTHENTICATED'
}
/** Node cannot listen for datagrams on a unix socket. */
const LISTENER = `socket(S, PF_UNIX, SOCK_DGRAM, 0) && bind(S, sockaddr_un($ARGV[0])) or die $!; $| = 1;
  print "ready\\n"; while (defined recv(S, $line, 9000, 0)) { print "$line\\n" }`

t.test('a record is in the file and in syslog', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-audit-')) // The path of a socket must be short.
  const words = ['-MSocket', '-e', LISTENER, join(directory, 'log')]
  const listener = spawn('perl', words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(listener, 'exit')
  t.teardown(async () => { listener.kill(); await ended; rmSync(directory, { recursive: true }) })
  const lines = createInterface({ input: listener.stdout })[Symbol.asyncIterator]()
  await lines.next()
  const warned: string[] = []
  const log = { warn: (_fields: object, message: string) => { warned.push(message) } }
  const audit = new AuditLog({ file: name => join(directory, name) }, log, new Syslog(log, join(directory, 'log')))
  audit.record(RECORD)
  t.match((await lines.next()).value, /hivemind: \{"at":"2.*"actor":"nobody".*"object":"role-enable"/)
  await audit.close()
  t.match(JSON.parse(readFileSync(join(directory, 'audit.log'), 'utf8')), RECORD)
  t.equal(statSync(join(directory, 'audit.log')).mode & 0o777, 0o600)
  t.same(warned, [])
})

t.test('refused callers without a token do not use up the rate limit of others', async t => {
  const directory = t.testdir({})
  const audit = new AuditLog({ file: name => join(directory, name) }, { warn: () => undefined }, {
    write: () => undefined, close: () => undefined
  })
  for (let count = 0; count < 2_000; count++) audit.record(RECORD)
  audit.record({ event: 'secret-used', actor: 'role:dns', from: 'a', object: 'read key' })
  await audit.close()
  const lines = readFileSync(join(directory, 'audit.log'), 'utf8').trim().split('\n')
  t.match(JSON.parse(lines.at(-1) ?? ''), { event: 'secret-used', omittedBefore: Number })
})

t.test('without a disk and a syslog the agent warns once about each, and goes on', async t => {
  const directory = t.testdir({ 'audit.log': {} })
  const running = setInterval(() => {}, 1_000) // As an agent does: the audit log keeps no process alive.
  t.teardown(() => clearInterval(running))
  const warned: string[] = []
  const both = Promise.withResolvers<void>()
  const log = { warn: (_fields: object, message: string) => { if (warned.push(message) === 2) both.resolve() } }
  const audit = new AuditLog({ file: name => join(directory, name) }, log, new Syslog(log, join(directory, 'none')))
  audit.record(RECORD)
  await both.promise
  audit.record(RECORD)
  await audit.close()
  t.match(warned.sort(), [/audit records do not reach syslog/, /records are missing in .*audit\.log/])
})
