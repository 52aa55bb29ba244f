/** `status`, `doctor`, `problems` and `hivemind-lite health` agree about a cluster, in their words and exit codes. */
import type { Status } from '@hivemind/api'
import { check } from '@hivemind/command/health'
import t from 'tap'
import { diskRow } from '../../src/agent/local-checks.ts'
import { answering, problem, status } from '../answering.ts'
import { ran, ranLite } from '../running.ts'

const members = (over: object): Status['members'] => ({
  total: 4,
  alive: 3,
  suspect: 0,
  unreachable: 0,
  unknown: 0,
  names: [],
  ...over
})
const refused = {
  step: 'refused' as const,
  peer: '127.0.0.1:1',
  clusterName: 'lab',
  request: 'J-1',
  appliedIndex: 0,
  targetIndex: 0,
  lacks: [],
  refusal: problem({ code: 'HIVE_JOIN_DENIED', detail: 'unknown machine' })
}

const leak = {
  role: 'pumps',
  type: 'leak',
  object: 'pump/a',
  severity: 'critical' as const,
  cause: 'it leaks',
  remedy: 'Close it.',
  since: '2026-01-01T00:00:00.000Z',
  nodes: ['b'],
  nodeCount: 1
}
const NO_PROBLEMS = { critical: 0, warning: 0, info: 0, complete: true, worst: [] }

interface Expected {
  readonly word: string
  readonly status: number
  readonly health: number
  readonly doctor: number
}
const CASES: ReadonlyArray<readonly [name: string, item: Status, expected: Expected]> = [
  ['a healthy cluster', status(), { word: 'HEALTHY', status: 0, health: 0, doctor: 0 }],
  [
    'a cluster without a leader, shortly after it was lost',
    status({ leader: null }),
    { word: 'DEGRADED', status: 7, health: 2, doctor: 7 }
  ],
  [
    'a cluster with a voter that is not back',
    status({ quorum: { voters: 4, needed: 3, reachable: 3, tolerates: 0 } }),
    { word: 'WARNING', status: 0, health: 1, doctor: 0 }
  ],
  [
    'a cluster with an unreachable node',
    status({ members: members({ unreachable: 1, names: ['d'] }) }),
    { word: 'WARNING', status: 0, health: 1, doctor: 0 }
  ],
  [
    'a critical problem of a role',
    status({ problems: { ...NO_PROBLEMS, critical: 1, worst: [leak] } }),
    { word: 'CRITICAL', status: 0, health: 2, doctor: 0 }
  ],
  [
    'a warning of a role',
    status({ problems: { ...NO_PROBLEMS, warning: 1, worst: [{ ...leak, severity: 'warning' }] } }),
    { word: 'WARNING', status: 0, health: 1, doctor: 0 }
  ],
  [
    'a problem that is only worth knowing',
    status({ problems: { ...NO_PROBLEMS, info: 1, worst: [{ ...leak, severity: 'info' }] } }),
    { word: 'HEALTHY', status: 0, health: 0, doctor: 0 }
  ],
  [
    'problems that no voter tells',
    status({ problems: { ...NO_PROBLEMS, complete: false } }),
    { word: 'WARNING', status: 0, health: 1, doctor: 0 }
  ],
  [
    'an agent that repairs its log',
    status({ health: 'repairing', repair: { index: 9, term: 1 } }),
    { word: 'REPAIRING', status: 0, health: 1, doctor: 0 }
  ],
  [
    'a fenced agent',
    status({ health: 'fenced', phase: 'fenced' }),
    { word: 'FENCED', status: 1, health: 2, doctor: 1 }
  ],
  [
    'a refused join',
    status({ health: 'joining', phase: 'joining', leader: null, joining: refused }),
    { word: 'JOINING', status: 1, health: 2, doctor: 1 }
  ]
]

for (const [name, item, expected] of CASES) {
  t.test(`all commands agree about ${name}`, async t => {
    const agent = await answering({
      status: () => ({ item }),
      'problem-list': () => ({ items: item.problems?.worst ?? [], complete: item.problems?.complete ?? true })
    })
    t.teardown(agent.close)
    const shown = await ran(['status', '--addr', agent.addr])
    const doctor = await ran(['doctor', '--addr', agent.addr])
    const [health, lite] = await Promise.all(['health', 'status'].map(word => ranLite([word, '--addr', agent.addr])))
    t.match(shown.out, new RegExp(`epoch 3 {2}${expected.word} {2}`))
    t.match(lite?.out, new RegExp(`epoch 3 {2}${expected.word} {2}`))
    t.same(
      { status: shown.exit, health: health?.exit, doctor: doctor.exit },
      { status: expected.status, health: expected.health, doctor: expected.doctor }
    )
    t.equal(lite?.exit, shown.exit)
    t.match(doctor.out, new RegExp(`health +${expected.word}`))
    const { out } = await ran(['problems', '--addr', agent.addr])
    t.equal(/^critical/m.test(out) ? 2 : /^(warning|no voter)/m.test(out) ? 1 : 0, expected.health, out)
  })
}

