/**
 * Goal: what release 0.1.8 has stored keeps working, and a password in it is reported. Method: a real voter of that
 * release gets a role with a password in its settings and a type of events, and is then upgraded.
 */
import t from 'tap'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, run, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = old === null && 'the history does not contain the commit'

const CODE = `import { defineEvent, defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'till', version: '1.0.0', holders: 'every', select: () => 0, reconcile() {},
    events: [defineEvent('till.sold', { price: z.int(), more: z.looseObject({}).optional() })],
    config: z.object({ price: z.int().default(1), password: z.string() })
  })`

t.test('a stored password is reported and blocks nothing, and a declared type stays open', { skip }, async t => {
  if (old === null) return
  const site = await startSite({ t, each: () => ({ hivemind: old.hivemind }), nodes: { a: {} } })
  const type = async (line: string, program?: string) =>
    await run([...line.split(' '), '--data-dir', site.a.dataDir], program)
  expectOk(await type(`role enable ${site.write('till.ts', CODE)} --set password=hunter2`, old.hivemind))

  await stopAgent(site, 'a')
  await site.a.start()
  await until('the upgrade', async () => (await site.a.client.members()).every(({ version }) => version !== '0.1.8'))
  const problem = await until('the problem', async () =>
    (await site.a.client.call('problem-list')).items.find(one => one.type === 'role-reveals-secret')
  )
  t.match(JSON.stringify(problem), /role till: the setting password.*Change that secret/)
  t.notMatch(JSON.stringify(problem), 'hunter2')
  const { item } = await site.a.client.call('role-describe', { params: { name: 'till' }, body: {} })
  t.strictSame(item.differs, [])

  expectOk(await type('upgrade finish'))
  expectOk(await type('role update till --set price=2'))
  expectOk(await type('log append --type till.sold {"price":2,"unnamed":1}'))
  t.match(await type('role update till --set password=hunter3'), { code: 6, stderr: 'reveals:till/password' })
})
