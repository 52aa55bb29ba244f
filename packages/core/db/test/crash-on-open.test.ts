/**
 * Goal: a corrupt store that crashes the process that reads it crashes only one, not every later one.
 *
 * Method: the first key of a table is made too short, which aborts leveldb by an assertion. Each start is a process.
 */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'tap'
import { openDb } from '../src/index.ts'

const START = fileURLToPath(new URL('./fixtures/one-start.ts', import.meta.url))
/** Position of the key length in the first entry of a table. */
const KEY_BYTES_AT = 1

interface Output {
  readonly notes: readonly string[]
  readonly fact: unknown
}

function start(directory: string): { readonly signal: string | null; readonly output: Output | null } {
  const { signal, stdout } = spawnSync(process.execPath, ['--conditions=hivemind-src', START, directory], {
    encoding: 'utf8'
  })
  return { signal, output: stdout === '' ? null : (JSON.parse(stdout) as Output) }
}

test('a store that crashed a process is moved aside at the next start', async t => {
  const directory = join(t.testdir(), 'db')
  for (const name of ['kept', 'other']) {
    // When level opens it again, its log becomes a table.
    const db = await openDb({ directory })
    await db.putFact(name, randomBytes(2_000).toString('base64'))
    await db.close()
  }
  t.notOk(existsSync(`${directory}.opening`), 'closing it removes the marker')
  const [table = ''] = readdirSync(directory).filter(name => name.endsWith('.ldb'))
  const bytes = readFileSync(join(directory, table))
  bytes[KEY_BYTES_AT] = 3
  writeFileSync(join(directory, table), bytes)

  t.equal(start(directory).signal, 'SIGABRT')
  const { signal, output } = start(directory)
  t.equal(signal, null)
  t.match(output?.notes, [/reading it crashes the process with SIGABRT.*db\.damaged-1/])
  t.same(start(directory).output?.notes, [], 'the next start finds no damage')
})

test('an intact store is used after a process was killed during its start', async t => {
  const directory = join(t.testdir(), 'db')
  const db = await openDb({ directory })
  await db.putFact('kept', 1)
  await db.close()
  for (let nth = 0; nth < 2; nth++) t.same(start(directory).output, { notes: [], fact: 1 })
  t.ok(existsSync(`${directory}.opening`))
})
