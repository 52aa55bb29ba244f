/** What happens to a command when the reader of its output, such as `head` or a terminal, is gone. */
import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

/** A command that prints until it is stopped, and then cleans up. */
const SOURCE = (io: string, cleansUp: boolean, cleaned: string): string => `
  import { writeFileSync } from 'node:fs'
  import { setTimeout as pause } from 'node:timers/promises'
  import { processIo } from '${io}'
  const io = processIo()
  ${cleansUp ? 'io.cleansUp = true' : ''}
  while (!io.stop.aborted) { io.stdout.write('status\\n'); await pause(5) }
  writeFileSync('${cleaned}', '')
  process.exit(0)`

for (const [name, cleansUp] of [
  ['stops what it started', true],
  ['ends at once', false]
] as const) {
  t.test(`a command that ${cleansUp ? 'must clean up' : 'only prints'} ${name}`, t => {
    const directory = t.testdir()
    const script = join(directory, 'command.ts')
    const cleaned = join(directory, 'cleaned')
    writeFileSync(script, SOURCE(join(import.meta.dirname, '../../src/terminal/process-io.ts'), cleansUp, cleaned))
    const line = `"${process.execPath}" --conditions=hivemind-src "${script}" | head -1`
    t.equal(execFileSync('/bin/sh', ['-c', line], { encoding: 'utf8' }), 'status\n')
    t.equal(existsSync(cleaned), cleansUp)
    t.end()
  })
}

t.test('the hangup that follows a failed write to a closed terminal does not cut the clean-up short', t => {
  const source = `
    import { setTimeout as pause } from 'node:timers/promises'
    import { processIo } from '${join(import.meta.dirname, '../../src/terminal/process-io.ts')}'
    const io = processIo()
    io.cleansUp = true
    io.stdout.emit('error', Object.assign(new Error('write EIO'), { code: 'EIO' }))
    await pause(1_100)
    const hangup = new Promise(resolve => process.once('SIGHUP', resolve))
    process.kill(process.pid, 'SIGHUP')
    setInterval(() => {}, 1_000)
    await hangup
    process.exit(0)`
  t.doesNotThrow(() =>
    execFileSync(process.execPath, ['--conditions=hivemind-src', '--input-type=module', '-e', source])
  )
  t.end()
})
