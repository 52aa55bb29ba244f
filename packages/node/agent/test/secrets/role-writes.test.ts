/** A role changes secrets with its name in front, on a node that holds it now, and nothing else. */
import { index, nodeId, wallMs } from '@hivemind/base'
import type { Request } from '@hivemind/kernel'
import t from 'tap'
import { Secrets, type SecretsOptions } from '../../src/secrets/secrets.ts'
import { applied } from '../http/fixtures/applied.ts'

const holder = nodeId('12D3KooWa')
const other = nodeId('12D3KooWb')
/** The node `holder` has the role `lead` under fence 2. */
const state = applied(holder)
const secret = {
  id: 'lead.key',
  version: 3,
  roles: ['lead'],
  key: '1'.repeat(32),
  sealed: '',
  changedIndex: index(1),
  changedAt: wallMs(0)
}
const control = { ...state, secrets: new Map([...state.secrets, [secret.id, secret]]) }

t.test('a voter checks the name and the holder before it writes', async t => {
  const requests: Request[] = []
  const needs: Partial<SecretsOptions> = {
    self: holder,
    control: () => control as never,
    catchUp: async () => true,
    request: async request => {
      requests.push(request)
      return { type: 'proposed', results: [{ type: 'applied', index: index(9), term: 1, epoch: 1, txid: '' }] } as never
    }
  }
  const secrets = new Secrets(needs as SecretsOptions)
  const request = { role: 'lead', fence: 2, name: 'lead.key', value: null, readers: [], index: 0 }
  for (const value of [null, 'eA==']) {
    await t.rejects(secrets.write({ ...request, value, name: 'token' }, holder), { code: 'HIVE_SECRET_DENIED' })
    await t.rejects(secrets.write({ ...request, value, fence: 1 }, holder), { code: 'HIVE_SECRET_DENIED' })
    await t.rejects(secrets.write({ ...request, value }, other), { code: 'HIVE_SECRET_DENIED' })
  }
  t.same(requests, [])
  t.same(await secrets.write(request, holder), { index: 9 })
  t.match(requests, [{ type: 'propose', drafts: [{ type: 'secret-removed', body: { name: 'lead.key', from: 3 } }] }])
})
