/** Which instances groups admit, and what a balancer says about them. */
import { type GroupsReport, MACHINE, ROUTE_GROUPS } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import * as fc from 'fast-check'
import t from 'tap'
import { limitedFacts } from '../../src/monitoring/group-reporter.ts'
import { GroupWindows, instanceStates } from '../../src/monitoring/group-reports.ts'
import { scaledService } from '../../src/monitoring/wait-reporter.ts'
import { renderConfig } from '../../src/nginx/config-text.ts'
import { instancesOf, parseWeights } from '../../src/routes/groups.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { readRoute } from '../../src/routes/route.ts'
import { selectView, type View } from '../../src/view.ts'
import { route } from '../nginx.ts'

const row = (name: string, fields: object = {}): ResourceRow => ({
  id: name,
  kind: 'route',
  name,
  definition: { host: name, to: ['service:shop'], ...fields },
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

/** One node with the guests g1 to g4. The second has the tag `canary`, and the last has not passed its check. */
function viewOf(...resources: readonly ResourceRow[]): View {
  const facts = Object.fromEntries(
    [1, 2, 3, 4].map(at => [
      `service/shop/g${at}`,
      {
        port: 80,
        protocol: 'tcp',
        tags: at === 2 ? ['canary'] : [],
        address: `10.20.0.${at}`,
        health: at === 4 ? 'unknown' : 'passing'
      }
    ])
  )
  const state: RoleState = {
    self: { id: 'a', name: 'a' },
    members: [{ id: 'a', name: 'a', addresses: ['10.0.0.1:7946'], reachable: true }],
    resources,
    feeds: [{ topic: 'services', origin: 'a', boot: 1, seq: 1, at: 1, facts }],
    degraded: false
  }
  return selectView(state, { directories: [], sockets: [], tcpPermitted: [] })
}
const admitted = ({ routes, services }: View): readonly string[] =>
  routes.map(one =>
    instancesOf(one, services)
      .map(({ address }) => address.at(-1))
      .join('')
  )
const named = (...instances: readonly string[]): object => ({ groups: [{ name: 'r1', weight: 1, instances }] })

t.test('a group has the instances that it names, those with its tag, or all others', async t => {
  const cases = [
    [named('g1', 'g3', 'g4'), '13'],
    [{ groups: [] }, ''],
    [{ groups: parseWeights('canary=1') }, '2'],
    [{ groups: parseWeights('*=1,canary=0') }, '13'],
    [{ groups: parseWeights('canary=10,*=90') }, '123']
  ] as const
  for (const [fields, expected] of cases) t.same(admitted(viewOf(row('x', fields))), [expected], JSON.stringify(fields))
})

t.test('another route to the service gets no instance that has not been admitted by name', async t => {
  t.same(admitted(viewOf(row('x', named('g1')), row('y'))), ['1', '1'])
  t.same(admitted(viewOf(row('x', { groups: parseWeights('canary=1') }), row('y'))), ['2', '123'])
})

t.test('a pool is told only of the instances that are admitted, each once', async t => {
  const view = viewOf(row('x', named('g1', 'g3')), row('y'))
  const { instances } = scaledService('shop', view, view.services, { baselineOf: () => null })
  t.same(
    instances.map(({ name }) => name),
    ['g1', 'g3']
  )
})

t.test('an instance on a machine that leaves, or on a spare, serves until another one is admitted', async t => {
  const nodes = ['1', '2']
  const facts = { port: 80, protocol: 'tcp', tags: [], health: 'passing' }
  for (const definition of [{ state: 'draining' }, { state: 'ready', spare: true }]) {
    const machine = { ...row('1'), kind: MACHINE.name, definition }
    const viewWith = (fields: object): View =>
      selectView(
        {
          self: { id: '1', name: '1' },
          resources: [machine, row('x', fields)],
          degraded: false,
          members: nodes.map(id => ({ id, name: id, addresses: [`10.0.0.${id}:7946`], reachable: true })),
          feeds: nodes.map(origin => ({
            topic: 'services',
            origin,
            boot: 1,
            seq: 1,
            at: 1,
            facts: { 'service/shop': facts }
          }))
        },
        { directories: [], sockets: [], tcpPermitted: [] }
      )
    t.same(
      [named('1'), named('1', '2'), {}].flatMap(one => admitted(viewWith(one))),
      ['1', '2', '2'],
      definition.state
    )
  }
})

t.test('a change of groups does not change the configuration of nginx', async t => {
  const settings = {
    listen: ['80'],
    grpcListen: [],
    user: null,
    lua: 'lua',
    cacheMiB: 1,
    trustedProxies: [],
    proxyProtocol: false,
    loopName: 'a'
  }
  const generation = (fields: object): string =>
    renderConfig([route('x', '/', 'service:shop', fields)], settings).generation
  t.equal(generation(named('g1')), generation({ groups: parseWeights('canary=10,*=90') }))
})

t.test('groups that make no sense are refused with the cause', async t => {
  t.match(readRoute(row('x', { to: ['http://a.test'], groups: [] })), /expected a route to a service/)
  t.match(readRoute(row('x', { groups: parseWeights('a=1,a=2') })), /a is named twice/)
  t.match(readRoute(row('x', { groups: parseWeights('a=1001') })), /^groups.0.weight/)
  t.match(readRoute(row('x', { groups: [{ name: 'a|b', weight: 1 }] })), /expected a tag/)
  t.throws(() => parseWeights('canary=0'), /all are 0/)
})

t.test('weights are read as they are written, or refused', async t => {
  const part = fc.constantFrom('a', 'b-1', '*', '=', '=1', '=90', ',', '%', '-', '.5', '\n', '|')
  await fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 6 }), parts => {
      const given = parts.join('')
      try {
        return (
          parseWeights(given)
            ?.map(({ name, weight }) => `${name}=${weight}`)
            .join() === given.replaceAll('\n', '')
        )
      } catch (error) {
        return error instanceof SyntaxError
      }
    }),
    { seed: 1, numRuns: 2_000 }
  )
  t.pass()
})

