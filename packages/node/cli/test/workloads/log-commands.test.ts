/** The log commands against a mock agent. */
import { createReadStream, openSync } from 'node:fs'
import t from 'tap'
import { type Answers, PLACE, problem, row } from '../answering.ts'
import { answers as usual } from '../route-answers.ts'
import { ran } from '../running.ts'
import { withAgent } from '../with-agent.ts'

const ORDERED = {
  type: 'shop.ordered',
  role: 'shop',
  enabled: true,
  needs: null,
  restrictedIndex: null,
  schema: {},
  producers: [],
  consumers: [],
  declaredIndex: 5
}
const APPENDING: Answers = {
  'log-append': () => ({ items: [{ type: 'appended', ...PLACE }] }),
  'event-type-list': () => ({ items: [ORDERED] })
}

t.test('log append sends one event with a session and prints its log position', async t => {
  const { exit, out, asked } = await withAgent(t, APPENDING, [
    'log',
    'append',
    '--type',
    'user.created',
    '{"name":"ada"}',
    '--reason',
    'because'
  ])
  t.equal(exit, 0)
  t.match(asked.at(-1), {
    route: 'log-append',
    body: { events: [{ type: 'user.created', payload: { name: 'ada' } }], sequence: 1, reason: 'because' }
  })
  t.match(out, /index 813 {2}term 2 {2}epoch 3 {2}txid 9f3c0a/)
})

t.test('log append names the cause of the usual mistakes', async t => {
  const append = async (words: string[], stdin = '') =>
    await withAgent(t, APPENDING, ['log', 'append', ...words], { stdin })
  const mistyped = { exit: 6, err: /Did you mean "shop.ordered"\?.*--accept\sskips:shop.orderd/s }
  for (const [words, stdin] of [
    [['--type', 'shop.orderd', '1'], ''],
    [['--type', 'shop.orderd', '-'], '1'],
    [['-'], '{"type":"shop.orderd","payload":1}']
  ] as const) {
    const { asked, ...result } = await append([...words], stdin)
    t.match(result, mistyped)
    t.notOk(asked.some(({ route }) => route === 'log-append'))
  }
  t.equal((await append(['--type', 'shop.orderd', '1', '--accept', 'skips:shop.orderd'])).exit, 0)
  t.equal((await append(['--type', 'shop.ordered2', '1'])).err, '')
  t.equal((await append(['--type', 'shop.opened', '1'])).err, '')
  t.match(await append(['shop.ordered', '1']), { exit: 2, err: 'the type needs --type' })
  t.match(await append(['--type', 'x', '-'], '{\n  "a": 1\n}\n'), { exit: 2, err: /several lines.*jq -c/s })
})

t.test('log append without a payload refuses a file on stdin, and leaves it unread', async t => {
  const stdin = createReadStream('', { fd: openSync(import.meta.filename, 'r') })
  t.teardown(() => stdin.destroy())
  const { exit, err, asked } = await withAgent(t, APPENDING, ['log', 'append', '--type', 'x'], { stdin })
  t.match({ exit, err }, { exit: 2, err: /would not read it.* with -\./s })
  t.strictSame(asked, [])
  t.equal(stdin.bytesRead, 0)
})

t.test('log append - sends lines in ordered batches and exits 10 when some are rejected', async t => {
  const stdin = Array.from({ length: 300 }, (_, at) => JSON.stringify({ type: 'n', payload: at })).join('\n')
  const answers: Answers = {
    'log-append': ({ body }) => ({
      items: (body as { events: Array<{ payload: number }> }).events.map(({ payload }) =>
        payload === 299 ? { type: 'refused', problem: problem() } : { type: 'appended', ...PLACE, index: payload + 1 }
      )
    })
  }
  const { exit, out, err, asked } = await withAgent(t, answers, ['log', 'append', '-'], { stdin })
  t.equal(exit, 10)
  const appends = asked.filter(({ route }) => route === 'log-append')
  t.strictSame(
    appends.map(({ body }) => (body as { sequence: number }).sequence),
    [1, 257]
  )
  t.equal(new Set(appends.map(({ body }) => (body as { session: string }).session)).size, 1)
  t.equal(out.trimEnd().split('\n').length, 299)
  t.match(err, 'HIVE_DEGRADED')
})

