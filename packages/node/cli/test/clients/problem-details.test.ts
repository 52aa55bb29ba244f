/** What `hivemind problems` fetches for failing services, against a mock agent. */
import type { ClusterProblem } from '@hivemind/api'
import { hivemind, step } from '@hivemind/base'
import t, { type Test } from 'tap'
import { type Answers, problem, TIME } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

type Answer = ReturnType<NonNullable<Answers['role-look']>>
const item = (answer: unknown): Answer => ({ item: { role: 'any', ask: 'any', answer } })
const lines = (text: string, replica = 'shop.db.1.1'): Answer => item([{ service: 'db', replica, time: TIME, text }])
const WAYS = item({ rollback: step('Go back.'), restore: step('Restore.') })

function failing(object: string, type: string, logs: readonly string[], more = {}): ClusterProblem {
  const read = step('Read: ', hivemind`app logs ${logs}`)
  return {
    role: 'any',
    type,
    object,
    severity: 'critical',
    cause: 'it fails',
    remedy: read.text,
    steps: [read],
    since: TIME,
    nodes: ['b'],
    nodeCount: 1,
    ...more
  }
}
const crash = (service: string, number = 1, more = {}): ClusterProblem =>
  failing(`vm/shop.${service}.1.${number}`, 'guest-fails', ['shop', service], more)

async function listed(t: Test, items: readonly ClusterProblem[], answers: Record<string, Answer>, ...words: string[]) {
  const { asked, ...result } = await withAgent(
    t,
    {
      'problem-list': () => ({ items, complete: true }),
      'role-look': ({ params: { name, ask } }) => answers[`${name} ${ask}`] ?? { problem: problem() }
    },
    ['problems', ...words]
  )
  const asks = asked
    .filter(({ route }) => route === 'role-look')
    .map(({ params, query }) => ({ ask: params['ask'], on: query['on'], ...JSON.parse(query['input'] ?? '') }))
  return { ...result, asks, logAsks: asks.filter(({ on }) => on !== undefined) }
}

const ANSWERS = { 'hypervisor app-logs': lines('PANIC: \u001b[2J'), 'hivemind-deployer app-ways-back': WAYS }

t.test('the cause quotes the replica, and the remedy stands between a rollback and a restore', async t => {
  const { out, logAsks } = await listed(t, [crash('db')], ANSWERS)
  t.match(out.split('\n').slice(1), [
    /^ +it fails; it logs: PANIC: {2}\[2J$/,
    /^ +\S+ Go back\. Read: hivemind app logs shop db\. Restore\.$/
  ])
  t.strictSame(logAsks, [
    {
      ask: 'app-logs',
      on: 'b',
      app: 'shop',
      services: ['db'],
      replica: 'shop.db.1.1',
      tail: 400,
      since: '2026-01-02T03:03:05.000Z'
    }
  ])
  const [shown] = JSON.parse((await listed(t, [crash('db')], ANSWERS, '-o', 'json')).out).items
  t.equal(shown.steps[1].text, 'Read: hivemind app logs shop db.', 'a step ends before the next one begins')
  t.match(shown, { cause: /^it fails$/, logged: [{ replica: 'shop.db.1.1', text: 'PANIC' }] })
})

t.test('details that cannot be fetched are left out without an error', async t => {
  const { exit, out, err } = await listed(t, [crash('db')], {})
  t.strictSame([exit, err], [0, ''])
  t.match(out, /it fails\n +\S+ Read: hivemind app logs shop db\n$/)
})

t.test('a node that answers with something else than lines hides no problem', async t => {
  const timeless = { service: 'db', replica: 'shop.db.1.1', text: 'PANIC' }
  for (const answer of [[null], [{}], 7, [timeless, timeless]])
    t.match(await listed(t, [crash('db')], { 'hypervisor app-logs': item(answer) }), { exit: 0, out: /it fails\n/ })
})

t.test('a reader who may not read logs does not ask for them, and learns who can go back', async t => {
  const marked = (one: ClusterProblem) => ({
    ...one,
    steps: one.steps?.map(step => ({ ...step, needs: 'operator' as const }))
  })
  const all = [crash('db'), failing('app/shop/web', 'replicas-missing', ['shop', 'web'])].map(marked)
  const { out, asks } = await listed(t, all, ANSWERS)
  t.strictSame(
    asks.map(({ ask }) => ask),
    ['app-ways-back', 'app-ways-back']
  )
  t.match(out, '[needs an operator] Go back.')
})

t.test('of hundreds of crashed replicas, one of each of the first eight services is read', async t => {
  const all = Array.from({ length: 300 }, (_, at) => crash(`s${Math.floor(at / 10)}`, at))
  const { asks, logAsks } = await listed(t, all, ANSWERS)
  t.strictSame(
    logAsks.map(({ replica }) => replica).sort(),
    [0, 1, 2, 3, 4, 5, 6, 7].map(at => `shop.s${at}.1.${10 * at}`)
  )
  t.equal(asks.length, 16)
})

t.test('an effect gets no way back, and is read only if it has another service than its cause', async t => {
  const causedBy = { role: 'any', type: 'guest-fails', object: 'vm/shop.db.1.1' }
  const { asks, out } = await listed(
    t,
    [
      failing('app/shop/db', 'replicas-missing', ['shop', 'db'], { causedBy }),
      crash('web', 1, { causedBy }),
      failing('route/shop', 'server-errors', ['shop'], { causedBy }),
      crash('db'),
      crash('muted', 1, { severity: 'info' }),
      failing('app/blog', 'release-failed', ['blog', 'web'])
    ],
    ANSWERS
  )
  t.strictSame(asks.map(({ ask, service, replica }) => `${ask} ${service ?? replica}`).sort(), [
    'app-logs shop.db.1.1',
    'app-logs shop.web.1.1',
    'app-ways-back db'
  ])
  t.match(out, /vm\/shop\.web\.1\.1: it fails \(on b\); \S+ logs: PANIC/)
})

t.test('behind a route, only errors count, from at most three nodes that answer and have replicas', async t => {
  const nodes = [...'abcdef'].map(on => ({ on, name: on, reachable: on !== 'a', hasReplicas: on !== 'b' }))
  const places = { 'hivemind-deployer app-logs': item({ selection: { app: 'shop', services: [] }, nodes }) }
  const route = [failing('route/shop', 'server-errors', ['shop'])]
  const { out, logAsks } = await listed(t, route, { ...places, 'hypervisor app-logs': lines('KeyError: cart') })
  t.strictSame(logAsks.map(({ on }) => on).sort(), ['c', 'd', 'e'])
  t.match(out, 'it fails; shop.db.1.1 logs: KeyError: cart')
  t.notMatch((await listed(t, route, { ...places, 'hypervisor app-logs': lines('GET /') })).out, 'logs: ')
})

t.test('a node that never finishes its answer does not hold the list back', async t => {
  async function* silence() {
    yield { value: 1 }
    await new Promise(() => {})
  }
  const answers = { ...ANSWERS, 'hypervisor app-logs': { lines: silence() } }
  t.match(await listed(t, [crash('db')], answers), { exit: 0, out: /it fails\n.*Go back/ })
})
