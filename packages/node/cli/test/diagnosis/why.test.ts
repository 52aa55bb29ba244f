/** `hivemind why` against a mock agent. */
import t from 'tap'
import { problem } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const step = (text: string, index: number) => ({ text, index, at: '2030-01-01T12:00:00.000Z' })
const noRoles = { 'role-list': () => ({ items: [] }) }

t.test('why prints the history of each object, and escapes text that users wrote', async t => {
  const origin = { type: 'person', name: 'person:ann' }
  const stories = [{ steps: [step('It went.', 9), step('ann said \u001b[2J.', 7)], origin }]
  const items = [
    { object: 'machine/b', exists: false, stories, notes: [] },
    { object: 'node/b', exists: false, stories: [], notes: ['The log is short.'] }
  ]
  const { exit, out, asked } = await withAgent(t, { ...noRoles, why: () => ({ items }) }, ['why', 'b'])
  t.equal(exit, 0)
  t.match(asked.at(-1), { route: 'why', query: { object: 'b', zone: String } })
  t.match(out, /^machine\/b \(gone\)\n {2}It went. \(entry 9\)\n {4}ann said .*\n\nnode\/b /)
  t.match(out, /\nnode\/b \(not a member\)\n {2}The log is short.\n$/)
  t.notOk(out.includes('\u001b'))
})

t.test('an object that fails comes first, with its causes and the remedy of the deepest one', async t => {
  const cause = (...path: string[]) => ({
    object: path.at(-1),
    type: 'down',
    severity: 'critical',
    cause: 'it is \u001b[2J',
    remedy: 'Start it.',
    path
  })
  const quiet = { exists: true, stories: [], notes: [] }
  const items = [
    { ...quiet, object: 'user/shop' },
    { ...quiet, object: 'route/shop', causes: [cause('route/shop', 'service/web', 'node/b'), cause('route/shop')] }
  ]
  const { out } = await withAgent(t, { ...noRoles, why: () => ({ items }) }, ['why', 'shop'])
  t.match(out.split('\n'), [
    'route/shop',
    'critical  node/b: it is',
    'critical  route/shop: it is',
    'It depends on node/b through service/web.',
    'Start it.',
    /^$/,
    'user/shop'
  ])
  t.notOk(out.includes('\u001b'))
})

t.test('a URL is tried as the key and the name of each route that may serve it', async t => {
  const why = () => ({ problem: problem({ code: 'HIVE_NOT_FOUND', status: 404, exit: 5 }) })
  const { exit, asked } = await withAgent(t, { ...noRoles, why }, ['why', 'https://shop.test/api?a=1'])
  t.equal(exit, 5)
  t.match(
    asked.slice(-5),
    [
      'https://shop.test/api?a=1',
      'route/route-shop.test/api',
      'route/shop.test_api',
      'route/route-shop.test',
      /^route\/shop\.test$/
    ].map(object => ({ query: { object } }))
  )
})
