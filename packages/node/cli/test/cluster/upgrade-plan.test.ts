/**
 * Goal: a rolling upgrade takes the nodes in a safe order, and waits while a voter that stops would cost the quorum.
 */
import type { ControlPlanePeer, Member } from '@hivemind/api'
import t from 'tap'
import { planUpgrade } from '../../src/cluster/upgrade-plan.ts'
import { member, peer, status } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const LEADER = { degraded: false, leader: { id: '12D3Kooa', name: 'a' } }

/** `a=0.1.1 d=0.1.0,plain b=0.1.0,down`: a is the leader. */
const cluster = (text: string): Member[] =>
  text.split(' ').map(word => {
    const [name = '', version = '', state = ''] = word.split(/[=,]/)
    const raft = state === 'plain' ? 'none' : state === 'learner' ? 'learner' : 'voter'
    return member(name, { version, raft, condition: state === 'down' ? 'unreachable' : 'alive' }) as Member
  })

const CASES: ReadonlyArray<readonly [nodes: string, next: string | null, wait: RegExp, to?: string]> = [
  ['a=0.1.1 b=0.1.1 c=0.1.1', null, /^$/],
  ['a=0.1.0 b=0.1.0 c=0.1.0 d=0.1.0,plain', 'd', /^$/, '0.1.1'],
  ['a=0.1.0 b=0.1.0 c=0.1.0 d=0.1.1,plain', 'b', /^$/],
  ['a=0.1.0 b=0.1.1 c=0.1.1 d=0.1.1,plain', 'a', /^$/],
  ['a=0.1.0 b=0.1.0 c=0.1.1,down', null, /without b there would be no quorum, because c cannot be reached/],
  ['a=0.1.0 b=0.1.1 c=0.1.1,down d=0.1.0,plain', 'd', /^$/],
  ['a=0.1.0 b=0.1.0 c=0.1.1 d=0.1.1 e=0.1.1,down', 'b', /^$/],
  ['a=0.1.0 b=0.1.1', 'a', /^$/],
  ['a=0.1.1 b=0.1.1 c=0.1.0,down', null, /none of the remaining nodes is reachable: c/]
]

t.test('the next node is one that may stop', async t => {
  for (const [nodes, next, wait, to] of CASES) {
    const plan = planUpgrade(LEADER, cluster(nodes), [], to)
    t.equal(plan.next?.name ?? null, next, nodes)
    t.match(plan.wait, wait, nodes)
  }
})

t.test('no voter is upgraded while another one catches up, or without a quorum', async t => {
  const nodes = cluster('a=0.1.0 b=0.1.0 c=0.1.1')
  t.match(planUpgrade(LEADER, nodes, [peer('c', { lag: 5_000 }) as ControlPlanePeer]).wait, /^c must catch up/)
  t.equal(planUpgrade(LEADER, nodes, [peer('c', { lag: 5 }) as ControlPlanePeer]).next?.name, 'b')
  t.match(planUpgrade({ degraded: true, leader: null }, nodes, []).wait, /no quorum/)
})

t.test('the command shows who runs what, what is next and what is held back', async t => {
  const heldBack = [{ name: 'moving processes', since: '0.1.1', behind: ['b'] }]
  const answers = {
    'member-list': () => ({ items: cluster('a=0.1.1 b=0.1.0 c=0.1.1') }),
    status: () => ({
      item: status({ heldBack, neededReleases: [{ version: '0.1.1', feature: 'secrets', index: 812 }] })
    })
  }
  const { out } = await withAgent(t, answers, ['upgrade', 'status'])
  t.match(out, /0\.1\.0 +1 +b\n0\.1\.1 +2 +a, c\n[\s\S]*next +upgrade b \(voter\) to 0\.1\.1; the last one/)
  t.match(out, /held back +moving processes, until b run 0\.1\.1/)
  t.match(out, /needs +0\.1\.1 for secrets, since entry 812/)
})

t.test('no node is next until all nodes run 0.1.8 and that upgrade is finished', async t => {
  const found = {
    role: '',
    object: 'cluster',
    severity: 'info',
    cause: '',
    remedy: '',
    since: '2026-01-01T00:00:00.000Z',
    nodes: [],
    nodeCount: 0
  }
  async function statusOf(nodes: string, type: string): Promise<{ next: unknown; wait: string }> {
    const answers = {
      'member-list': () => ({ items: cluster(nodes) }),
      'problem-list': () => ({ items: [{ ...found, type }], complete: true })
    }
    const { out } = await withAgent(t, answers, ['upgrade', 'status', '--to', '0.1.9', '-o', 'json'])
    return JSON.parse(out).item
  }
  t.match(await statusOf('a=0.1.8 d=0.1.7,plain', 'disk-full'), { next: null, wait: /d \(0.1.7\) .* at once/ })
  t.match(await statusOf('a=0.1.8 d=0.1.8,plain', 'upgrade-unfinished'), { next: null, wait: /upgrade finish/ })
  t.match(await statusOf('a=0.1.8 d=0.1.8,plain', 'disk-full'), { next: { name: 'd' }, wait: /^$/ })
})
