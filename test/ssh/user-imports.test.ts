/**
 * Goal: a large import of users costs no lease, and continues after a failover.
 * Method: three voters. `npm run torture -- --faults imports` repeats the first test on a busy machine.
 *
 * Roles: ssh-proxy.
 */
import t from 'tap'
import { expectOk, Site, until } from '../rig/index.ts'
import {
  accountsHolder,
  checkImport,
  countsOf,
  importUsers,
  startAccounts,
  userTable
} from '../rig/steps/user-imports.ts'

const USERS = 5_000
const site = new Site({ t })
t.before(async () => await startAccounts(site))

t.test('the role keeps its lease during an import', async t => {
  t.same(await checkImport(site, 'a', 'first', USERS), [])
})

t.test('an import continues on another node when the holder is killed', async t => {
  const { node: holder } = await accountsHolder(site)
  const other = holder === 'a' ? 'b' : 'a'
  const table = userTable('second', USERS)
  const importing = importUsers(site, other, table)
  await until(
    'the first user',
    async () => await site.node(other).client.call('resource-show', { params: { name: 'second0' } })
  )
  await site.node(holder).kill()
  const result = expectOk(await importing)
  t.match(result.stderr, /the import was interrupted/)
  const { created, unchanged, refused } = countsOf(result)
  t.same([created + unchanged, refused], [USERS, 0])
  t.equal(countsOf(await importUsers(site, other, table)).unchanged, USERS)
})
