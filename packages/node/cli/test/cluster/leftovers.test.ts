/** What `access-token revoke` lists of people, tokens, processes and cron jobs, against a mock agent. */
import t from 'tap'
import { type Answers, problem, row, TIME } from '../answering.ts'
import { job, answers as samples } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

/** Indexes of entries: one of the revoked token, one of a token with a similar name, and one that is gone. */
const OWN = 7
const FOREIGN = 8
const COMPACTED = 1

const resource = (kind: string, name: string, createdIndex: number, changedIndex = createdIndex) => ({
  id: `R${name}`,
  kind,
  name,
  definition: { permission: 'admin' },
  tags: {},
  parent: '',
  parentName: '',
  keys: [],
  version: 1,
  createdIndex,
  createdAt: TIME,
  changedIndex,
  changedAt: TIME
})
const joinToken = (id: string, status: string, createdIndex: number): object => ({
  id,
  role: '',
  voter: false,
  uses: 1,
  usesLeft: 1,
  expiresAt: TIME,
  status,
  createdIndex
})

const resources = [
  resource('access-token', 'spare', OWN),
  resource('access-token', 'old', COMPACTED),
  resource('person', 'added', OWN, FOREIGN),
  resource('person', 'promoted', COMPACTED, OWN),
  resource('person', 'other', FOREIGN),
  resource('process', 'b.server-1', OWN)
]
const answers: Answers = {
  ...samples,
  'resource-show': () => ({ item: { ...resource('access-token', 'ci', FOREIGN), observed: [] } }),
  'resource-list': ({ query }) => ({ items: resources.filter(({ kind }) => kind === query['kind']) }),
  'join-token-list': () => ({
    items: [joinToken('t1', 'usable', OWN), joinToken('t2', 'used', OWN), joinToken('t3', 'usable', FOREIGN)]
  }),
  'cron-list': () => ({
    items: [
      { ...job, actor: 'token:ci@a' },
      { ...job, name: 'other', actor: 'token:ci-2@a' }
    ]
  }),
  'log-search'({ query }) {
    const isFound = query['actor'] === 'token:ci' && String(query['indexes']).split(',').includes(String(OWN))
    // The first page ends before the match.
    if (Number(query['through']) > OWN) return { items: [], page: { next: OWN, ids: '' } }
    return { items: isFound ? [row(OWN)] : [], page: { next: null, ids: '' } }
  }
}
const olderAnswers: Answers = {
  ...answers,
  'log-search': () => ({ problem: problem({ code: 'HIVE_API_BAD_REQUEST', status: 400, retry: 'no' }) }),
  'log-show'({ params }) {
    const index = Number(params['index'])
    if (index === COMPACTED) return { problem: problem({ code: 'HIVE_LOG_COMPACTED', status: 410, retry: 'no' }) }
    return { item: row(index, { actor: index === OWN ? 'token:ci@a' : 'token:ci-2@a' }) }
  }
}

for (const [agent, given] of Object.entries({ 'this release': answers, '0.1.8': olderAnswers })) {
  t.test(`a revocation lists what the token has created or changed last, at an agent of ${agent}`, async t => {
    const { out, asked } = await withAgent(t, given, ['access-token', 'revoke', 'ci', '-o', 'json'])
    t.strictSame(
      JSON.parse(out).item.leftovers.map(({ command }: { command: string }) => command),
      [
        'hivemind access-token revoke spare',
        'hivemind person remove added',
        'hivemind person remove promoted',
        'hivemind process remove b.server-1',
        'hivemind join-token revoke t1',
        'hivemind cron remove nightly'
      ]
    )
    t.equal(
      asked.some(({ route }) => route === 'log-show'),
      given === olderAnswers,
      'single entries are read'
    )
  })
}
