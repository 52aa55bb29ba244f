/** `role doctor` for a healthy role, and for the same role with one fault at a time. */
import type { Role } from '@hivemind/api'
import t from 'tap'
import { type Answers, status, TIME } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const HERE: NonNullable<Role['here']> = {
  state: 'ready',
  pid: 7,
  fence: 5,
  crashes: 0,
  lastEnd: '',
  againMs: null,
  reconciledIndex: 9,
  problem: '',
  missingPackages: [],
  missingSecrets: [],
  report: '',
  reconcilingMs: 0,
  rssBytes: 80_000_000,
  words: []
}
const WELL: Role = {
  name: 'pages',
  version: '1.0.0',
  source: { type: 'path', at: '/r' },
  holders: 0,
  members: [],
  selector: null,
  performs: [],
  requires: ['dns.records/1'],
  observes: [],
  previous: null,
  code: null,
  bootstrapRequires: [],
  unmet: [],
  degraded: 'stop',
  config: {},
  actions: [],
  templates: [],
  kinds: [],
  user: null,
  revision: 1,
  update: null,
  changedIndex: 5,
  changedAt: TIME,
  holdingCount: 1,
  holding: [{ id: '12D3Koob', name: 'b', fence: 5, reachable: true }],
  here: HERE
}
const FOUND = { name: 'pages', version: '1.0.0', enabled: '1.0.0', fits: true, differs: [] as string[] }

const answers = (role: Partial<Role>, found: Partial<typeof FOUND> = {}, over = {}): Answers => ({
  'role-show': () => ({ item: { ...WELL, ...role } }),
  'role-describe': () => ({ item: { ...FOUND, ...found } }),
  'problem-list': () => ({ items: [], complete: true }),
  status: () => ({ item: status(over as never) })
})

t.test('a healthy role passes all checks', async t => {
  const { exit, out } = await withAgent(t, answers({}), ['role', 'doctor', 'pages'])
  t.equal(exit, 0)
  t.match(out, /10 ok, 0 warnings, 0 failing/)
})

const AWAY = { id: 'c', name: 'c', fence: 5, reachable: false }
const LOOPS: typeof HERE = { ...HERE, state: 'waiting', crashes: 4, lastEnd: 'it ended with code 1', words: ['oh'] }

const FAULTS: ReadonlyArray<readonly [string, Answers, RegExp, number]> = [
  [
    'an unmet requirement',
    answers({ unmet: ['dns.records/1'] }),
    /no node provides dns\.records\/1[\s\S]*Enable a role/,
    1
  ],
  [
    'a schema that differs',
    answers({ kinds: [{ name: 'vm', fields: [], alike: false }] }),
    /kinds +the schema of vm differs[\s\S]*hivemind kind show/,
    0
  ],
  ['no holder', answers({ holdingCount: 0 }), /holders +0 reachable/, 1],
  ['an unreachable holder', answers({ holding: [...WELL.holding, AWAY] }), /unreachable: c/, 0],
  [
    'a crash loop',
    answers({ here: LOOPS }),
    /crashes +4; the last: it ended with code 1; last output: oh[\s\S]*hivemind role logs pages/,
    1
  ],
  [
    'an uncaught error',
    answers({ here: { ...LOOPS, words: ['Error: db gone', '    at x', 'Node.js v24.1.0'] } }),
    /last output: Error: db gone\n/,
    1
  ],
  [
    'a crash loop on the holder',
    {
      ...answers({ here: null }),
      'role-nodes': () => ({ items: [{ node: 'b', here: LOOPS }] })
    },
    /crashes +on b: 4; the last/,
    1
  ],
  [
    'a failure on another holder',
    {
      ...answers({ holding: [...WELL.holding, { ...AWAY, reachable: true }] }),
      'role-nodes': () => ({
        items: [
          { node: 'b', here: HERE },
          { node: 'c', here: { ...HERE, problem: 'no port' } }
        ]
      })
    },
    /here +on c: ready: no port/,
    1
  ],
  [
    'a reconcile that never returns',
    answers({ here: { ...HERE, state: 'working', reconcilingMs: 90_000, stalled: true } }),
    /reconcile +running for 1 m 30 s[\s\S]*may never return/,
    1
  ],
  [
    'high memory use',
    answers({ here: { ...HERE, rssBytes: 500_000_000 } }),
    /memory[\s\S]*kills the process at 512 MiB/,
    0
  ],
  [
    'an old version',
    answers({}, { version: '0.9.0', fits: false }),
    /installed: pages 0\.9\.0; enabled: pages 1\.0\.0/,
    1
  ],
  ['a different manifest', answers({}, { differs: ['requires'] }), /differs from the enabled version: requires/, 0],
  [
    'work without a quorum',
    answers({}, {}, { degraded: true }),
    /degraded +stops without a quorum; there is no quorum, and it is ready/,
    1
  ],
  [
    'an update that stopped',
    answers({
      update: {
        version: '1.1.0',
        source: WELL.source,
        revision: 2,
        done: 0,
        left: 1,
        turn: null,
        failed: { member: 'b', problem: 'it fell' }
      }
    }),
    /update +update to 1\.1\.0 stopped at b: it fell[\s\S]*--resume/,
    1
  ]
]
for (const [what, given, picture, code] of FAULTS) {
  t.test(`role doctor reports ${what}`, async t => {
    const { exit, out } = await withAgent(t, given, ['role', 'doctor', 'pages'])
    t.equal(exit, code)
    t.match(out, picture)
  })
}
