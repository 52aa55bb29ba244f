/** Who may sign in: logins that were not used, tokens from their networks, and groups of an OpenID provider. */
import { index, wallMs } from '@hivemind/base'
import t from 'tap'
import { authorityOf, findLogin, permissionOfGroups, type Resource, readProvider, start } from '../../src/index.ts'

const HASH = 'ab'.repeat(32)
const AT = wallMs(0)

/** A state with these resources, by KIND/NAME, created in this order. */
function withResources(definitions: Readonly<Record<string, Resource['definition']>>) {
  const control = start()
  for (const [key, definition] of Object.entries(definitions)) {
    const [kind = '', name = ''] = key.split('/')
    control.resources.set(key, {
      id: key,
      kind,
      name,
      definition,
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      createdIndex: index(control.resources.size + 1),
      createdAt: AT,
      changedIndex: index(1),
      changedAt: AT
    })
    control.keys.set(`name-${key}`, { id: `name-${key}`, resource: key, holder: '', index: index(1), at: AT })
  }
  return control
}

const LOGIN = { login: HASH, permission: 'operator', owner: 'ann', expiresAt: 100, tokenMs: 5 }
const TOKEN = { hash: HASH, permission: 'admin', owner: 'ann', expiresAt: 100 }
const ANN = { 'person/ann': { permission: 'operator' } }

t.test('a login works for its person until it expires, and is no token', async t => {
  const control = withResources({ ...ANN, 'access-token/x': LOGIN })
  t.match(findLogin(control, 'x', HASH, 99), { login: { owner: 'ann', tokenMs: 5 } })
  t.equal(findLogin(control, 'x', HASH, 100), null, 'it has expired')
  t.equal(findLogin(control, 'x', 'cd'.repeat(32), 99), null, 'the secret is wrong')
  t.equal(findLogin(control, 'y', HASH, 99), null, 'there is none')
  t.equal(findLogin(withResources({ 'access-token/x': LOGIN }), 'x', HASH, 99), null, 'the person was removed')
  t.equal(findLogin(withResources({ ...ANN, 'access-token/x': TOKEN }), 'x', HASH, 99), null, 'it was used')
  t.type(authorityOf(control, 'x', HASH, 99), 'string')
})

t.test('a token says from where it is valid, and permits at most what its person may do', async t => {
  const control = withResources({ ...ANN, 'access-token/x': { ...TOKEN, from: ['10.0.0.0/8', 7] } })
  t.same(authorityOf(control, 'x', HASH, 99), { actor: 'person:ann', permission: 'operator', from: ['10.0.0.0/8'] })
  t.type(authorityOf(control, 'x', HASH, 100), 'string', 'it has expired')
})

t.test('a deployer is valid only with a whole scope, and without a person', async t => {
  const scope = { apps: ['shop-*'], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 }
  const check = (fields: object): unknown =>
    authorityOf(
      withResources({
        ...ANN,
        'access-token/x': { ...TOKEN, permission: 'deployer', owner: '', ...fields }
      }),
      'x',
      HASH,
      99
    )
  t.same(check({ scope }), { actor: 'token:x', permission: 'deployer', scope })
  for (const fields of [{}, { scope: { ...scope, apps: '*' } }, { scope: { apps: ['a'] } }, { scope, owner: 'ann' }])
    t.type(check(fields), 'string', JSON.stringify(fields))
})

t.test('a person who is added later gets no token or login of an earlier one of that name', async t => {
  t.type(authorityOf(withResources({ 'access-token/x': TOKEN, ...ANN }), 'x', HASH, 99), 'string')
  t.equal(findLogin(withResources({ 'access-token/x': LOGIN, ...ANN }), 'x', HASH, 99), null)
})

t.test('the highest permission of the groups counts, and other groups have none', async t => {
  const groups = { admins: 'admin', ops: 'operator', all: 'viewer' }
  const provider = { issuer: 'https://id.example', clientId: 'h', scope: 'openid', claim: 'groups', groups }
  const found = readProvider(withResources({ 'access-token/sign-on-provider': provider }))
  if (found === null) throw new Error('the provider is there')
  t.equal(permissionOfGroups(found, ['all', 'ops', 'toString']), 'operator')
  t.equal(permissionOfGroups(found, 'admins'), 'admin')
  for (const claim of [['guests'], [], undefined, { admins: true }, 'constructor'])
    t.equal(permissionOfGroups(found, claim), null)
  t.equal(readProvider(start()), null)
})
