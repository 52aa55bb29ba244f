/** The first secret of a cluster brings its key, also if several are written at once. */
import { setImmediate } from 'node:timers/promises'
import { index, nodeId } from '@hivemind/base'
import { type Control, type Draft, precheck } from '@hivemind/control'
import t from 'tap'
import { Keyring } from '../../src/secrets/keyring.ts'
import { Secrets, type SecretsOptions } from '../../src/secrets/secrets.ts'
import { applied } from '../http/fixtures/applied.ts'

t.test('all of the first writes succeed, with one key', async t => {
  const [self, folder] = [nodeId('12D3KooWa'), t.testdir()]
  const [secretKeys, secrets] = [new Map(), new Map()]
  const control = {
    ...applied(self), cluster: { id: 'C1' }, voters: [self], members: new Map(), secretKeys, secrets
  } as unknown as Control
  const write = (draft: Draft): object => {
    const error = precheck(control, draft)
    if (error !== null) return { type: 'refused', error }
    const { name, key } = draft.body as { name?: string, key: string }
    if (name === undefined) secretKeys.set(key, { id: key, index: index(secretKeys.size + 1) })
    else secrets.set(name, { ...draft.body as object, id: name, version: 1 })
    return { type: 'applied' }
  }
  const needs: Partial<SecretsOptions> = {
    self, control: () => control, catchUp: async () => true, calls: { handle () {} } as never,
    keyring: new Keyring({ file: name => `${folder}/${name}`, writeFile () {} }),
    async request (request) {
      await setImmediate()
      return { type: 'proposed', results: request.type === 'propose' ? request.drafts.map(write) : [] } as never
    }
  }
  const voter = new Secrets(needs as SecretsOptions)
  const written = await Promise.all(['a', 'b', 'c'].map(async name =>
    await voter.set({ name, value: 'eA==', roles: [], reason: '' })))
  t.same([secrets.size, secretKeys.size, written.filter(({ recoveryKey }) => recoveryKey !== null).length], [3, 1, 1])
})