async function doctorOf(t: { teardown: (close: () => void) => unknown }, over: Partial<Status>): Promise<string> {
  const agent = await answering({
    status: () => ({ item: status(over) }),
    'problem-list': () => ({ items: over.problems?.worst ?? [], complete: true })
  })
  t.teardown(agent.close)
  return (await ran(['doctor', '--addr', agent.addr])).out
}

t.test('doctor gives no advice that needs a quorum when there is none', async t => {
  const out = await doctorOf(t, {
    degraded: true,
    leader: null,
    degradedReason: 'no leader has a quorum (it needs 3 of 4 voters); a does not reach c, d',
    quorum: { voters: 4, needed: 3, reachable: 2, tolerates: 0 },
    members: members({ unreachable: 2, names: ['c', 'd'] })
  })
  t.match(out, /See which voters this agent cannot reach.*repair the network if they are up/)
  t.notMatch(out, /cp add|cp remove|cp replace|node remove|Add or remove/)
})

t.test('doctor does not advise to start voters that are up', async t => {
  const out = await doctorOf(t, { leader: null })
  t.match(out, /can reach enough voters, so wait a few seconds for the election/)
  t.notMatch(out, /Start the voters/)
})

t.test('doctor advises neither recovery nor network repair while a majority answers', async t => {
  const quorum = { voters: 3, needed: 2, reachable: 2, tolerates: 0 }
  const degraded = await doctorOf(t, { degraded: true, leader: null, quorum: { ...quorum, answering: ['a', 'b'] } })
  t.match(degraded, 'On a, b, check whether the disk is slow, hangs or is full')
  for (const out of [degraded, await doctorOf(t, { leader: null, quorum })]) t.notMatch(out, /recover|network/)
})

t.test('doctor shows the time of a flush, and warns if it is slow', async t => {
  const withFlush = async (flushMs: number) => await doctorOf(t, { agent: { ...status().agent, flushMs } })
  t.match(await withFlush(1.23), /ok +disk speed +1\.2 ms for a flush/)
  t.match(await withFlush(512.3), /warning +disk speed +512 ms for a flush of the log\n.*stop whatever keeps the disk/)
  t.notMatch(await doctorOf(t, {}), 'disk speed', 'an unknown time is not shown')
})

t.test('doctor asks for no approval of a node that has one', async t => {
  const joining = {
    step: 'catch-up',
    peer: 'd',
    clusterName: 'prod',
    request: 'J-1',
    appliedIndex: 0,
    targetIndex: 59,
    refusal: null
  } as const
  const quorum = { voters: 0, needed: 1, reachable: 0, tolerates: 0 }
  const out = await doctorOf(t, { phase: 'joining', leader: null, joining: { ...joining, lacks: [] }, quorum })
  t.match(out, 'This node is approved')
  t.notMatch(out, /Approve it|can reach enough voters|Add voters/)
})

t.test('a lost quorum has one remedy, in the checks of doctor and in the verdict', async t => {
  const quorum = { voters: 3, needed: 2, reachable: 1, tolerates: 0 }
  const out = await doctorOf(t, { degraded: true, leader: null, degradedReason: 'no leader has a quorum', quorum })
  const remedies = out.split('\n').filter(line => line.includes('cp peers'))
  t.strictSame([remedies.length, new Set(remedies).size], [4, 1])
})

t.test('doctor shows a critical problem as failing', async t => {
  t.match(await doctorOf(t, { problems: { ...NO_PROBLEMS, critical: 1, worst: [leak] } }), /failing +pump\/a/)
})

t.test('a full disk is critical in doctor and in the verdict, and does not stop the agent', async t => {
  const out = await doctorOf(t, { agent: { ...status().agent, diskNotes: ['no room'], diskFull: 'no room' } })
  t.match(out, /failing +disk note +no room\n.*The agent resumes automatically/)
  t.match(out, /health +CRITICAL/)
})

t.test('the disk of doctor has the thresholds and remedies of the problems', async t => {
  for (const [freeMiB, ...expected] of [
    [0, 'failing', 'Free some space on this node. The agent resumes automatically.'],
    [511, 'failing', 'On this node, free some space'],
    [2_047, 'warning', 'On this node, free some space'],
    [2_048, 'ok', '']
  ] as const) {
    const { verdict, remedy } = check('local', diskRow(freeMiB * 2 ** 20, 2 ** 40))
    t.strictSame([verdict, remedy], expected)
  }
})
