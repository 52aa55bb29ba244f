import t from 'tap'
import {
  type FieldTally,
  NO_ANSWER_FIELD,
  type PathTally,
  SHADOW,
  SHADOW_TALLIES,
  type ShadowReport,
  type ShadowTally,
  shadowFactName,
  shadowReport,
  timeClassOf,
  UNPAIRED_ID
} from '../src/index.ts'

const CALM: ShadowTally = {
  version: 1,
  problem: '',
  compared: 3_000,
  differing: 0,
  unsteady: 0,
  checking: 0,
  dropped: 0,
  writes: 0,
  lostWrites: 0,
  skippedWrites: 0,
  waiting: 0,
  unjudged: 0,
  healthChecks: 0,
  extraRequests: 0,
  paths: [],
  oldTimes: {},
  candidateTimes: {},
  fields: []
}
const row = (differing: number, confirmed: number, noise: number, field = 'price', path = 'GET /'): FieldTally => ({
  path,
  field,
  differing,
  confirmed,
  noise,
  unjudged: 0
})
const unjudged = (answers: number, field = 'price'): FieldTally => ({ ...row(0, 0, 0, field), unjudged: answers })
const path = (name: string, requests: number, compared: number, slower = 0): PathTally => ({
  path: name,
  requests,
  compared,
  slower
})
const HOME = path('GET /', 3_000, 3_000)

/** @param tallies - of each balancer; null for one that has published none */
function reportOf(...tallies: ReadonlyArray<Partial<ShadowTally> | null>): ShadowReport {
  const members = tallies.map((_, at) => ({
    id: `${at}`,
    name: `b${at}`,
    reachable: true,
    publishes: [SHADOW_TALLIES.name]
  }))
  const feeds = tallies.map((tally, at) => ({
    topic: SHADOW_TALLIES.name,
    origin: `${at}`,
    facts: { [shadowFactName('R1')]: tally && { ...CALM, ...tally } }
  }))
  return shadowReport({ id: 'R1', version: 1, definition: { answers: 3_000 } }, { members, feeds })
}

const spread = Array.from({ length: 12 }, (_, at) => row(1, 0, 0, `field${at}`))
const WAIT = 'too little traffic'
const CASES: ReadonlyArray<readonly [string, Partial<ShadowTally>, ShadowReport['verdict']]> = [
  ['enough equal answers', {}, 'same'],
  ['one answer too few', { compared: 2_999 }, WAIT],
  ['most copies dropped', { dropped: 3_001 }, WAIT],
  ['a difference that is being repeated', { checking: 1 }, WAIT],
  ['a candidate that has gone', { problem: 'no instance' }, WAIT],
  ['two differences that did not come again', { fields: [row(2, 0, 0)] }, 'same'],
  ['one that came again', { fields: [row(1, 1, 0)] }, WAIT],
  ['three that came again, long before enough answers', { compared: 3, fields: [row(3, 3, 0)] }, 'different'],
  ['ten that did not come again', { fields: [row(10, 0, 0)] }, 'different'],
  ['as many as the noise explains', { fields: [row(30, 0, 60)] }, 'same'],
  ['many more than it explains', { fields: [row(30, 0, 2)] }, 'different'],
  ['a path whose field is noise elsewhere', { fields: [row(3, 3, 0), row(0, 0, 900, 'price', 'GET /a')] }, 'different'],
  ['another field each time', { differing: 12, fields: spread }, 'different'],
  ['another field each time, also in old answers', { differing: 12, unsteady: 9, fields: spread }, 'same'],
  ['differences after a lost write', { lostWrites: 1, fields: [row(30, 30, 0)] }, WAIT],
  ['a busy path that was not compared', { paths: [HOME, path('GET /cart', 400, 4)] }, WAIT],
  ['a rare path that was not compared', { paths: [HOME, path('GET /cart', 300, 0)] }, 'same'],
  ['some skipped writes', { skippedWrites: 900, paths: [HOME, path('POST /', 900, 0)] }, 'same'],
  ['mostly skipped writes', { skippedWrites: 3_001, paths: [HOME, path('POST /', 3_001, 0)] }, WAIT],
  ['a difference in both answers of a path', { paths: [path('GET /', 2, 2)], fields: [row(2, 0, 0)] }, WAIT],
  ['a field that is sometimes not judged', { paths: [HOME], fields: [unjudged(300)] }, 'same'],
  ['a field that is often not judged', { paths: [HOME], fields: [unjudged(3_000)] }, WAIT],
  ['one that has also differed without a race', { paths: [HOME], fields: [unjudged(2), row(1, 0, 0)] }, WAIT],
  ['an ID without a pair', { paths: [HOME], fields: [unjudged(1, `id ${UNPAIRED_ID}`)] }, WAIT],
  ['a candidate that hangs', { lostWrites: 9, dropped: 9_000, fields: [row(10, 0, 0, NO_ANSWER_FIELD)] }, 'different']
]
t.test('the verdict follows from the tally', async t => {
  for (const [title, tally, verdict] of CASES) t.equal(reportOf(tally).verdict, verdict, title)
})

t.test('the noise of one balancer explains the differences of another', async t => {
  t.equal(reportOf({ fields: [row(12, 0, 0)] }, { fields: [row(0, 0, 20)] }).verdict, 'same')
})

t.test('counts and times of balancers add up, and those that do not follow are named', async t => {
  const fast = { [timeClassOf(2)]: 80 }
  const slow = { [timeClassOf(64)]: 20 }
  t.match(reportOf({ compared: 2_000, oldTimes: fast }, { compared: 1_000, oldTimes: slow, version: 0 }, null), {
    verdict: 'same',
    compared: 3_000,
    behind: ['b1', 'b2'],
    times: { old: { medianMs: 2, p90Ms: 64 } }
  })
})

t.test('a path counts as slower if it has enough answers, and most of them are slower', async t => {
  const report = reportOf({ paths: [path('GET /', 99, 99, 50), path('GET /a', 9, 9, 9), path('GET /b', 12, 12, 9)] })
  t.strictSame([report.verdict, report.slowerPaths], ['same', ['GET /b']])
  t.match(report.reason, /twice as long for GET \/b$/)
})

t.test('a final report of 0.1.2 can be read', async t => {
  const report = {
    verdict: 'same',
    reason: '',
    compared: 9,
    differing: 1,
    unsteady: 0,
    checking: 0,
    dropped: 0,
    writes: 0,
    lostWrites: 0,
    needed: 9,
    noise: [],
    times: {},
    balancers: [],
    behind: [],
    problems: [],
    differences: [{ path: 'GET /', field: 'a', differing: 1, confirmed: 0, noise: 2, judgement: 'noise' }]
  }
  t.has(SHADOW.schema.parse({ route: 'a', to: ['service:b'], until: '2030-01-01T00:00:00Z', report }).report, {
    ...report,
    slowerPaths: { length: 0 },
    extraRequests: 0
  })
})

t.test('a final report fits its resource, and needs no balancer', async t => {
  const fields = Array.from({ length: 99 }, (_, at) => row(9, 9, 1, `${at}`.padEnd(160, 'f'), 'p'.repeat(210)))
  const paths = fields.map(({ field }) => path(field, 99, 99, 99))
  const report = reportOf({ paths, fields: fields.map(one => ({ ...one, unjudged: 9 })) })
  const definition = SHADOW.schema.parse({ route: 'a', to: ['service:b'], until: '2030-01-01T00:00:00Z', report })
  t.ok(JSON.stringify(definition).length < 16 * 1_024)
  t.strictSame(shadowReport({ id: 'R1', version: 2, definition }, { members: [], feeds: [] }), report)
})
