/** From findings to the problems of the cluster: without flapping, within their limits, and merged. */
import { createHash } from 'node:crypto'
import t from 'tap'
import { Debounce, type NodeProblem } from '../../src/monitoring/finding.ts'
import { isOfDisabledRole, mayReport, mergeProblems } from '../../src/monitoring/merge.ts'
import { decodeProblems } from '../../src/monitoring/problem-decoding.ts'
import { encodeProblems } from '../../src/monitoring/problem-fact.ts'
import { recentUpdate, roleFindings } from '../../src/roles/role-reports.ts'
import { expositionText } from '../../src/status/metrics.ts'

const FINDING = {
  role: 'nginx',
  type: 'no-instance',
  object: 'route/shop',
  severity: 'warning',
  cause: 'it has none',
  remedy: 'Start one.'
} as const
const PROBLEM: NodeProblem = { ...FINDING, since: 5 }

t.test('a finding is a problem when it lasts, and one problem while it comes and goes', async t => {
  // A character for each check: x if it is found, and if it is listed.
  for (const [found, listed] of [
    ['x.......', '........'],
    ['xx......', '........'],
    ['xxx.....', '..xxx...'],
    ['xxxxxxxx', '..xxxxxx'],
    ['x.x.x..x', '..xxxxxx'],
    ['x...x...', '........'],
    ['xxx...xx', '..xxx...']
  ] as const) {
    const debounce = new Debounce()
    const shown = [...found].map((mark, at) => debounce.update(mark === 'x' ? [FINDING] : [], at * 5_000, at * 5_000))
    t.equal(shown.map(({ length }) => (length === 1 ? 'x' : '.')).join(''), listed, found)
    t.ok(shown.flat().every(({ since }) => since === 0))
  }
})

t.test('a problem from before a restart stays until the checks could have found it again', async t => {
  const debounce = new Debounce()
  debounce.restore([PROBLEM, { ...PROBLEM, object: 'route/repaired' }], 30_000)
  t.equal(debounce.update([], 25_000, 25_000).length, 2)
  t.same(debounce.update([FINDING], 30_000, 30_000), [PROBLEM], 'with the time at which it began')
})

t.test('equal problems of many nodes are one, with the worst cause and the first time', async t => {
  const reports = Array.from({ length: 40 }, (_, at) => ({
    node: `n${at}`,
    problems: [at === 30 ? ({ ...PROBLEM, severity: 'critical', cause: 'worst', since: 9 } as const) : PROBLEM]
  }))
  const [merged, ...others] = mergeProblems(reports)
  t.match(merged, { severity: 'critical', cause: 'worst', since: 5, nodeCount: 40, nodes: { 0: 'n30', length: 16 } })
  t.same(others, [])
})

t.test('a node that does not vote reports only about itself and the roles that it holds', async t => {
  const control = {
    voters: ['A'],
    members: new Map([
      ['A', { id: 'A', name: 'a' }],
      ['B', { id: 'B', name: 'b' }]
    ]),
    grants: new Map(),
    roles: new Map([
      ['nginx', { holders: 0, members: [], changedIndex: 1 }],
      ['fleet', { holders: 1, members: [] }]
    ])
  } as never
  for (const [role, type, object, expected] of [
    ['nginx', 'no-instance', 'route/shop', true],
    ['fleet', 'below-minimum', 'pool/web', false],
    ['', 'role-failing', 'role/nginx', true],
    ['', 'role-failing', 'role/fleet', false],
    ['', 'disk-full', 'node/b', true],
    ['', 'disk-full', 'node/a', false],
    ['', 'relayed', 'node/b', true],
    ['', 'expires-soon', 'access-token/ci', false],
    ['', 'unreachable', 'node/b', false],
    ['', 'no-quorum', 'cluster', false],
    ['', 'more-problems', 'cluster', false]
  ] as const)
    t.equal(mayReport(control, 'B' as never, { ...PROBLEM, role, type, object }), expected, `${type} ${object}`)
})

t.test('problems that do not fit into the fact of a node are counted, and the worst are kept', async t => {
  const noise = (at: number): string => createHash('sha512').update(String(at)).digest('base64')
  const many = Array.from(
    { length: 300 },
    (_, at): NodeProblem => ({
      ...PROBLEM,
      object: `route/r${at}`,
      cause: noise(at),
      severity: at === 299 ? 'critical' : 'warning'
    })
  )
  const fact = encodeProblems('b', many)
  const read = decodeProblems(fact, 'b', 0)
  t.ok(fact.length <= 4_096)
  t.equal(read[0]?.object, 'route/r299')
  t.equal(read.at(-1)?.cause, `node b has ${301 - read.length} more problems than are listed`)
  t.same(decodeProblems(encodeProblems('b', [PROBLEM]), 'b', 0), [PROBLEM])
})

t.test('steps push no problem out of the fact of a node, and a long remedy stays whole', async t => {
  const many = Array.from({ length: 100 }, (_, at): NodeProblem => {
    const text = 'x'.repeat(at === 0 ? 401 : 400)
    const word = createHash('sha512').update(String(at)).digest('base64')
    return { ...PROBLEM, object: `route/r${at}`, since: at, remedy: text, steps: [{ text, command: [word] }] }
  })
  const sent = (problems: readonly NodeProblem[]) => decodeProblems(encodeProblems('b', problems), 'b', 0)
  t.strictSame(
    sent(many).map(({ remedy }) => remedy),
    many.map(({ remedy }) => remedy)
  )
  t.same(sent(many.slice(0, 5)), many.slice(0, 5), 'steps stay while there is room')
})

t.test('a name or a series that comes twice does not spoil a scrape', async t => {
  const family = {
    name: 'x',
    type: 'gauge',
    about: 'a\nb',
    samples: [
      [{ k: '"' }, 1],
      [{ k: '"' }, 2]
    ]
  } as const
  t.equal(
    expositionText([family, { ...family, about: 'other' }]),
    '# TYPE hivemind_x gauge\n# HELP hivemind_x a\\nb\nhivemind_x{k="\\""} 1\n# EOF\n'
  )
})

t.test('for a day after an update, the problem of a role names it and advises the rollback', async t => {
  const role = { id: 'job', version: '1.1.0', previous: { version: '1.0.0' }, changedAt: 0 }
  const status = { state: 'failing', problem: 'no disk', crashes: 0 } as never
  const [found] = roleFindings('job', 'a', status, false, recentUpdate(role as never, 1_000))
  t.equal(found?.cause, 'role job fails: no disk (after its update from 1.0.0 to 1.1.0)')
  t.equal(
    found?.remedy,
    'See hivemind role doctor job and hivemind role logs job --on a. ' +
      'If the update is the cause, roll back: hivemind role update job --rollback'
  )
  for (const other of [{ previous: undefined }, { update: {} }, { changedAt: -86_400_000 }])
    t.equal(recentUpdate({ ...role, ...other } as never, 1_000), null)
})

t.test('the problems of a disabled role end at once, also those from before a restart', async t => {
  const problemsOf = (name: string): NodeProblem[] => [
    { ...PROBLEM, role: name },
    { ...PROBLEM, role: '', type: 'role-failing', object: `role/${name}` }
  ]
  const kept = [...problemsOf('job'), { ...PROBLEM, role: '', type: 'unserved', object: 'role/gone' }]
  const debounce = new Debounce()
  debounce.restore([...kept, ...problemsOf('gone')], 30_000)
  debounce.end(finding => isOfDisabledRole({ roles: new Map([['job', {}]]) } as never, finding))
  t.strictSame(debounce.update([], 0, 0), kept)
})
