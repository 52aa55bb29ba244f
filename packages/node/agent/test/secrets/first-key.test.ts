/** The first secret of a cluster brings its key, also if several are written at once. The key is shown once. */
import { setImmediate } from 'node:timers/promises'
import { index, nodeId } from '@hivemind/base'
import { type Control, type Draft, precheck, presentSecretKey, unseenKeyClaim } from '@hivemind/control'
import t, { type Test } from 'tap'
import { errorOf } from '../../src/errors.ts'
import { keyId } from '../../src/secrets/cipher.ts'
import { decodeRecoveryKey, Keyring } from '../../src/secrets/keyring.ts'
import { Secrets, type SecretsOptions } from '../../src/secrets/secrets.ts'
import { applied } from '../http/fixtures/applied.ts'

const REQUEST = { name: 'a', value: 'eA==', roles: [], reason: '' }

/** @param failing - the types of entries that the log refuses once */
function founder(t: Test, failing = new Set<string>()): { voter: Secrets; control: Control } {
  const self = nodeId('12D3KooWa')
  const folder = t.testdir()
  const secretKeys = new Map()
  const secrets = new Map()
  const keys = new Map()
  const control = {
    ...applied(self),
    cluster: { id: 'C1' },
    voters: [self],
    members: new Map(),
    secretKeys,
    secrets,
    keys
  } as unknown as Control
  const write = (draft: Draft): object => {
    const error = failing.delete(draft.type) ? errorOf('HIVE_AGENT_DISK', 'disk full') : precheck(control, draft)
    if (error !== null) return { type: 'refused', error }
    const { name, key } = draft.body as { name?: string; key: string }
    if (draft.type === 'key-claimed') keys.set(key, { ...(draft.body as object), resource: '' })
    else if (draft.type === 'key-released') keys.delete(key)
    else if (name === undefined) secretKeys.set(key, { id: key, index: index(secretKeys.size + 1) })
    else secrets.set(name, { ...(draft.body as object), id: name, version: 1 })
    return { type: 'applied' }
  }
  const needs: Partial<SecretsOptions> = {
    self,
    control: () => control,
    catchUp: async () => true,
    keyring: new Keyring({ file: name => `${folder}/${name}`, writeFile() {} }),
    async request(request) {
      await setImmediate()
      return { type: 'proposed', results: request.type === 'propose' ? request.drafts.map(write) : [] } as never
    }
  }
  return { voter: new Secrets(needs as SecretsOptions), control }
}

const isUnseen = (control: Control): boolean => control.keys.has(unseenKeyClaim(presentSecretKey(control)).key)
const idOf = (recoveryKey: string | null): string => keyId(decodeRecoveryKey(recoveryKey ?? ''))

t.test('the key that init has shown is used, and not shown again', async t => {
  const { voter, control } = founder(t)
  const founded = await voter.found()
  const { recoveryKey, isNewKey } = await voter.set(REQUEST)
  t.strictSame([recoveryKey, isNewKey, isUnseen(control)], [null, false, false])
  t.equal(presentSecretKey(control), idOf(founded.recoveryKey))
})

t.test('a key that a failed write has left unused is shown by the next one', async t => {
  const { voter, control } = founder(t, new Set(['secret-key-changed']))
  await t.rejects(voter.set(REQUEST), /disk full/)
  const { recoveryKey, isNewKey } = await voter.set(REQUEST)
  t.strictSame([idOf(recoveryKey), isNewKey, isUnseen(control)], [presentSecretKey(control), true, false])
})

t.test('a key that a failed write has put to use is reported as unseen', async t => {
  const { voter, control } = founder(t, new Set(['secret-set']))
  await t.rejects(voter.set(REQUEST), /disk full/)
  await voter.set(REQUEST)
  t.ok(isUnseen(control))
})

t.test('a new key is shown even if the log cannot record that', async t => {
  const { voter, control } = founder(t, new Set(['key-released']))
  t.equal(idOf((await voter.set(REQUEST)).recoveryKey), presentSecretKey(control))
})

t.test('all of the first writes succeed, with one key', async t => {
  const {
    voter,
    control: { secrets, secretKeys }
  } = founder(t)
  const written = await Promise.all(['a', 'b', 'c'].map(async name => await voter.set({ ...REQUEST, name })))
  t.same([secrets.size, secretKeys.size, written.filter(({ recoveryKey }) => recoveryKey !== null).length], [3, 1, 1])
})
