/**
 * Goal: a test that has killed an agent can use its ports. Method: a process whose main thread has ended, while
 * another thread goes on, as is the case for a moment after SIGKILL.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'
import { hasClosedFiles, isAlive } from '../../test/rig/processes.ts'
import { until } from '../../test/rig/until.ts'

const PROGRAM = `import ctypes, sys, threading
threading.Thread(target=sys.stdin.read).start()
ctypes.CDLL(None).pthread_exit(None)`

const skip = spawnSync('python3', ['-c', 'import ctypes']).status !== 0 && 'needs python3'

t.test('a zombie has its files until its last thread has ended', { skip }, async t => {
  const child = spawn('python3', ['-c', PROGRAM])
  t.teardown(() => child.kill('SIGKILL'))
  await once(child, 'spawn')
  const pid = child.pid ?? 0
  await until('the end of the main thread', () => !isAlive(pid))
  t.notOk(hasClosedFiles(pid))
  child.kill('SIGKILL')
  await once(child, 'exit')
  t.ok(hasClosedFiles(pid))
})
