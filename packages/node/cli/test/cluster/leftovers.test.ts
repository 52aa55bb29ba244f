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
  'log-show'({ params }) {
    const index = Number(params['index'])
    if (index === COMPACTED) return { problem: problem({ code: 'HIVE_LOG_COMPACTED', status: 410, retry: 'no' }) }
    return { item: row(index, { actor: index === OWN ? 'token:ci@a' : 'token:ci-2@a' }) }
  }
}

t.test('a revocation lists what the token has created or changed last, and nothing of others', async t => {
  const { out } = await withAgent(t, answers, ['access-token', 'revoke', 'ci', '-o', 'json'])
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
})
