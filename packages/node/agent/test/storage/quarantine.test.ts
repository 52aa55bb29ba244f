/** The quarantine mark survives a restart, also when it cannot be read, and leaves with the archived state. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { DataDirectory } from '../../src/storage/data-directory.ts'
import { archiveState, clearQuarantine, readQuarantine, writeQuarantine } from '../../src/storage/rejoin.ts'

const REASON = { code: 'HIVE_LOG_DIVERGED', message: 'the logs differ' } as const
const ERROR = { ...REASON, hint: '', exit: 79, status: 409, changed: 'no', retry: 'no' } as const

function emptyDirectory(t: Test): DataDirectory {
  const path = mkdtempSync(join(tmpdir(), 'hm-'))
  t.teardown(() => rmSync(path, { recursive: true }))
  return new DataDirectory(path)
}

t.test('the quarantine mark keeps its reason until it is cleared', async t => {
  const directory = emptyDirectory(t)
  t.equal(readQuarantine(directory), null)
  writeQuarantine(directory, ERROR)
  t.same(readQuarantine(directory), REASON)
  clearQuarantine(directory)
  t.equal(readQuarantine(directory), null)
})

t.test('an unreadable mark still puts the node in quarantine', async t => {
  const directory = emptyDirectory(t)
  for (const text of ['', '{', 'null', '{"code":1}']) {
    directory.writeFile('quarantine.json', text)
    t.match(readQuarantine(directory)?.message, /cannot be read/, text)
  }
})

t.test('archiving the state moves the quarantine mark too', async t => {
  const directory = emptyDirectory(t)
  writeQuarantine(directory, ERROR)
  archiveState(directory, ['10.0.0.1:7400'])
  t.equal(readQuarantine(directory), null)
})
