import { readDefinition, SHADOW, type ShadowDefinition } from '@hivemind/contracts'
import t from 'tap'
import { readAnswer } from '../../src/shadow/comparison/answers.ts'
import { Examiner } from '../../src/shadow/examiner.ts'
import { Tally } from '../../src/shadow/tally.ts'
import type { TappedRequest } from '../../src/taps/tap-queue.ts'
import { route } from '../nginx.ts'

interface Reply {
  readonly status?: number
  readonly location?: string
  readonly body?: unknown
}
/** A request, and the answers of an old instance and of the clone. */
type Step = readonly [line: string, old: Reply, own: Reply, more?: More]
interface More extends Partial<TappedRequest> {
  /** What old instances answer to the copies, in turn. */
  readonly later?: readonly Reply[]
}

const DEFINITION = readDefinition(SHADOW, {
  route: 'shop',
  to: ['service:next'],
  until: '2999-01-01T00:00:00Z',
  isolated: true
}) as ShadowDefinition

const textOf = ({ body = '' }: Reply): string => (typeof body === 'string' ? body : JSON.stringify(body))
const answerOf = (reply: Reply) => ({
  ms: 1,
  instanceMs: 1,
  ...readAnswer({
    status: reply.status ?? 200,
    headers: { location: reply.location },
    cookies: [],
    body: Buffer.from(textOf(reply))
  })
})

/** @returns the fields that have differed or were not judged, and what the clone was asked for last */
async function examine(...steps: readonly Step[]) {
  const tally = new Tally()
  const result = { fields: [] as string[], unjudged: [] as string[], asked: '', counts: tally.counts }
  let replies: readonly [old: readonly Reply[], own: Reply] = [[], {}]
  const examiner = new Examiner(
    {
      definition: () => DEFINITION,
      route: () => route('shop', '/', 'service:shop'),
      askOld: async (_, turn) => answerOf(replies[0][(turn - 1) % replies[0].length] ?? {}),
      askCandidate: async ({ target }, ids) => {
        result.asked = ids.translate(target)
        return answerOf(replies[1])
      }
    },
    tally
  )
  for (const [line, old, own, more] of steps) {
    replies = [more?.later ?? [old], own]
    const [method, target] = line.split(' ')
    const request = {
      name: line,
      method,
      target,
      status: old.status ?? 200,
      startMs: Date.now(),
      answer: { body: textOf(old) },
      variables: { upstream_http_location: old.location },
      ...more
    } as unknown as TappedRequest
    const finding = await (method === 'GET' ? examiner.read(request) : examiner.write(request))
    if (finding === null || typeof finding === 'string') throw new Error(`${line} was not compared`)
    result.fields.push(...finding.odd.keys())
    result.unjudged.push(...finding.unjudged)
  }
  return result
}

const get = (path: string, old: unknown, own: unknown): Step => [`GET ${path}`, { body: old }, { body: own }]
const create = (old: object, own: object): Step => [
  'POST /orders',
  { status: 201, body: old },
  { status: 201, body: own }
]
const redirect = (old: string, own: string): Step => [
  'POST /order',
  { status: 302, location: old },
  { status: 302, location: own }
]
const JUMP = create({ id: 5 }, { id: 35 })
const UUID = '7c9863c9-1696-4fca-bc90-06a05e5ca93e'
const OWN_UUID = 'e3b8a08b-126d-42e4-bbfb-26965d00da39'

t.test('the ids of new rows are paired with those of the clone', async t => {
  const both = (id: number): Reply => ({ status: 201, location: `/orders/${id}`, body: { id } })
  const cases: Readonly<Record<string, readonly Step[]>> = {
    'behind a random id': [
      redirect(`/orders/${UUID}`, `/orders/${OWN_UUID}`),
      get(`/orders/${UUID}`, { id: 5 }, { id: 35 })
    ],
    'in redirects': [redirect('/orders/5', '/orders/35'), redirect('/orders/6', '/orders/36')],
    'in a header and the body': [
      ['POST /orders', both(5), both(35)],
      ['POST /orders', both(6), both(36)]
    ],
    'in a list with old rows': [JUMP, get('/orders', [{ id: 4 }, { id: 5 }], [{ id: 4 }, { id: 35 }])],
    'in other rows': [JUMP, get('/bills/1', { order_id: 5, url: '/orders/5' }, { order_id: 35, url: '/orders/35' })],
    'in a page': [JUMP, get('/', '<a href="/orders/5">Order 5</a>', '<a href="/orders/35">Order 35</a>')]
  }
  for (const [title, steps] of Object.entries(cases)) {
    const { fields, unjudged } = await examine(...steps)
    t.strictSame([...fields, ...unjudged], [], title)
  }
})

