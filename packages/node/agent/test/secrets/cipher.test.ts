/** Secrets are encrypted for one name and version, and recovery keys find typing errors. */
import { randomBytes } from 'node:crypto'
import { encodeRecoveryKey } from '@hivemind/api/internal'
import t from 'tap'
import { createKey, keyId, seal, unseal } from '../../src/secrets/cipher.ts'
import { decodeRecoveryKey } from '../../src/secrets/keyring.ts'

const key = createKey()
const owner = { name: 'token', version: 2 }

t.test('a value is readable with its key, name and version only', async t => {
  for (const bytes of [0, 1, 15, 16, 65_536]) {
    const value = randomBytes(bytes)
    t.same(unseal(key, seal(key, value, owner), owner), value, `${bytes} bytes`)
  }
  const sealed = seal(key, Buffer.from('hunter2'), owner)
  t.not(seal(key, Buffer.from('hunter2'), owner), sealed, 'equal values look different')
  t.equal(unseal(createKey(), sealed, owner), null)
  t.equal(unseal(key, sealed, { ...owner, name: 'tokem' }), null)
  t.equal(unseal(key, sealed, { ...owner, version: 3 }), null)
  const bytes = Buffer.from(sealed, 'base64')
  for (let at = 0; at < bytes.length; at++) {
    const changed = Buffer.from(bytes)
    changed[at] = (changed[at] ?? 0) ^ 1
    if (unseal(key, changed.toString('base64'), owner) !== null) t.fail(`a changed byte ${at} was not noticed`)
  }
  t.equal(unseal(key, sealed.slice(0, 20), owner), null)
})

t.test('a recovery key is the key as text', async t => {
  const text = encodeRecoveryKey(key)
  t.match(text, /^hmr_[\w-]{48}$/)
  t.equal(keyId(decodeRecoveryKey(`  ${text.slice(0, 20)}\n${text.slice(20)}\n`)), keyId(key))
  const typo = text.slice(0, 30) + (text[30] === 'A' ? 'B' : 'A') + text.slice(31)
  for (const [given, why] of [
    ['', /start with hmr_/],
    [text.slice(0, -2), /characters/],
    [typo, /checksum/]
  ] as const) {
    t.throws(() => decodeRecoveryKey(given), { code: 'HIVE_SECRET_RECOVERY_KEY', message: why })
  }
})
