/** The log file stays within its limit, loses nothing when it is rotated, and survives a full disk. */
import { spawnSync } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { newDirectory } from '../fixtures/disk.ts'

const MODULE = new URL('../../src/os/output-writer.ts', import.meta.url).href

/** Run a program that has `output`, an OutputWriter for its standard output. */
function run(program: string, path: string, limit = ''): void {
  const file = openSync(path, 'a')
  const code = `import { OutputWriter } from '${MODULE}'; const output = new OutputWriter(1); ${program}`
  const words = ['--conditions=hivemind-src', '--input-type=module', '-e', code, path]
  const shell = ['-c', `${limit} exec "$@"`, 'sh', process.execPath, ...words]
  const { status, stderr } = spawnSync('/bin/sh', shell, { stdio: ['ignore', file, 'pipe'], encoding: 'utf8' })
  closeSync(file)
  if (status !== 0) throw new Error(stderr)
}

t.test('a file is rotated at its limit, and no line is lost', async t => {
  const directory = newDirectory(t)
  const path = join(directory, 'agent.log')
  run(
    `output.rotate(process.argv[1], { bytesMax: 1000, files: 3 })
    for (let line = 0; line < 300; line++) { output.write(line + '\\n')
      if (line % 10 === 0) await output.flush(1000) }`,
    path
  )
  t.same(readdirSync(directory), ['agent.log', 'agent.log.1'])
  const text = readFileSync(`${path}.1`, 'utf8') + readFileSync(path, 'utf8')
  t.equal(text, Array.from({ length: 300 }, (_, line) => `${line}\n`).join(''))
})

t.test('the oldest files are deleted', async t => {
  const directory = newDirectory(t)
  const path = join(directory, 'agent.log')
  run(
    `output.rotate(process.argv[1], { bytesMax: 1000, files: 2 })
    for (let line = 0; line < 900; line++) { output.write(line + '\\n'); await output.flush(1000) }`,
    path
  )
  t.same(readdirSync(directory), ['agent.log', 'agent.log.1', 'agent.log.2'])
  for (const name of readdirSync(directory)) t.ok(statSync(join(directory, name)).size < 1_100, name)
})

t.test('an output file other than the configured one is not rotated', async t => {
  const path = join(newDirectory(t), 'mine.log')
  writeFileSync(path, 'x'.repeat(2_000))
  run("output.rotate('/elsewhere/agent.log', { bytesMax: 1000, files: 2 }); output.write('end')", path)
  t.equal(statSync(path).size, 2_003)
})

t.test('lines that do not fit on the disk are counted, and reported when there is space again', async t => {
  const path = join(newDirectory(t), 'agent.log')
  run(
    `const { truncateSync } = await import('node:fs')
    output.onLoss(lines => output.write('lost ' + lines + '\\n'))
    for (const text of ['a', 'b', 'c']) { output.write(text.repeat(4_000) + '\\n'); await output.flush(1000) }
    truncateSync(process.argv[1])
    output.write('space\\n')
    await output.flush(1000)`,
    path,
    'ulimit -f 8;'
  ) // 4 KiB, 4001 bytes of which are taken by the first line.
  t.match(readFileSync(path, 'utf8'), /^\n?space\nlost 2\n$/)
})