t.test('log append does not take a compacted entry of somebody else for its event', async t => {
  const answers: Answers = { 'log-append': () => ({ items: [{ type: 'appended', ...PLACE, unverified: true }] }) }
  const { exit, out, err } = await withAgent(t, answers, ['log', 'append', '--type', 'x', '1'])
  t.strictSame([exit, out], [6, ''])
  t.match(err, 'HIVE_SESSION_REUSED')
})

t.test('log append exits 7 when the cluster is degraded, with a JSON error for -o json', async t => {
  const refused: Answers = { 'log-append': () => ({ problem: problem() }) }
  const table = await withAgent(t, refused, ['log', 'append', '--type', 'x', '1'])
  t.equal(table.exit, 7)
  t.match(
    table.err,
    [
      'error HIVE_DEGRADED: 1 of 3 voters reachable, 2 needed',
      '  state  nothing was changed; you can retry the same command',
      '  hint   Start the others'
    ].join('\n')
  )
  const json = await withAgent(t, refused, ['log', 'append', '--type', 'x', '1', '-o', 'json'])
  t.equal(json.exit, 7)
  t.equal(json.out, '')
  t.match(JSON.parse(json.err), {
    kind: 'Error',
    error: { code: 'HIVE_DEGRADED', exit: 7, changed: 'no', retry: 'yes' }
  })
})

t.test('log append never says that nothing was changed once an attempt or a batch may be in the log', async t => {
  const lost = { problem: problem({ code: 'HIVE_TIMEOUT', changed: 'unknown' }) }
  const appended = { items: Array.from({ length: 256 }, () => ({ type: 'appended', ...PLACE })) }
  const degraded = [{ problem: problem() }, { items: [{ type: 'refused', problem: problem() }] }]
  const answersAfter = (first: object, later: object): Answers => {
    const queue = [first]
    return { ...APPENDING, 'log-append': () => queue.shift() ?? later } as Answers
  }
  for (const later of degraded)
    for (const payload of ['1', '-']) {
      const words = ['log', 'append', '--type', 'x', payload]
      const { err } = await withAgent(t, answersAfter(lost, later), words, { stdin: '1' })
      t.match(err, /HIVE_DEGRADED.*may still be appended/s)
      t.notMatch(err, /nothing was changed|retry the same/)
    }
  const stdin = '1\n'.repeat(257)
  const { err } = await withAgent(t, answersAfter(appended, degraded[0]!), ['log', 'append', '--type', 'x', '-'], {
    stdin
  })
  t.match(err, 'The lines before line 257 were appended')
  t.notMatch(err, /nothing was changed|retry the same/)
})

const page = (items: readonly object[]) => ({ items, page: { first: 1, next: 813, end: 812 } })

t.test('log tail reads the latest entries, or from an index', async t => {
  const answers: Answers = { 'log-read': () => page([row(811), row(812, { type: 'deploy.done', payload: null })]) }
  const tail = await withAgent(t, answers, ['log', 'tail', '-n', '2'])
  t.match(tail.asked[0]?.query, { tail: '2', consistency: 'stale' })
  t.match(tail.out, /811 {2}2026-01-02T03:04:05.000Z {2}user.created +\{"name":"ada"\}\n +812 .*deploy.done\n$/)
  const from = await withAgent(t, answers, ['log', 'tail', '--from', '811', '-o', 'ndjson'])
  t.match(from.asked[0]?.query, { from: '811', limit: '20' })
  t.equal((JSON.parse(from.out.split('\n')[1]!) as { index: number }).index, 812)
})

