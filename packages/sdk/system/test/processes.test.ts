/** Identity of processes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { commandLineOf, environmentOf, identityOf, isAlive, processIds, sendSignal, statOf } from '../src/index.ts'

t.test('a process is known until it ends, whatever its name', { skip: process.platform !== 'linux' }, async t => {
  const program = join(t.testdir(), 'a) Z (b')
  symlinkSync('/bin/sh', program)
  const args = ['-c', 'echo; read line', '']
  const child = spawn(program, args, { detached: true, env: { A: 'b c' } })
  await once(child.stdout, 'data')
  const pid = child.pid ?? 0
  const identity = identityOf(pid) ?? { pid, start: '', boot: '' }
  t.match(statOf(pid), { parent: process.pid, group: pid, start: /^\d+$/ })
  t.same([commandLineOf(pid), environmentOf(pid)], [[program, ...args], ['A=b c']])
  t.ok(processIds().includes(pid))
  t.same([identity, { ...identity, start: '1' }, { ...identity, boot: 'another' }].map(isAlive), [true, false, false])
  t.equal(sendSignal(-pid, 'SIGKILL'), '')
  await once(child, 'exit')
  t.same([isAlive(identity), statOf(pid), commandLineOf(pid)], [false, null, []])
})

t.test('a missing pid does not signal our own group', async t => {
  t.match(sendSignal(0, 'SIGCONT'), /is not a process/)
})
