/** `role update` and `role enable` say first what another version takes away, and scripts go on. */
import t from 'tap'
import { type Answers, PLACE, role, status } from '../answering.ts'
import { answers, task } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

const config = { port: 8081, smtp: { host: 'mail', user: 'ann' }, peers: [{ name: 'b' }] }
const orders = { name: 'orders', events: ['shop.ordered', 'shop.refunded'] }
const present = role('pages', {
  config,
  consumes: [{ ...orders, from: 'now', resumes: false }],
  actions: ['fill', 'trim'].map(name => ({ name, about: '', repeatable: true })),
  previous: { version: '0.9.0', source: { type: 'package', at: 'pages-0.9' }, config: { ...config, port: 80 } }
})

/** @param next - how the next version differs */
async function change(line: string, next: object, open: readonly string[] = [], release = '0.1.9') {
  const version = {
    name: 'pages',
    version: '2.0.0',
    revision: 2,
    config,
    actions: ['fill', 'trim'],
    consumers: [orders]
  }
  const written = () => ({ item: { ...PLACE, role: { ...version, ...next } } })
  const all: Answers = {
    ...answers,
    status: () => ({ item: status({ agent: { ...status().agent, version: release } }) }),
    'role-show': () => ({ item: present }),
    'role-list': () => ({ items: [present] }),
    'role-update': written,
    'role-enable': written,
    'cron-list': () => ({ items: [] }),
    'log-search': () => ({ items: [], page: { next: null, ids: '' } }),
    'task-list': ({ query }) => ({ items: query['state'] === 'open' ? open.map(action => ({ ...task, action })) : [] })
  }
  return await withAgent(t, all, [...line.split(' '), '--detach'])
}

/** @returns the warnings, which must come before the write */
async function warnings(...given: Parameters<typeof change>): Promise<readonly string[]> {
  const { exit, err } = await change(...given)
  t.equal(exit, 0, err)
  return [...err.matchAll(/^warning: this (.*)/gm)].map(([, loss = '']) => loss)
}

t.test('a setting that the next version lacks is named with its value, also by the dry run', async t => {
  const next = { config: { httpPort: 80, smtp: { host: 'mail' }, peers: config.peers } }
  const lost = ['port=8081', 'smtp.user="ann"'].map(one => `drops the setting ${one}, which pages 2.0.0 will not have`)
  for (const more of ['', ' --dry-run', ' --set httpPort=80'])
    t.same(await warnings(`role update pages${more}`, next), lost)
})

t.test('new defaults, and what the user changes, are no loss', async t => {
  const more = { ...config, smtp: { ...config.smtp, tls: true }, peers: [{ name: 'b', weight: 1 }], level: 1 }
  t.same(await warnings('role update pages', { config: more }), [])
  t.same(await warnings('role update pages --set port=1', { config: { ...config, port: 1 } }), [])
  t.same(await warnings('role update pages --unset smtp.user', { config: { ...config, smtp: { host: 'mail' } } }), [])
})

t.test('a rollback of the code names the settings that it takes back', async t => {
  t.same(await warnings('role update pages --rollback', { config: { ...config, port: 80 } }), [
    'changes the setting port of pages from 8081 to 80'
  ])
})

t.test(
  'against an agent of 0.1.8, the command itself refuses to stop a consumer or to take a type from it',
  async t => {
    for (const line of ['role update pages', 'role enable pages']) {
      for (const consumers of [[], [{ ...orders, events: ['shop.ordered', 'shop.paid'] }]]) {
        t.match(await change(line, { consumers }, [], '0.1.8'), { exit: 6, err: '--accept skips:pages/orders' })
        t.strictSame(await warnings(line, { consumers }), [], 'a later agent decides itself')
      }
    }
    t.same(await warnings('role update pages', { consumers: undefined }, [], '0.1.5'), [], 'it names no consumers')
  }
)

t.test('open tasks that lose their action are named', async t => {
  t.same(await warnings('role update pages', { actions: ['trim'] }, ['fill', 'trim']), [
    'breaks the open task T1, because pages 2.0.0 has no action fill'
  ])
  t.same(await warnings('role update pages', { actions: [] }, ['trim', 'trim']), [
    'breaks 2 open tasks, because pages 2.0.0 has no action trim'
  ])
})
