/** The inner layout of shipped roles. */
import t from 'tap'
import { roleLayoutProblems } from '../../tidy/role-layout.ts'
import { source } from '../../tidy/source.ts'

const WEB = { name: 'web', module: '@hivemind/role-web', settings: [{}] }
const GOOD = {
  'README.md': '',
  'src/index.ts': 'export const role = defineRole({})',
  'src/config.ts': '',
  'src/view.ts': '',
  'src/commands/list.ts': 'export const list = defineAsk()'
}
const check = (files: Readonly<Record<string, string>>, roles: Parameters<typeof roleLayoutProblems>[1] = [WEB]) =>
  roleLayoutProblems(
    Object.entries(files).map(([path, text]) => source(`packages/roles/web/${path}`, text)),
    roles
  ).map(({ path, reason }) => `${path.slice('packages/roles/web/'.length)}: ${reason}`)

t.test('a role has the same files as all others', async t => {
  t.same(check(GOOD), [])
  const { 'src/view.ts': _view, ...others } = GOOD
  t.same(check(others), ['src/view.ts: every shipped role has this file'])
})

t.test('the definition, asks and state each have their place', async t => {
  t.match(check({ ...GOOD, 'src/role.ts': 'defineRole({})' }), [/role.ts: defineRole belongs/])
  t.match(check({ ...GOOD, 'src/queries.ts': 'defineAsk()' }), [/queries.ts: asks belong/])
  t.match(check({ ...GOOD, 'src/server.ts': 'let server = null' }), [/server.ts: state belongs to the holder/])
  t.match(check({ ...GOOD, 'src/index.ts': 'function reconcile () {}' }), [/index.ts has defineRole and nothing else/])
})

t.test('two roles of one package have a folder each', async t => {
  const roles = [
    { ...WEB, settings: [], companion: 'sites' },
    { name: 'sites', module: '@hivemind/role-web/sites', settings: [] }
  ]
  t.same(check({ 'README.md': '', 'src/web/index.ts': '' }, roles), [
    'src/sites/index.ts: every shipped role has this file'
  ])
})
