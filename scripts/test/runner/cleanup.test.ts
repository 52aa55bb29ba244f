/** Goal: a second Ctrl-C does not cut a cleanup short. Method: a program whose cleanup signals its own process. */
import { spawnSync } from 'node:child_process'
import t from 'tap'

const PROGRAM = `
import { Cleanup } from '${import.meta.resolve('../../../test/rig/cleanup.ts')}'
const signal = process.argv[1]
const cleanup = new Cleanup()
cleanup.add(() => console.log('the last step ran'))
cleanup.add(() => process.kill(process.pid, signal))
setInterval(() => {}, 1_000)
process.kill(process.pid, signal)
`

for (const [signal, status] of Object.entries({ SIGINT: 130, SIGTERM: 143 }))
  t.test(`all steps run although ${signal} arrives twice`, async t => {
    const words = ['--input-type=module', '--eval', PROGRAM, signal]
    t.has(spawnSync(process.execPath, words, { encoding: 'utf8' }), { stdout: 'the last step ran\n', status })
  })
