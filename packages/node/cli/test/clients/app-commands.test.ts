/** `hivemind app logs` and the orders of `hivemind app`, against a mock agent. */
import { PassThrough } from 'node:stream'
import type { AppStatus, PlacedReplica, Plan } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { type Answers, type Asked, answering, problem, teamRole } from '../answering.ts'
import { ran } from '../running.ts'

type Answer = ReturnType<NonNullable<Answers['role-ask']>>
type Input = Readonly<Record<string, unknown>>

const item = (answer: unknown): Answer => ({ item: { role: 'hivemind-deployer', ask: 'any', answer } })
const GONE = { problem: problem({ status: 404, code: 'HIVE_ROLE_DECLINED', exit: 5, retry: 'no' }) }

/** @returns a function that runs `hivemind app` there */
async function cluster(t: Test, asks: Readonly<Record<string, (input: Input) => Answer>>, more: Answers = {}) {
  const answer = ({ params: { ask = '' }, query, body }: Asked): Answer =>
    asks[ask]?.((body as { input?: Input } | undefined)?.input ?? JSON.parse(query['input'] ?? '{}')) ?? GONE
  const agent = await answering({ 'role-ask': answer, 'role-look': answer, ...more })
  t.teardown(agent.close)
  return async (line: string, given?: Parameters<typeof ran>[1]) =>
    await ran(['app', ...line.split(' '), '--addr', agent.addr], given)
}

const inTurn = (...answers: readonly Answer[]) => {
  const left = [...answers]
  return (): Answer => (left.length > 1 ? left.shift() : left[0]) ?? GONE
}

const PLAN: Plan = {
  app: 'shop',
  version: 5,
  release: 2,
  changed: true,
  services: [],
  exposed: [],
  needsAdmin: [],
  refusals: [],
  notes: []
}
const shown = (fields: Partial<AppStatus>): Answer =>
  item({
    app: 'shop',
    version: 5,
    state: 'settled',
    wanted: 2,
    serving: 2,
    services: [],
    replicas: [],
    exposed: [],
    releases: [],
    ...fields
  })
const failed = (release: number) =>
  [
    {
      release,
      state: 'failed',
      origin: 'apply',
      author: '',
      at: '',
      changed: [],
      reason: 'crash',
      replica: '',
      verdict: ''
    }
  ] as const

t.test('scale waits for the new replicas, also after a release that has failed', async t => {
  const inputs: Input[] = []
  const after = { wanted: 3, releases: failed(3) }
  const show = t.captureFn(inTurn(shown({ ...after, state: 'incomplete' }), shown(after)))
  const app = await cluster(t, {
    'app-scale': input => {
      inputs.push(input)
      return item(PLAN)
    },
    'app-show': show
  })
  t.match(await app('scale shop web=5 worker=0'), { exit: 0, out: /release 2 of shop serves/ })
  const input = { name: 'shop', replicas: { web: 5, worker: 0 } }
  t.same([inputs, show.calls.length], [[input, input], 2], 'the dry run comes first')
})

t.test('a rollback or restart whose order times out is not advised to be repeated', async t => {
  const late = { problem: problem({ code: 'HIVE_TIMEOUT', changed: 'unknown', hint: 'Try again.' }) }
  for (const verb of ['rollback', 'restart']) {
    const app = await cluster(t, { [`app-${verb}`]: inTurn(item(PLAN), late) })
    const { err } = await app(`${verb} shop`)
    t.match(err, /do not simply retry.*See the outcome with: hivemind app history shop/s, verb)
  }
})

t.test('a rollback, restart or promotion that does not serve exits with 1', async t => {
  for (const verb of ['rollback', 'restart', 'promote']) {
    const app = await cluster(t, {
      [`app-${verb}`]: () => item(PLAN),
      'app-show': () => shown({ serving: 1, state: 'incomplete', releases: failed(2) })
    })
    const { exit, out } = await app(`${verb} shop -o json`)
    t.match([exit, JSON.parse(out).item], [1, { outcome: 'rolled-back', reason: 'crash' }], verb)
  }
})

t.test('a wrong count or release is refused before anything is sent', async t => {
  const app = await cluster(t, {})
  for (const line of ['scale shop 5', 'scale shop web=-1', 'rollback shop last'])
    t.match(await app(line), { exit: 2 }, line)
})

t.test('remove waits until the application is gone, and says what stays', async t => {
  const app = await cluster(t, {
    'app-remove': () => item({ ...PLAN, notes: ['these volumes keep their data'] }),
    'app-show': inTurn(shown({ state: 'removing' }), GONE)
  })
  t.match(await app('remove shop --yes'), { exit: 0, out: 'shop is removed\nthese volumes keep their data\n' })
})

