/** `hivemind app logs` and the orders of `hivemind app`, against a mock agent. */
import { PassThrough } from 'node:stream'
import type { AppStatus, Plan } from '@hivemind/contracts'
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

const nodesOf = (...names: readonly string[]): Answer =>
  item({
    selection: { app: 'shop', services: [] },
    nodes: names.map(name => ({ on: name, name, reachable: true, hasReplicas: true }))
  })
const NODES = nodesOf('b')
const CAUGHT_UP = { node: 'b', value: { caughtUpAt: '' } }
const line = (replica: string, text: string, second = 0) => ({
  node: 'b',
  value: { service: 'web', replica, time: `2027-01-05T08:00:0${second}.000000000Z`, text }
})

t.test('logs shows the lines of the nodes that answer, as text only, and exits with 10', async t => {
  let reads = 0
  const app = await cluster(t, {
    'app-logs': ({ name }) => {
      if (name) return nodesOf('b', 'c')
      return reads++ % 2 === 0 ? { problem: problem({ retry: 'no' }) } : { lines: [line('two', 'up\u001b[2J')] }
    }
  })
  const { exit, out, err } = await app('logs shop')
  t.match({ exit, out, err }, { exit: 10, out: /^two \| up[ -~]+\n$/, err: /node [bc]: 1 of 3 voters/ })
  t.match(JSON.parse((await app('logs shop -o json')).out).items, [{ service: 'web', replica: 'two' }])
})

t.test('logs -f picks up a new node, and goes on after a break without repeating a line', async t => {
  const open = (...lines: readonly object[]): Answer => {
    const stream = new PassThrough({ objectMode: true })
    for (const one of [...lines, CAUGHT_UP]) stream.write(one)
    return { lines: stream }
  }
  const first = line('one', 'first', 1)
  const places = inTurn(NODES, nodesOf('b', 'c'))
  const resumed = () => open(first, line('one', 'second', 2))
  let reads = 0
  const app = await cluster(t, {
    'app-logs': ({ name, since }) => {
      if (name) return places()
      if (reads++ === 0) return { lines: [first, CAUGHT_UP] }
      return since === first.value.time ? resumed() : open(line('two', 'new'))
    }
  })
  const stop = new AbortController()
  const seen = new Set<string>()
  const { exit, out } = await app('logs shop -f', {
    stop: stop.signal,
    onOut: text => seen.add(text).size === 3 && stop.abort()
  })
  t.same([exit, out.trim().split('\n').sort()], [0, ['one | first', 'one | second', 'two | new']])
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

t.test('logs is refused if a deployer of 0.1.8 knows no hypervisor that keeps logs', async t => {
  const app = await cluster(t, { 'app-logs': () => item(null) })
  t.match(await app('logs shop'), { exit: 6, err: /no hypervisor keeps logs/ })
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
