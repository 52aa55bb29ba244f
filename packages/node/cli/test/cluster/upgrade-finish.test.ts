/** `upgrade finish` chooses the roles that it updates. test/upgrade/ has it with the previous release. */
import t from 'tap'
import { type Answers, type Asked, member } from '../answering.ts'
import { answers } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

const { item: pages } = (answers['role-show']?.({} as Asked) ?? {}) as { readonly item: object }
const ours = (name: string): object => ({ ...pages, name, source: { type: 'package', at: name } })
const cluster: Answers = {
  ...answers,
  'member-list': () => ({ items: [member('a'), member('b')] }),
  'role-list': () => ({ items: [ours('host'), ours('nginx'), { ...pages, name: 'dns' }, ours('fleet')] }),
  'role-describe': ({ params: { name } }) => ({
    item: { name, version: '1.0.0', enabled: '1.0.0', fits: true, differs: [name === 'host' ? 'config' : 'kinds'] }
  })
}
const updated = (asked: readonly Asked[]): readonly unknown[] =>
  asked
    .filter(({ route, body }) => route === 'role-update' && !('dryRun' in Object(body)))
    .map(({ params }) => params['name'])

t.test('upgrade finish updates changed shipped roles, but not the role of a team with the same name', async t => {
  const { exit, asked } = await withAgent(t, cluster, ['upgrade', 'finish'])
  t.equal(exit, 0)
  t.same(updated(asked), ['nginx', 'fleet'])
  t.equal(asked.at(-1)?.route, 'upgrade-finish')
})

t.test('a dry run only names the outdated roles', async t => {
  const { out, err, asked } = await withAgent(t, cluster, ['upgrade', 'finish', '--dry-run'])
  t.match(out, /would update nginx, fleet/)
  t.match(err, /warning: this restarts nginx, fleet .* no node can go back/)
  t.same(updated(asked), [])
  t.notOk(asked.some(({ route }) => route === 'upgrade-finish'))
})

t.test('nothing changes while a node runs an older release', async t => {
  const mixed = { ...cluster, 'member-list': () => ({ items: [member('a', { version: '0.1.2' }), member('b')] }) }
  const { exit, err, asked } = await withAgent(t, mixed, ['upgrade', 'finish'])
  t.same([exit, updated(asked)], [6, []])
  t.match(err, /release 0\.1\.0 still runs on b, expected 0\.1\.2/)
})
