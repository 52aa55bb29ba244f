/** Children of the agent never get more CPU time than the agent when it is short. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { getPriority, setPriority } from 'node:os'
import t from 'tap'
import { niceOf, setChildPriority } from '../../src/processes/spawn.ts'

t.test('roles run below the agent, and processes like any service', async t => {
  const rows = [-20, -5, 0, 5, 19].map(own => [own, niceOf('normal', own), niceOf('background', own)])
  t.same(rows, [
    [-20, 0, 5],
    [-5, 0, 5],
    [0, 0, 5],
    [5, 5, 10],
    [19, 19, 19]
  ])
})

const skip = process.getuid?.() !== 0 && 'needs root'

t.test('a process does not inherit the high priority of its agent', { skip }, async t => {
  const before = getPriority()
  setPriority(-5)
  t.teardown(() => setPriority(before))
  const child = spawn('sleep', ['60'])
  setChildPriority(child.pid, 'normal')
  t.equal(getPriority(child.pid), 0)
  child.kill()
  await once(child, 'exit')
  setChildPriority(child.pid, 'normal') // It has ended, and nothing happens.
})
