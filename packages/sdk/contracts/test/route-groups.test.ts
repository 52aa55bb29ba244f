/** What a role that writes routes learns from the facts of balancers. */
import t from 'tap'
import {
  type BalancerState,
  type GroupsReport,
  groupsFacts,
  parseMatch,
  ROUTE_GROUPS,
  ROUTES,
  routeClaimProblem,
  routeStatusOf
} from '../src/index.ts'

const ROUTE = { id: 'R1', version: 5 }
const member = (name: string, reachable = true, publishes = [ROUTES.name, ROUTE_GROUPS.name]) => ({
  id: name,
  name,
  reachable,
  publishes
})
const feed = (origin: string, report: Partial<GroupsReport>): BalancerState['feeds'][number] => ({
  topic: ROUTE_GROUPS.name,
  origin,
  facts: Object.fromEntries(groupsFacts({ ...ROUTE, refusal: '', groups: {}, instances: {}, ...report }))
})

t.test('a balancer is behind until it reports the version, unless it cannot be reached', async t => {
  const members = [member('new'), member('old'), member('silent'), member('dead', false), member('other', true, [])]
  const feeds = [feed('new', {}), feed('old', { version: 4 }), feed('dead', { version: 1 })]
  t.same(routeStatusOf(ROUTE, { members, feeds }).behind, ['old', 'silent'])
})

t.test('an instance has its worst state, and the open requests of all balancers', async t => {
  const { instance } = routeStatusOf(ROUTE, {
    members: [member('a'), member('b')],
    feeds: [
      feed('a', {
        instances: { g1: { state: 'ready', problem: '', open: 2 }, g2: { state: 'ready', problem: '', open: 0 } }
      }),
      feed('b', { instances: { g1: { state: 'failed', problem: 'status 500', open: 1 } } })
    ]
  })
  t.same(instance('g1'), { state: 'failed', problem: 'balancer b: status 500', open: 3 })
  t.has(instance('g2'), { state: 'waiting' })
  t.has(routeStatusOf(ROUTE, { members: [], feeds: [] }).instance('g1'), { state: 'waiting' })
})

t.test('the figures of a group are those of all balancers that serve the route', async t => {
  const { group, refusal } = routeStatusOf(ROUTE, {
    members: [member('a'), member('b'), member('c')],
    feeds: [
      feed('a', { groups: { r1: { requests: 40, errors: 10, medianMs: 10, p90Ms: 20 } } }),
      feed('b', { groups: { r1: { requests: 10, errors: 0, medianMs: 30, p90Ms: 60 } } }),
      feed('c', { refusal: 'the port is taken' })
    ]
  })
  t.same(group('r1'), { requests: 50, errors: 10, medianMs: 15, p90Ms: 30 })
  t.same(group('constructor'), { requests: 0, errors: 0, medianMs: null, p90Ms: null })
  t.equal(refusal, 'c: the port is taken')
})

t.test('an operator cannot take a port of the balancers, nor a low port unless it is permitted', async t => {
  const facts = { certificates: { index: 0 }, ports: { own: [80, 8_443], permitted: ['tcp:25'] } }
  const problem = (match: string, members = [member('a')]): string =>
    routeClaimProblem(parseMatch(match), { members, feeds: [{ topic: ROUTES.name, origin: 'a', facts }] }) ?? ''
  t.same(
    ['shop.test', 'tcp:25', 'tcp:5432'].map(match => problem(match)),
    ['', '', '']
  )
  t.match(problem('tcp:80'), /use a route with a host name/)
  t.match(problem('tcp:8443'), /use a route with a host name/)
  t.match(problem('tcp:22'), /add tcp:22 to the "tcpPermitted" setting of the nginx role/)
  t.match(problem('shop.test', [member('a', true, [ROUTES.name])]), /upgrade finish/)
})
