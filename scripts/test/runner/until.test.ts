/** A wait that gives up must say what it saw, because the cluster is gone by the time someone reads the failure. */
import { join } from 'node:path'
import t from 'tap'
import { run } from '../../../test/rig/commands.ts'
import { until } from '../../../test/rig/until.ts'

t.test('each wait that gives up shows the output of its own last command', async t => {
  const program = join(t.testdir({ 'echo.mjs': 'console.log(process.argv[2].toUpperCase())' }), 'echo.mjs')
  const failureOf = (word: string): Promise<unknown> =>
    until('silence', async () => (await run([word], program)).stdout === '', 100).catch(String)
  const start = 'Error: timed out after 100 ms: silence: the condition never held\nits last command:'
  t.strictSame(await Promise.all(['one', 'two'].map(failureOf)), [
    `${start} one\nexit 0\nONE\n`,
    `${start} two\nexit 0\nTWO\n`
  ])
})
