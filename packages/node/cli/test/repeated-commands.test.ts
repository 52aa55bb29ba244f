/** What commands say when the agent answers that they repeat an earlier one. */
import t from 'tap'
import { type Answers, member, PLACE, peer, problem } from './answering.ts'
import { withAgent } from './with-agent.ts'

const place = { ...PLACE, unchanged: true }
const repeated: Answers = {
  'cron-add': () => ({ item: { ...place, job: { name: 'nightly' } } }),
  'task-add': () => ({ item: { ...place, task: { id: 'T1', targets: 2 } } }),
  'task-cancel': () => ({ item: { ...place, task: { id: 'T1', targets: 2 } } }),
  'join-request-show': () => ({
    item: {
      id: 'J-1',
      claim: { id: '12D3Koob', name: 'b', addresses: [], version: '0.1.3' },
      voter: false,
      token: null,
      via: '12D3Kooa',
      status: 'approved',
      code: '',
      message: '',
      requestedIndex: 812,
      requestedAt: '2026-01-02T00:00:00.000Z',
      decidedIndex: 813,
      decidedBy: 'operator'
    }
  }),
  'join-request-approve': () => ({ item: { ...place, request: 'J-1' } }),
  'control-plane-transfer': () => ({ item: { leader: { id: '12D3Koob', name: 'b' }, unchanged: true } })
}

t.test('a repeated command succeeds and says that nothing changed', async t => {
  const expectations: ReadonlyArray<readonly [words: readonly string[], out: RegExp]> = [
    [
      ['cron', 'add', 'nightly', '@daily', 'pages', 'fill'],
      /job nightly already exists with these settings, at index 813/
    ],
    [['task', 'run', 'pages', 'fill', '--id', 'T1', '--detach'], /task T1 was added before, at index 813/],
    [['task', 'cancel', 'T1'], /T1 was cancelled before/],
    [['join-request', 'approve', 'J-1'], /J-1 was approved before/],
    [['cp', 'transfer', 'b'], /b is the leader already/]
  ]
  for (const [words, expected] of expectations) {
    const { exit, out } = await withAgent(t, repeated, words)
    t.equal(exit, 0)
    t.match(out, /nothing changed/)
    t.match(out, expected)
  }
})

t.test('cp replace continues to wait when an earlier one was interrupted', async t => {
  const replaced: Answers = {
    'member-show': ({ params: { name = '' } }) => ({
      item: member(name, { facts: null, wanted: name === 'd' ? 'voter' : 'member' })
    }),
    'control-plane-replace': () => ({
      problem: problem({ code: 'HIVE_VOTER_NOT', status: 409, exit: 6, retry: 'no' })
    }),
    'control-plane-list': () => ({ items: [peer('d')] })
  }
  const { exit, out } = await withAgent(t, replaced, ['cp', 'replace', 'c', 'd', '--yes'])
  t.equal(exit, 0)
  t.match(out, /nothing changed: d is a voter, and c is not/)
  const refused = await withAgent(t, replaced, ['cp', 'replace', 'c', 'e', '--yes'])
  t.match(refused.err, /HIVE_VOTER_NOT/)
})
