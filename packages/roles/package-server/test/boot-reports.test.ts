/** Only a machine that boots can report on that, under its own name, and what it sends stays a short line of text. */
import { createHash } from 'node:crypto'
import { BOOT_REPORTS } from '@hivemind/contracts'
import t from 'tap'
import { BootReports } from '../src/boot-reports.ts'
import { PackageServer } from '../src/server.ts'

const hashOf = (key: string): string => createHash('sha256').update(key).digest('hex')
const reports = new BootReports()
const server = new PackageServer({
  file: { path: '', sha256: '', bytes: 0 },
  port: 0,
  address: '127.0.0.1',
  downloads: 1,
  bytesPerSecond: 1,
  reports
})
await server.listen()
t.teardown(() => server.close())
t.beforeEach(() => {
  reports.expect({})
  reports.expect({ 'px-1': hashOf('one'), 'px-2': hashOf('two') })
  reports.takeChanged()
})

const post = async (machine: string, key: string, body: string): Promise<number> =>
  (
    await fetch(`http://127.0.0.1:${server.port}/boot/${machine}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${key}` },
      body
    })
  ).status

t.test('a report with a wrong key or name, or a long one, changes nothing', async t => {
  const table = [
    ['px-1', 'two'],
    ['px-1', hashOf('one')],
    ['px-1', ''],
    ['px-3', 'one'],
    ['constructor', 'one']
  ] as const
  for (const [machine, key] of table) t.equal(await post(machine, key, 'text'), 404, `${machine} ${key}`)
  t.equal(await post('px-1', 'one', 'x'.repeat(1_025)), 413)
  t.equal(reports.takeChanged(), null)
})

t.test('the last report of a machine is kept as a line of printable text, until it has joined', async t => {
  await post('px-1', 'one', 'earlier')
  t.equal(await post('px-1', 'one', `apt:\n\u001b[31m\u202efailed ${'x'.repeat(900)}`), 204)
  t.match(BOOT_REPORTS.schema.parse(reports.takeChanged()), { 'px-1': { text: /^apt: \[31m failed x{283}$/ } })
  reports.expect({ 'px-2': hashOf('two') })
  t.strictSame(reports.takeChanged(), {})
  t.equal(await post('px-1', 'one', 'later'), 404)
})