t.test('a pair of ids hides no other difference in numbers', async t => {
  const cases: Readonly<Record<string, readonly [field: string, ...Step[]]>> = {
    'a price': ['paid', JUMP, get('/orders/5', { id: 5, paid: 5 }, { id: 35, paid: 35 })],
    'one id for two rows': ['id', JUMP, create({ id: 6 }, { id: 35 })],
    'two ids for one row': ['id', JUMP, get('/orders/5', { id: 5 }, { id: 36 })],
    'a row that nobody has made': ['id', get('/orders/first', { id: 5 }, { id: 6 })],
    'too long a jump': ['id', create({ id: 5 }, { id: 70 })],
    'a number that does not rise': [
      '(header location)',
      redirect('/step/2', '/step/3'),
      redirect('/step/2', '/step/3')
    ],
    'the rest of a link': ['url', JUMP, get('/', { url: '/orders/5?n=5' }, { url: '/orders/35?n=35' })]
  }
  for (const [title, [field, ...steps]] of Object.entries(cases))
    t.strictSame((await examine(...steps)).fields, [field], title)
})

t.test('an id without a pair is reported as such, which rules out the verdict "same"', async t => {
  const cases: Readonly<Record<string, readonly [field: string, ...Step[]]>> = {
    'an old row': ['[].id', JUMP, get('/orders', [{ id: 4 }, { id: 5 }], [{ id: 34 }, { id: 35 }])],
    'another table': ['id', JUMP, get('/items/5', { id: 5 }, { id: 35 })],
    'the wrong owner': ['user.id', create({ id: 5, user: { id: 7 } }, { id: 35, user: { id: 8 } })],
    'a lower id': ['id', create({ id: 5 }, { id: 4 })]
  }
  for (const [title, [field, ...steps]] of Object.entries(cases))
    t.strictSame((await examine(...steps)).unjudged, [`${field} (unpaired ID)`], title)
})

t.test('a clone is asked for its own ids of new rows, and for all other numbers as they are', async t => {
  const { asked } = await examine(JUMP, get('/orders/5/items/5?order_id=5&orderId=6&page=5', '', ''))
  t.equal(asked, '/orders/35/items/5?order_id=35&orderId=6&page=5')
})

const overlapping = ([line, old, own]: Step, body = ''): Step => [
  line,
  old,
  own,
  { overlapsWrite: true, endMs: Infinity, body }
]

t.test('two orders that are swapped touch only the answers that show both', async t => {
  const { fields, unjudged, asked } = await examine(
    overlapping(create({ id: 6 }, { id: 5 })),
    overlapping(create({ id: 5 }, { id: 6 })),
    get(
      '/orders',
      [
        { id: 5, paid: 10 },
        { id: 6, paid: 20 }
      ],
      [
        { id: 5, paid: 20 },
        { id: 6, paid: 10 }
      ]
    ),
    create({ id: 7 }, { id: 7 }),
    get('/orders/7', { id: 7 }, { id: 7 })
  )
  t.strictSame([fields, unjudged, asked], [[], ['[].paid'], '/orders/7'])
})

t.test('either of two overlapping edits may win, but one of them must', async t => {
  const edits = ['title=Red+mug', 'title=Blue+mug'].map(body => overlapping(['PUT /item', {}, {}], body))
  const showing = async (title: string) => await examine(...edits, get('/item', { title: 'Red mug' }, { title }))
  t.strictSame([(await showing('Blue mug')).fields, (await showing('Mug')).fields], [[], ['title']])
})

t.test('a clone that sells the last item to the other buyer has missed a write', async t => {
  const buy = (old: number, own: number): Step => overlapping(['POST /buy', { status: old }, { status: own }])
  t.equal((await examine(buy(409, 200), buy(200, 409))).counts.lostWrites, 1)
  t.equal((await examine(buy(200, 409), buy(200, 409))).counts.lostWrites, 0)
})

t.test('a value that a later write has changed is no noise, unlike one that differs between instances', async t => {
  const cart = (total: number, host: string): Reply => ({ body: { total, host } })
  const later = [cart(0, 'b'), cart(0, 'a')]
  t.strictSame((await examine(['GET /cart', cart(5, 'a'), cart(6, 'c'), { later }])).fields, ['total'])
})
