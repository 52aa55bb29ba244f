/** The agent process ends in time, also when the disk never answers. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { newDirectory } from '../fixtures/disk.ts'

const MODULE = new URL('../../src/os/process-exit.ts', import.meta.url).href

function run(program: string): { readonly status: number | null; readonly signal: string | null } {
  const code = `import { open } from 'node:fs'; import { endProcess } from '${MODULE}'; ${program}`
  const words = ['--conditions=hivemind-src', '--input-type=module', '-e', code]
  return spawnSync(process.execPath, words, { stdio: 'ignore', timeout: 20_000, killSignal: 'SIGTERM' })
}

t.test('the process exits with the given code', async t => {
  t.match(run('await endProcess(79)'), { status: 79, signal: null })
})

t.test('the process kills itself while disk I/O hangs, for which process.exit would wait', async t => {
  const pipe = join(newDirectory(t), 'pipe')
  execFileSync('mkfifo', [pipe]) // Opening it hangs until somebody writes.
  t.match(run(`open('${pipe}', 'r', () => {}); await endProcess(1)`), { status: null, signal: 'SIGKILL' })
})

t.test('slow I/O does not turn a clean stop into a failure', async t => {
  const pipe = join(newDirectory(t), 'pipe')
  execFileSync('mkfifo', [pipe])
  const writer = `setTimeout(() => process.getBuiltinModule('fs').openSync('${pipe}', 'w'), 600)`
  t.match(run(`open('${pipe}', 'r', () => {}); ${writer}; await endProcess(0)`), { status: 0, signal: null })
})
