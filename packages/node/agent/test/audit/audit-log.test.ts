/** Records go to a file and to a real syslog socket; without them, the agent warns and goes on. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import t, { type Test } from 'tap'
import { AuditLog, type AuditRecord, Syslog } from '../../src/audit/audit-log.ts'
import { roleCallHandlers } from '../../src/roles/reach/handlers.ts'
import { callsOf, dispatcherOf } from '../fixtures/calls.ts'

const RECORD: AuditRecord = {
  event: 'call-refused',
  actor: 'nobody',
  from: '10.0.0.9',
  object: 'role-enable',
  code: 'HIVE_API_UNAUTHENTICATED'
}
/** Node cannot listen for datagrams on a unix socket. */
const LISTENER = `socket(S, PF_UNIX, SOCK_DGRAM, 0) && bind(S, sockaddr_un($ARGV[0])) or die $!; $| = 1;
  print "ready\\n"; while (defined recv(S, $line, 9000, 0)) { print "$line\\n" }`

t.test('a record is in the file and in syslog', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-audit-')) // The path of a socket must be short.
  const words = ['-MSocket', '-e', LISTENER, join(directory, 'log')]
  const listener = spawn('perl', words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(listener, 'exit')
  t.teardown(async () => {
    listener.kill()
    await ended
    rmSync(directory, { recursive: true })
  })
  const lines = createInterface({ input: listener.stdout })[Symbol.asyncIterator]()
  await lines.next()
  const warned: string[] = []
  const log = {
    warn: (_fields: object, message: string) => {
      warned.push(message)
    }
  }
  const audit = new AuditLog({ file: name => join(directory, name) }, log, new Syslog(log, join(directory, 'log')))
  audit.record(RECORD)
  t.match((await lines.next()).value, /hivemind: \{"at":"2.*"actor":"nobody".*"object":"role-enable"/)
  await audit.close()
  t.match(JSON.parse(readFileSync(join(directory, 'audit.log'), 'utf8')), RECORD)
  t.equal(statSync(join(directory, 'audit.log')).mode & 0o777, 0o600)
  t.same(warned, [])
})

type Written = AuditRecord & { readonly omittedBefore?: number }
const ACT: AuditRecord = { event: 'role-asked', actor: 'token:ci', from: 'a', object: 'hypervisor exec' }

/** An audit log whose clock moves only when the test says so. */
function frozen(t: Test) {
  const directory = t.testdir({})
  const clock = { ms: 0 }
  performance.now = () => clock.ms
  t.teardown(() => Reflect.deleteProperty(performance, 'now'))
  const audit = new AuditLog({ file: name => join(directory, name) }, { warn() {} }, { write() {}, close() {} })
  const written = async (): Promise<Written[]> => {
    await audit.close()
    return readFileSync(join(directory, 'audit.log'), 'utf8')
      .trim()
      .split('\n')
      .map(line => JSON.parse(line))
  }
  return { audit, clock, written }
}

for (const actor of ['nobody', 'token:noisy']) {
  t.test(`the refusals of ${actor} are counted beyond its budget, and hide no other record`, async t => {
    const { audit, written } = frozen(t)
    const refused = { ...RECORD, actor, code: 'HIVE_API_FORBIDDEN' }
    for (let count = 0; count < 3_000; count++) audit.record({ ...refused, from: `10.0.0.${count % 200}` })
    for (const record of [ACT, { ...refused, actor: ACT.actor }]) audit.record(record)
    t.strictSame(
      (await written()).slice(1_000).map(one => [one.actor, one.event, one.omittedBefore]),
      [
        ['token:ci', 'role-asked', undefined],
        ['token:ci', 'call-refused', undefined],
        [actor, 'call-refused', 1_999]
      ]
    )
  })
}

t.test('invented actors get no unlimited number of refusals', async t => {
  const { audit, written } = frozen(t)
  for (let count = 0; count < 11_000; count++) audit.record({ ...RECORD, actor: `token:${count}` })
  t.strictSame(
    (await written()).slice(10_000).map(one => one.omittedBefore),
    [999]
  )
})

t.test('every act is recorded, and an actor beyond its budget waits until it has earned them', async t => {
  const { audit, clock, written } = frozen(t)
  const root = { ...ACT, actor: 'account:root' }
  for (let count = 0; count < 5_050; count++) for (const record of [ACT, root]) audit.record(record)
  t.equal((await written()).length, 10_100)
  clock.ms = 1_000
  t.throws(() => audit.admit({ ...ACT, from: 'b' }), { code: 'HIVE_BUSY' })
  for (const other of [root, { ...ACT, actor: 'person:ann' }]) t.doesNotThrow(() => audit.admit(other))
  clock.ms = 1_020
  t.doesNotThrow(() => audit.admit(ACT))
})

t.test('an ask beyond the budget does not reach its role, unless it only reads', async t => {
  const { audit, written } = frozen(t)
  for (let count = 0; count < 600; count++) audit.record({ ...ACT, object: 'x'.repeat(4_500) })
  const asked: string[] = []
  const { 'role-ask': handler } = roleCallHandlers({
    self: 'a',
    audit,
    control: () => ({ voters: ['a'], members: new Map() }),
    roles: async () => ({ ask: async (_role: string, ask: string) => asked.push(ask) })
  } as never)
  const send = async (ask: string, readsOnly: boolean): Promise<unknown> => {
    const request = { role: 'hypervisor', ask, readsOnly, deadlineMs: 1_000, author: ACT.actor }
    return await handler?.(request, 'a' as never, new AbortController().signal).next()
  }
  await t.rejects(send('exec', false), { code: 'HIVE_BUSY', details: { changed: 'no' } })
  await send('logs', true)
  t.strictSame(asked, ['logs'])
  t.match((await written()).at(-1), { event: 'role-refused', object: 'hypervisor exec', code: 'HIVE_BUSY' })
})

t.test(
  'a role that callers have kept busy still gets its secrets, and a token beyond its budget sets none',
  async t => {
    const { audit, written } = frozen(t)
    for (const actor of ['role:deployer', ACT.actor])
      for (let count = 0; count < 5_000; count++) audit.record({ ...ACT, actor })
    const a = 'a' as never
    const signal = new AbortController().signal
    const answer = () => ({ value: '', index: 1 }) as never
    const kernel = { self: a, control: { voters: [a], members: new Map() } }
    const { ask } = callsOf(a, () => dispatcherOf(kernel, { 'secret-read': answer, 'secret-set': answer }, audit))
    await ask(a, 'secret-read', { role: 'deployer', name: 'key', index: 0 }, signal)
    const change = { actor: ACT.actor, name: 'key', value: null, roles: null, reason: '' }
    await t.rejects(ask(a, 'secret-set', change, signal), { code: 'HIVE_BUSY' })
    t.strictSame(
      (await written()).slice(10_000).map(({ event }) => event),
      ['secret-used', 'secret-refused']
    )
  }
)

t.test('without a disk and a syslog the agent warns once about each, and goes on', async t => {
  const directory = t.testdir({ 'audit.log': {} })
  const running = setInterval(() => {}, 1_000) // As an agent does: the audit log keeps no process alive.
  t.teardown(() => clearInterval(running))
  const warned: string[] = []
  const both = Promise.withResolvers<void>()
  const log = {
    warn: (_fields: object, message: string) => {
      if (warned.push(message) === 2) both.resolve()
    }
  }
  const audit = new AuditLog({ file: name => join(directory, name) }, log, new Syslog(log, join(directory, 'none')))
  audit.record(RECORD)
  await both.promise
  audit.record(RECORD)
  await audit.close()
  t.match(warned.sort(), [/audit records do not reach syslog/, /records are missing in .*audit\.log/])
})
