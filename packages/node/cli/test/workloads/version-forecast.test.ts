/** `role update` and `role enable` say first what another version takes away, and scripts go on. */
import t from 'tap'
import { type Answers, PLACE, role } from '../answering.ts'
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

/** @param next - how the next version differs. @returns the warnings, which must come before the write */
async function warnings(line: string, next: object, open: readonly string[] = []): Promise<readonly string[]> {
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
    'role-show': () => ({ item: present }),
    'role-list': () => ({ items: [present] }),
    'role-update': written,
    'role-enable': written,
    'cron-list': () => ({ items: [] }),
    'log-search': () => ({ items: [], page: { next: null, ids: '' } }),
    'task-list': ({ query }) => ({ items: query['state'] === 'open' ? open.map(action => ({ ...task, action })) : [] })
  }
  const { exit, err } = await withAgent(t, all, [...line.split(' '), '--detach'])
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

t.test('a consumer that loses its code, or some of its events, is named', async t => {
  for (const line of ['role update pages', 'role enable pages']) {
    t.same(await warnings(line, { consumers: [] }), [
      'stops the consumer orders, which pages 2.0.0 lacks; its position is kept for that name'
    ])
  }
  t.same(await warnings('role update pages', { consumers: [{ ...orders, events: ['shop.ordered', 'shop.paid'] }] }), [
    'makes the consumer orders of pages skip the events shop.refunded'
  ])
  t.same(await warnings('role update pages', { consumers: undefined }), [], 'an earlier agent names no consumers')
})

t.test('open tasks that lose their action are named', async t => {
  t.same(await warnings('role update pages', { actions: ['trim'] }, ['fill', 'trim']), [
    'breaks the open task T1, because pages 2.0.0 has no action fill'
  ])
  t.same(await warnings('role update pages', { actions: [] }, ['trim', 'trim']), [
    'breaks 2 open tasks, because pages 2.0.0 has no action trim'
  ])
})
