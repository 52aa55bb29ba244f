/** A node that returns starts the old version of a role, and learns of an update just as that has loaded. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { makeNode, role, root, until, writeRole } from '../../fixtures/role-node.ts'

const [loading, mayLoad, loaded] = ['loading', 'may-load', 'loaded'].map(name => join(root, name)) as [
  string,
  string,
  string
]
const definition = (version: string): string =>
  `export const role = defineRole({ name: 'late', version: '${version}', holders: 'one', select: () => 0, reconcile() {} })`

t.test('the manifest of a dismissed process does not get the next version refused', async t => {
  const old = writeRole(
    'late-old',
    `import { existsSync, writeFileSync } from 'node:fs'
    writeFileSync(${JSON.stringify(loading)}, '')
    while (!existsSync(${JSON.stringify(mayLoad)}));
    setTimeout(() => writeFileSync(${JSON.stringify(loaded)}, ''), 200)
    ${definition('1.2.0')}`
  )
  const next = writeRole('late-next', definition('2.0.0'))
  const { roles, enable, grant } = makeNode()
  t.teardown(async () => await roles.stop())
  enable(role('late', old))
  grant('late', 5)
  await until('the old process', () => existsSync(loading))

  // The agent reads nothing in between, so the manifest is still in the pipe when the update arrives.
  writeFileSync(mayLoad, '')
  while (!existsSync(loaded));
  enable(role('late', next, { revision: 2, version: '2.0.0' }))
  roles.reconcile()

  const state = await until('its outcome', () => {
    const now = roles.localStatus('late')?.state
    return now === 'ready' || now === 'refused' ? now : null
  })
  t.equal(state, 'ready')
})
