/** An admin who leads a route or shadow to a closed address also decides which requests get there. */
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { config } from '../../src/config.ts'
import { role } from '../../src/index.ts'

type Definition = ResourceRow['definition']

const LOCAL = 'http://127.0.0.1:9000'
const VIEW = { targetRule: { permitted: ['tcp://127.0.0.1:9001'], networks: [], behind: null } }
const chosen = (target: string): Definition => ({ to: [target], adminTargets: [target] })
const routeTo = (target: string): Definition =>
  ({ host: 'x.test', path: '/status', auth: 'nginx.staff', allow: ['10.0.0.0/8'], ...chosen(target) })

function verdictOn (before: Definition, change: object, { kind = 'route', isAdmin = false } = {}): string {
  const definition = JSON.parse(JSON.stringify({ ...before, ...change }))
  const row = { id: 'R1', kind, name: 'x', definition, tags: {}, parent: '', keys: [], version: 2 }
  const verdict = role.checkResource?.(row, VIEW, config.parse({}), { isAdmin, before })
  return typeof verdict === 'string' ? verdict : 'accepted'
}

t.test('only an admin changes who reaches a closed address, and with which requests', async t => {
  for (const change of [
    { auth: undefined }, { auth: 'nginx.other' }, { allow: undefined }, { host: 'y.test' }, { path: '/' },
    { directives: ['satisfy any'] }, { requestHeaders: ['X-User: root'] }, { test: 'GET /quit' }, { cache: '1m' },
    { https: 'off' }, { to: [LOCAL, 'http://127.0.0.1:9001'] }
  ]) {
    t.match(verdictOn(routeTo(LOCAL), change), `only an admin may change ${Object.keys(change)},`)
    t.equal(verdictOn(routeTo(LOCAL), change, { isAdmin: true }), 'accepted')
  }
})

t.test('a name counts as closed while its addresses are unknown', async t => {
  t.match(verdictOn(routeTo('http://localhost:9000'), { auth: undefined }), 'only an admin may change auth,')
})

t.test('an operator may lead the route elsewhere, but not back', async t => {
  const away = { to: ['service:web'], auth: undefined }
  t.equal(verdictOn(routeTo(LOCAL), away), 'accepted')
  t.match(verdictOn({ ...routeTo(LOCAL), ...away }, { to: [LOCAL] }), 'only an admin may change to,')
})

t.test('an operator still tunes such a route, and changes those that operators could have added', async t => {
  t.equal(verdictOn(routeTo(LOCAL), { timeoutSeconds: 5, maintenance: 'Back at noon.', rate: '5/s' }), 'accepted')
  for (const target of ['http://192.0.2.1', 'http://127.0.0.1:9001'])
    t.equal(verdictOn(routeTo(target), { auth: undefined }), 'accepted')
})

t.test('an operator cannot feed the shadow of an admin from another route', async t => {
  const shadow = { route: 'x', until: '2030-01-01T00:00:00Z', ...chosen(LOCAL) }
  t.match(verdictOn(shadow, { route: 'mine' }, { kind: 'hivemind-shadow' }), 'only an admin may change route,')
  t.equal(verdictOn(shadow, { percent: 5 }, { kind: 'hivemind-shadow' }), 'accepted')
})
