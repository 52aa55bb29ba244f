/** Commands that change an interface never do so after their time, even if the node was frozen meanwhile. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir, uptime } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { runUntil } from '../src/interfaces.ts'

const directory = mkdtempSync(join(tmpdir(), 'hm-'))
t.teardown(() => rmSync(directory, { recursive: true }))
const inMs = (ms: number): number => uptime() * 1_000 + ms
const read = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '')

t.test('a command runs in time, or not at all', { skip: process.platform !== 'linux' }, async t => {
  const file = join(directory, 'ran')
  t.equal(await runUntil(inMs(400), ['touch', file]), false)
  t.notOk(existsSync(file))
  t.equal(await runUntil(inMs(60_000), ['touch', file]), true)
  t.ok(existsSync(file))
  await t.rejects(runUntil(inMs(60_000), ['ls', join(directory, 'none')]), /^ls .*none: .*No such file/)
})

t.test('a command that was frozen does nothing when it continues', { skip: process.platform !== 'linux' }, async t => {
  const pidFile = join(directory, 'pid')
  const file = join(directory, 'late')
  const ended = runUntil(inMs(60_000), ['sh', '-c', `echo $$ > ${pidFile}; kill -STOP $$; touch ${file}`])
  while (!read(pidFile).endsWith('\n')) await pause(5)
  const pid = Number(read(pidFile))
  /** Signals that wait until it continues: SIGALRM is the 14th. */
  const pending = (): bigint => BigInt(`0x${/^ShdPnd:\s*(\w+)$/m.exec(read(`/proc/${pid}/status`))?.[1] ?? '0'}`)
  while (((pending() >> 13n) & 1n) === 0n) await pause(5)
  process.kill(pid, 'SIGCONT')
  t.equal(await ended, false)
  t.notOk(existsSync(file))
})
