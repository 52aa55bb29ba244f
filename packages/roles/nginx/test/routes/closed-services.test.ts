/** The services of an admin-only application are closed targets, and earlier routes to them are reported. */
import { ADMIN_ONLY_MARK, GUEST_KINDS } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { config } from '../../src/config.ts'
import { role } from '../../src/index.ts'
import { unconfirmedService } from '../../src/instances/target-guard.ts'
import { CLOSED_SERVICES } from '../../src/routes/target-rule.ts'
import { selectView, type View } from '../../src/view.ts'

const SETTINGS = config.parse({})
const TO = ['service:bank-web']
const OF_BANK = { 'hivemind-app': 'bank' }

const rowOf = (kind: string, name: string, definition: ResourceRow['definition'], tags = {}): ResourceRow => ({
  id: name,
  kind,
  name,
  definition,
  tags,
  parent: '',
  keys: [],
  version: 1
})
const NETWORK = rowOf(GUEST_KINDS.network, 'bank.default', {}, { ...OF_BANK, ...ADMIN_ONLY_MARK })
const OWN = rowOf('route', 'own', { host: 'bank.test', to: TO }, { ...OF_BANK, 'hivemind-service': 'web' })
const EARLIER = rowOf('route', 'earlier', { host: 'x.test', to: TO, auth: 'nginx.staff' })

function viewOf(resources: readonly ResourceRow[], capabilities = [CLOSED_SERVICES]): View {
  const state = { self: { id: 'a', name: 'a' }, members: [], resources, feeds: [], degraded: false, capabilities }
  return selectView(state, SETTINGS)
}

const reportedIn = (view: View): string[] => view.routes.flatMap(route => unconfirmedService(route, view)?.object ?? [])

t.test('an earlier route serves, and is reported once every balancer can record a confirmation', async t => {
  const view = viewOf([NETWORK, OWN, EARLIER])
  t.strictSame(
    view.routes.map(({ name }) => name),
    ['own', 'earlier']
  )
  t.strictSame(reportedIn(view), ['route/earlier'])
  t.strictSame(reportedIn(viewOf([NETWORK, OWN, EARLIER], [])), [], 'not before the upgrade is finished')
  t.strictSame(reportedIn(viewOf([OWN, EARLIER])), [], 'not for an open application')
})

t.test('the route that an admin writes is confirmed, also for TCP', async t => {
  for (const host of ['x.test', 'tcp:9000']) {
    const row = rowOf('route', 'new', { host, to: TO })
    const verdict = role.checkResource?.(row, viewOf([NETWORK, OWN]), SETTINGS, { isAdmin: true })
    t.strictSame(verdict, { definition: { host, to: TO, adminTargets: TO } })
  }
})

t.test('an operator does not remove the password of such a route, even before the upgrade is finished', async t => {
  const { auth: _auth, ...definition } = EARLIER.definition
  const write = { isAdmin: false, before: EARLIER.definition }
  const verdictIn = (view: View): unknown => role.checkResource?.({ ...EARLIER, definition }, view, SETTINGS, write)
  t.match(verdictIn(viewOf([NETWORK, OWN, EARLIER], [])), /^only an admin may change auth, .* application bank$/)
  t.strictSame(verdictIn(viewOf([OWN, EARLIER])), { definition })
})
