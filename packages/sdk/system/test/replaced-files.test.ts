/** Replaced programs, on a copy of a real one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { replacedFilesOf } from '../src/replaced-files.ts'

const skip = !existsSync('/proc/self/maps') && 'needs Linux'

t.test('a program is listed from its replacement until its process ends', { skip }, async t => {
  const path = join(t.testdir({ 'two words': {} }), 'two words', 'cat')
  copyFileSync('/bin/cat', path)
  const child = spawn(path)
  child.stdin.write('started')
  await once(child.stdout, 'data')
  const { pid = 0 } = child
  t.strictSame(replacedFilesOf(pid), [])
  copyFileSync('/bin/cat', `${path}.new`)
  renameSync(`${path}.new`, path)
  t.strictSame(replacedFilesOf(pid), [path])
  child.stdin.end()
  await once(child, 'exit')
  t.strictSame(replacedFilesOf(pid), [])
})