t.test('each instance of the service has a state, also one that is in no group', async t => {
  const view = viewOf(row('x', named('g1')))
  const passed = { 'service:shop': view.services['service:shop']?.slice(0, 2) ?? [] }
  const states = view.routes.flatMap(one =>
    instanceStates(one, view, {
      passed,
      serving: route => instancesOf(route, passed),
      isUsable: () => true,
      tests: {
        verdictOf: (_, { name }) => (name === 'g3' ? { state: 'failed', problem: 'status 500' } : null),
        lastTestOf: () => null
      }
    })
  )
  t.same(
    states.map(({ instance, state }) => `${instance.name} ${state}`),
    ['g1 serving', 'g2 ready', 'g3 failed', 'g4 waiting']
  )
})

t.test('a guest of a lost node does not hide the one that has got its address', async t => {
  const view = viewOf(row('x', named('g1')))
  const lost = { ...instanceAt('10.20.0.2', 80, 'z'), name: 'lost' }
  const offered = { 'service:shop': [...(view.offered['service:shop']?.slice(0, 2) ?? []), lost] }
  const states = view.routes.flatMap(one =>
    instanceStates(
      one,
      { ...view, offered },
      {
        passed: view.services,
        serving: route => instancesOf(route, view.services),
        isUsable: () => true,
        tests: { verdictOf: () => null, lastTestOf: () => null }
      }
    )
  )
  t.same(
    states.map(({ instance, state }) => `${instance.name} ${state}`),
    ['g1 serving', 'g2 ready', 'g3 ready', 'lost waiting']
  )
})

t.test('figures cover the last 60 seconds with requests, and go with their group', async t => {
  const windows = new GroupWindows()
  windows.add(['x|r1'], { 'x|r1|errors': 7, 'x|gone|errors': 1 }, 0)
  for (let second = 1; second < 60; second++) windows.add(['x|r1'], { 'x|r1|48': 8, 'x|r1|95': 2 }, second * 5_000)
  windows.add(['x|r1'], {}, 3_600_000)
  t.same(windows.figuresOf('x', 'r1'), { requests: 597, errors: 7, medianMs: 10.2, p90Ms: 100.6 })
  windows.add(['x|r1'], { 'x|r1|48': 10 }, 3_601_000)
  t.has(windows.figuresOf('x', 'r1'), { requests: 600, errors: 0 })
  windows.add([], {}, 3_602_000)
  t.has(windows.figuresOf('x', 'r1'), { requests: 0 })
})

t.test('when not all routes fit into the topic, one in a rollout is reported', async t => {
  const report = (id: string, state: 'serving' | 'ready'): GroupsReport => ({
    id,
    version: 1,
    refusal: '',
    groups: {},
    instances: { g1: { state, problem: '', open: 0 } }
  })
  const facts = limitedFacts([
    ...Array.from({ length: 9_000 }, (_, at) => report(`r${at}`, 'serving')),
    report('x', 'ready')
  ])
  t.ok('route/x/g1' in facts)
  t.ok(Object.keys(facts).length <= 8_192 && JSON.stringify(facts).length <= ROUTE_GROUPS.kiB * 1_024)
})