const UNKNOWN_ASK = { problem: problem({ status: 400, code: 'HIVE_ROLE_ASK', exit: 2, retry: 'no' }) }
const replica = (name: string): PlacedReplica => ({ name, service: 'web', state: 'serving', on: 'b', vm: name })
const line = (text: string, second = 0) => ({ node: 'b', value: { time: `2027-01-05T08:00:0${second}Z`, text } })

t.test('logs shows the lines of the nodes of 0.1.2 that answer, as text only, and exits with 10', async t => {
  const app = await cluster(t, {
    'app-logs': () => UNKNOWN_ASK,
    'app-replicas': () => item(['one', 'two'].map(replica)),
    logs: ({ vm }) => (vm === 'one' ? { problem: problem({ retry: 'no' }) } : { lines: [line('up\u001b[2J')] })
  })
  const { exit, out, err } = await app('logs shop')
  t.match({ exit, out, err }, { exit: 10, out: /^two \| up[ -~]+\n$/, err: /one: 1 of 3 voters/ })
  t.match(JSON.parse((await app('logs shop -o json')).out).items, [{ service: 'web', replica: 'two' }])
})

t.test('logs -f picks up a new replica, and goes on after a break without repeating a line', async t => {
  const open = (...lines: readonly object[]): Answer => {
    const stream = new PassThrough({ objectMode: true })
    for (const one of lines) stream.write(one)
    return { lines: stream }
  }
  const one = inTurn({ lines: [line('first', 1)] }, open(line('first', 1), line('second', 2)))
  const app = await cluster(t, {
    'app-logs': () => item(null),
    'app-replicas': inTurn(item([replica('one')]), item(['one', 'two'].map(replica))),
    logs: ({ vm }) => (vm === 'one' ? one() : open(line('new')))
  })
  const stop = new AbortController()
  const seen = new Set<string>()
  const { exit, out } = await app('logs shop -f', {
    stop: stop.signal,
    onOut: text => seen.add(text).size === 3 && stop.abort()
  })
  t.same([exit, out.trim().split('\n').sort()], [0, ['one | first', 'one | second', 'two | new']])
})

const NODES = item({
  selection: { app: 'shop', services: [] },
  nodes: [{ on: 'b', name: 'b', reachable: true, hasReplicas: true }]
})

t.test('logs resumes a stream that breaks between lines of the same time, and shows each once', async t => {
  const time = '2027-01-05T08:00:00.000000000Z'
  const lines = ['x', 'x', 'y'].map(text => ({ node: 'b', value: { replica: 'one', time, text } }))
  const broken = { lines: [...lines.slice(0, 2), { node: 'b', problem: problem({ retry: 'no' }) }] }
  const app = await cluster(t, {
    'app-logs': ({ name, since }) => (name ? NODES : since === time ? { lines } : broken)
  })
  const { exit, out } = await app('logs shop')
  t.same([exit, out], [0, 'one | x\none | x\none | y\n'])
})

t.test('logs selects and orders the lines of nodes of 0.1.2 itself, and refuses --release', async t => {
  const app = await cluster(t, {
    'app-logs': () => UNKNOWN_ASK,
    'app-replicas': () => item(['one', 'two'].map(replica)),
    logs: ({ vm }) => ({ lines: (vm === 'one' ? [1, 3] : [2, 4]).map(second => line('up', second)) })
  })
  const { out } = await app('logs shop -t --since 2027-01-05T08:00:02Z --until 2027-01-05T09:00:04+01:00')
  t.equal(out, '2027-01-05T08:00:02.000Z two | up\n2027-01-05T08:00:03.000Z one | up\n')
  t.match(await app('logs shop --release 1'), { err: /upgrade finish/ })
})

t.test('logs refuses times that make no sense', async t => {
  const app = await cluster(t, {})
  for (const options of ['--since soon', '--since 1h --until 2h', '-f --until 1h', '--release 0'])
    t.match(await app(`logs shop ${options}`), { exit: 2 }, options)
})

t.test('the reason of a failure is shown while the cluster still goes back', async t => {
  const app = await cluster(t, {
    'app-restart': () => item(PLAN),
    'app-show': () => shown({ serving: 1, state: 'rolling-back', releases: failed(2) })
  })
  t.match(await app('restart shop --wait 1ms'), { err: /release 2 has failed: crash/ })
})

t.test('the command of a team comes before ours of the same name', async t => {
  const own = {
    name: 'app restart',
    about: 'Ours.',
    examples: [],
    ask: 'own',
    reads: false,
    columns: [],
    fields: [],
    arguments: []
  }
  const app = await cluster(t, { own: () => item('of the team') }, teamRole('shop', [own]))
  t.match(await app('restart'), { exit: 0, out: /of the team/ })
})
