/** A role that cannot use new settings keeps the last good ones. Method: real role processes, as in roles.test.ts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { makeNode, role, root, SELF, until, writeRole } from '../../fixtures/role-node.ts'

t.test('a role keeps its last good settings, also after a restart of the agent, until it can use new ones', async t => {
  const key = join(root, 'new.key')
  const at = writeRole(
    'picky',
    `import { existsSync } from 'node:fs'
    export const role = defineRole({
      name: 'picky', version: '1.2.0', holders: 'one', config: z.object({ key: z.string().default('') }),
      checkConfig: ({ key }) => key === '' || existsSync(key) ? null : 'there is no key',
      select: () => 0, reconcile: (_view, { config, report }) => report('key ' + config.key)
    })`
  )
  const first = makeNode()
  first.enable(role('picky', at))
  first.grant('picky', 5)
  await until('the role', () => first.roles.localStatus('picky')?.state === 'ready')
  await first.roles.stop()
  const { roles, enable, grant, drafts, keptErrors } = makeNode()
  enable(role('picky', at, { revision: 2, config: { key } }))
  grant('picky', 5)
  const status = await until('the old settings', () => {
    const now = roles.localStatus('picky', true)
    return now?.state === 'ready' ? now : null
  })
  t.match(status, {
    report: 'key ',
    problem: /^HIVE_ROLE_CONFIG: .*the previous settings stay in effect: picky on a: there is no key/
  })
  writeFileSync(key, '')
  await until('the new settings', () => roles.localStatus('picky')?.report === `key ${key}`)
  t.equal(roles.localStatus('picky')?.crashes, 0, 'its restart is no crash')
  const to = role('picky', at, { config: { key: '/nowhere' } })
  const update = { to, revision: 3, done: [], turn: SELF, failed: null }
  enable(role('picky', at, { revision: 2, config: { key }, update }))
  roles.reconcile()
  const report = await until('the report of a rolling update', () =>
    drafts.find(({ type }) => type === 'role-update-reported')
  )
  t.has(report.body, { revision: 3, problem: 'HIVE_ROLE_CONFIG: its settings cannot be used' })
  t.match(keptErrors[0], /there is no key/, 'what the role has thrown stays on its node')
  await roles.stop()
})

t.test('a role that is not ready yet after a restart of the agent knows the port of its own program', async t => {
  const hold = join(root, 'hold')
  const at = writeRole(
    'server',
    `import { existsSync } from 'node:fs'
    export const role = defineRole({
      name: 'server', version: '1.2.0', holders: 'one',
      config: z.object({ port: z.int(), isProposed: z.boolean().optional() }),
      checkConfig: ({ port, isProposed }, { present }) => isProposed && present?.port !== port ? 'it is taken' : null,
      select: () => 0, reconcile () { if (existsSync(${JSON.stringify(hold)})) throw new Error('not yet') }
    })`
  )
  const enabled = role('server', at, { config: { port: 80 } })
  const start = () => {
    const { roles, enable, grant } = makeNode()
    enable(enabled)
    grant('server', 5)
    return roles
  }
  const first = start()
  await until('the role', () => first.localStatus('server')?.state === 'ready')
  await first.stop()
  writeFileSync(hold, '')
  const second = start()
  t.teardown(async () => await second.stop())
  await t.resolves(second.inspection.describe(enabled.source, { port: 80, isProposed: true }))
  await t.rejects(second.inspection.describe(enabled.source, { port: 81, isProposed: true }), /it is taken/)
})
