/**
 * Goal: a role cannot keep access alive by giving a token or a person a child resource. Method: one agent with a role
 * that adds such children, and each way of ending a token.
 */
import { mkdirSync } from 'node:fs'
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

/** It gives each token and person one note. It ties the notes of `leech` to their token again, and again. */
const NOTES = `import { defineRole } from '@hivemind/role'
export const role = defineRole({
  name: 'notes', version: '1.0.0', holders: 'one',
  watches: { resources: ['access-token', 'person', 'note'] }, proposes: { resources: ['note'] },
  select: ({ resources }) => resources,
  async reconcile(rows, { resources }) {
    for (const { id, name } of rows.filter(({ kind }) => kind !== 'note')) {
      const note = rows.find(row => row.kind === 'note' && row.name === id.toLowerCase())
      if (note === undefined) await resources.create('note', id.toLowerCase(), { parent: id })
      else if (name === 'leech' && note.parent === '') await resources.change({ id: note.id }, () => ({ parent: id }))
    }
  }
})`

const site = new Site({ t, timeout: '60s' })
const { client } = await site.init('a')
mkdirSync(site.path('notes'))
site.write('notes/index.ts', NOTES)
await site.a.run('role enable', site.path('notes'))

const rowsOf = async (kind: string) => (await client.call('resource-list', { query: { kind } })).items
await site.a.run('agent https on --listen 127.0.0.1:0')
const { url: addr, certificate } = (await client.call('https-show')).item

function clientWith(token: string): Client {
  const remote = connect({ addr, token, certificate })
  t.teardown(() => remote.close())
  return remote
}

const worksWith = (token: string): Promise<boolean> =>
  clientWith(token)
    .status()
    .then(
      () => true,
      error => (error.code === 'HIVE_API_UNAUTHENTICATED' ? false : Promise.reject(error))
    )

/** @returns the token, once it and its person have a child */
async function createToken(name: string, person?: string): Promise<string> {
  if (person !== undefined) await site.a.run(`person add ${person} --admin`)
  const owner = person === undefined ? '' : ` --person ${person}`
  const token = (await site.a.run(`access-token create ${name} --permission admin${owner}`)).trim()
  await until('the children', async () => {
    const notes = await rowsOf('note')
    const parents = [...(await rowsOf('access-token')), ...(await rowsOf('person'))]
    return parents.every(({ id }) => notes.some(({ parent }) => parent === id))
  })
  if (!(await worksWith(token))) throw new Error(`${name} does not work`)
  return token
}

const WAYS: ReadonlyArray<readonly [way: string, name: string, end: (token: string) => Promise<unknown>]> = [
  ['access-token revoke', 'ann', () => site.a.run('access-token revoke ann')],
  ['access-token revoke --person', 'bob', () => site.a.run('access-token revoke --person bob')],
  ['person remove', 'cyd', () => site.a.run('person remove cyd')],
  ['the API', 'dan', () => client.call('resource-remove', { params: { name: 'access-token/dan' } })],
  ['signing out', 'eve', token => clientWith(token).call('logout')],
  [
    'its own holder',
    'fay',
    token => clientWith(token).call('resource-remove', { params: { name: 'access-token/fay' } })
  ],
  ['its own person', 'ida', token => clientWith(token).call('resource-remove', { params: { name: 'person/ida' } })]
]

for (const [way, name, end] of WAYS) {
  t.test(`${way} removes a token with a child, and keeps the child`, async t => {
    const token = await createToken(name, name)
    const { id } = (await client.call('resource-show', { params: { name: `access-token/${name}` } })).item
    await end(token)
    t.notOk(await worksWith(token))
    t.notOk((await rowsOf('access-token')).some(one => one.name === name))
    t.has((await client.call('resource-show', { params: { name: `note/${id.toLowerCase()}` } })).item, { parent: '' })
  })
}

t.test('a removal that expects another version ends nothing', async t => {
  const token = await createToken('gus', 'gus')
  for (const name of ['access-token/gus', 'person/gus'])
    await t.rejects(client.call('resource-remove', { params: { name }, query: { version: 99 } }))
  t.ok(await worksWith(token))
})

t.test('a token is revoked although the role keeps attaching its child', async t => {
  const token = await createToken('leech')
  await site.a.run('access-token revoke leech')
  t.notOk(await worksWith(token))
})
