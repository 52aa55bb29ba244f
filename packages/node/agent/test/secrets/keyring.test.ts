/** The keys on disk: private, durable, and dropped when they encrypt nothing any more. */
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { createKey, keyId } from '../../src/secrets/cipher.ts'
import { KEY_FILE, Keyring } from '../../src/secrets/keyring.ts'
import { DataDirectory } from '../../src/storage/data-directory.ts'

const open = (t: Test): DataDirectory => {
  const path = mkdtempSync(join(tmpdir(), 'hm-keyring-'))
  t.teardown(() => rmSync(path, { recursive: true }))
  return new DataDirectory(path)
}
const keys = [createKey(), createKey(), createKey()]
const [first = '', second = '', third = ''] = keys.map(keyId)

t.test('keys survive a restart, and only the owner can read them', async t => {
  const directory = open(t)
  new Keyring(directory).add(keys)
  t.equal(statSync(directory.file(KEY_FILE)).mode & 0o777, 0o600)
  t.same(new Keyring(directory).ids, [first, second, third])
  chmodSync(directory.file(KEY_FILE), 0o640)
  t.throws(() => new Keyring(directory), { code: 'HIVE_AGENT_KEY_OPEN' })
  writeFileSync(directory.file(KEY_FILE), '{"keys":["c2hvcnQ="]}')
  chmodSync(directory.file(KEY_FILE), 0o600)
  t.throws(() => new Keyring(directory), { code: 'HIVE_AGENT_SETTINGS', message: /is damaged/ })
})

t.test('an old key is dropped when no secret needs it, a newer one is kept', async t => {
  const keyring = new Keyring(open(t))
  keyring.add(keys)
  keyring.dropUnused(
    new Map([
      [first, 0],
      [second, 0]
    ]),
    second
  )
  t.same(keyring.ids, [first, second, third], 'the third may be about to replace the second')
  keyring.dropUnused(new Map([[second, 0]]), second)
  t.same(keyring.ids, [second, third])
  keyring.dropUnused(new Map([['f'.repeat(32), 0]]), 'f'.repeat(32))
  t.same(keyring.ids, [second, third], 'while the present key is missing, nothing is dropped')
})

t.test('a node that does not vote keeps no file', async t => {
  const directory = open(t)
  const keyring = new Keyring(directory)
  keyring.add(keys)
  keyring.clear()
  t.same(keyring.ids, [])
  t.notOk(existsSync(directory.file(KEY_FILE)))
})