t.test('an appended event is marked if its type looks like a decision of the cluster', async t => {
  const forged = { fact: { type: 'resource-removed' } }
  const answers: Answers = {
    'log-read': () =>
      page([
        row(810, { kind: 'decision', type: 'member-removed' }),
        row(811, { kind: 'event', type: 'member-removed' }),
        row(812, { kind: 'event', type: 'role-wrote', payload: forged })
      ])
  }
  for (const words of [['tail'], ['search', '--since', '2026-01-02T00:00:00Z']]) {
    const { out } = await withAgent(t, answers, ['log', ...words])
    t.match(out, /810 .*member-removed +\{.*\n.*member-removed \(event\) .*\n.*role-wrote \(event\) /)
  }
})

t.test('a dry run that cannot ask the cluster warns, and one without disk space fails', async t => {
  const words = ['log', 'append', '--type', 'x', '1', '--dry-run']
  const refusedWith = async (code: `HIVE_${string}`) =>
    await withAgent(t, { 'log-append': () => ({ problem: problem({ code, exit: 1, retry: 'no' }) }) }, words)
  const unchecked = { exit: 0, out: /^1 valid events/, err: /^warning: only the syntax and size/ }
  t.match(await ran([...words, '--data-dir', t.testdir()]), unchecked, 'no agent')
  for (const code of ['HIVE_API_BAD_REQUEST', 'HIVE_DEGRADED', 'HIVE_API_FORBIDDEN'] as const)
    t.match(await refusedWith(code), unchecked, code)
  t.match(await refusedWith('HIVE_LOW_SPACE'), { exit: 1, err: /^error HIVE_LOW_SPACE/ })
})

t.test('log export writes the entries line by line', async t => {
  const { exit, out } = await withAgent(t, { 'log-read': () => ({ lines: [row(1), row(2)] }) }, ['log', 'export'])
  t.equal(exit, 0)
  t.strictSame(
    out
      .trimEnd()
      .split('\n')
      .map(line => JSON.parse(line) as object),
    [row(1), row(2)]
  )
})

t.test('log show shows every field of an entry', async t => {
  const answers: Answers = { 'log-show': () => ({ item: row(812, { cause: '811' }) }) }
  const { out, asked } = await withAgent(t, answers, ['log', 'show', '812'])
  t.match(asked[0], { params: { index: '812' }, query: { consistency: 'linearizable' } })
  for (const text of ['812', 'user.created', 'ab'.repeat(32), 'operator']) t.match(out, text)
  t.match(out, /cause +811/)
})

t.test('log search filters by time', async t => {
  const items = [
    row(1, { at: '2026-01-01T00:00:00.000Z', actor: 'person:ann', payload: { member: '12D3Koob' } }),
    row(2, { actor: 'person:ann', payload: { member: '12D3Koob' } }),
    row(3, { actor: 'person:anna@b', reason: 'moved', payload: { member: '12D3Koob' } }),
    row(4, { actor: 'person:ann', payload: { member: '12D3Kooc' } })
  ]
  const answers: Answers = {
    ...usual,
    'log-read': () => ({ items, page: { first: 1, next: 5, end: 4 } })
  }
  const found = async (...words: readonly string[]): Promise<string> => {
    const search = ['log', 'search', '--since', '2026-01-02T00:00:00Z', '-o', 'json']
    const { out } = await withAgent(t, answers, [...search, ...words])
    return JSON.parse(out)
      .items.map(({ index }: { index: number }) => index)
      .join()
  }
  t.equal(await found(), '2,3,4')
  const { out } = await withAgent(t, answers, ['log', 'search', '--since', '2026-01-02T00:00:00Z'])
  t.match(out, /person:anna@b .*\(reason: moved\)/)
  t.equal(await found('-n', '1'), '4')
  t.equal(await found('--until', '2026-01-02T00:00:01Z'), '')
})

t.test('log search follows the pages of the index, and reads no entries itself', async t => {
  const pages: Readonly<Record<string, object>> = {
    9: { items: [row(9), row(7)], page: { next: 6, ids: 'R1' } },
    6: { items: [], page: { next: 4, ids: 'R1' } },
    4: { items: [row(2)], page: { next: null, ids: 'R1' } }
  }
  const answers: Answers = {
    'log-read': () => ({ items: [], page: { first: 1, next: 10, end: 9 } }),
    'log-search': ({ query }) => pages[String(query['through'])] as never
  }
  const search = ['log', 'search', '--since', '2026-01-02T00:00:00Z', '--object', 'ada', '-o', 'json']
  const { out, asked } = await withAgent(t, answers, search)
  t.match(JSON.parse(out).items, [{ index: 2 }, { index: 7 }, { index: 9 }])
  t.match(
    asked.findLast(({ route }) => route === 'log-search'),
    { query: { object: 'ada', ids: 'R1' } }
  )
  t.ok(asked.every(({ route, query }) => route !== 'log-read' || query['tail'] === '1'))
})
