/** A secret that its role grants by placement reaches only the nodes of the resources that name it. */
import { randomBytes } from 'node:crypto'
import { type NodeId, nodeId } from '@hivemind/base'
import t from 'tap'
import { RoleSecrets } from '../../src/roles/requests/role-secrets.ts'
import { keyId, seal } from '../../src/secrets/cipher.ts'
import { Secrets, type SecretsOptions } from '../../src/secrets/secrets.ts'
import { applied } from '../http/fixtures/applied.ts'

const a = nodeId('12D3KooWa')
const b = nodeId('12D3KooWb')
const key = randomBytes(32)
const FOR_VOTERS = 'hivemind-voters-token'
const DENIED = { code: 'HIVE_SECRET_DENIED' }

/** Both nodes hold the roles `host`, which observes guests, and `other`. The guest on `node` names a secret. */
function stateWith(node: NodeId, named = 'apps.one') {
  const state = applied(a)
  const lead = state.roles.get('lead')
  const grant = state.grants.get(`lead/${a}`)
  const roles = {
    host: { observes: ['vm'] },
    other: { observes: [] },
    fleet: {},
    apps: { protects: { reserved: [], privileged: [], admin: [], secrets: ['vm.secret'] } }
  }
  return {
    ...state,
    voters: [a],
    roles: new Map(Object.entries(roles).map(([id, own]) => [id, { ...lead, id, holders: 0, members: [], ...own }])),
    grants: new Map(
      ['host', 'other'].flatMap(role =>
        [a, b].map(member => [`${role}/${member}`, { ...grant, id: `${role}/${member}`, role, member }])
      )
    ),
    secrets: new Map(
      ['apps.one', 'apps.two', 'fleet.token', 'hivemind-deployer.one', FOR_VOTERS].map(id => [
        id,
        {
          id,
          version: 1,
          roles: id === FOR_VOTERS ? ['host'] : [],
          key: keyId(key),
          changedIndex: 0,
          sealed: seal(key, Buffer.from('value'), { name: id, version: 1 })
        }
      ])
    ),
    resources: new Map([['R1', { kind: 'vm', definition: { secret: named } }]]),
    children: new Map([[node, new Set(['R1'])]])
  }
}

let state = stateWith(a)
const control = () => state as never
const voter = new Secrets({
  self: a,
  control,
  catchUp: async () => true,
  keyring: { get: () => key }
} as never as SecretsOptions)
const read = async (name: string, from: NodeId, role = 'host') => await voter.read({ role, name, index: 0 }, from)

t.test('a voter gives the secret of a guest to its node, and to no other node or role', async t => {
  state = stateWith(a)
  t.equal((await read('apps.one', a)).value, btoa('value'))
  await t.rejects(read('apps.one', b), DENIED)
  await t.rejects(read('apps.one', a, 'other'), DENIED)
  await t.rejects(read('apps.two', a), DENIED)
})

t.test('a guest that names the secret of another role gets nothing', async t => {
  state = stateWith(a, 'fleet.token')
  await t.rejects(read('fleet.token', a), DENIED)
})

t.test('the refusal of a secret whose deployer is disabled says to enable that role', async t => {
  state = stateWith(a, 'hivemind-deployer.one')
  await t.rejects(read('hivemind-deployer.one', a), { ...DENIED, message: /: hivemind role enable hivemind-deployer$/ })
})

t.test('a secret for voters reaches no other node, although that holds its role', async t => {
  state = stateWith(b, FOR_VOTERS)
  t.equal((await read(FOR_VOTERS, a)).value, btoa('value'))
  await t.rejects(read(FOR_VOTERS, b), { ...DENIED, message: /only for voters/ })
})

t.test('an agent caches the secret of a guest only while the guest is on its node', async t => {
  state = stateWith(a)
  let asked = 0
  const secrets = new RoleSecrets({
    self: { id: a },
    control,
    writeSecret: async () => ({ index: 0 }),
    async readSecret(request) {
      asked++
      return await voter.read(request, a)
    }
  })
  const ask = async () => await secrets.handlers['secret']?.({ role: { id: 'host' } } as never, { name: 'apps.one' })
  await ask()
  await ask()
  t.same([asked, secrets.missing('host'), secrets.takeChanged('host')], [1, [], false])
  state = stateWith(b)
  t.ok(secrets.takeChanged('host'))
  await t.rejects(ask(), DENIED)
  t.same(secrets.missing('host'), [], 'a request that comes too late leaves no problem behind')
})
