import { mock } from 'node:test'
import type { Joining } from '@hivemind/api'
import type { JoinTokenText } from '@hivemind/api/internal'
import { Progress } from '@hivemind/command/output'
import t from 'tap'
import { JoinSteps } from '../../src/commands/cluster/join.ts'

const HOUR_MS = 3_600_000

const token = (expiresAt: number): JoinTokenText => ({
  cluster: 'c-1',
  id: 'tok-1',
  secret: '00'.repeat(32),
  voters: [],
  expiresAt
})

const approval: Joining = {
  step: 'approval',
  peer: '127.0.0.1:1',
  clusterName: 'lab',
  request: 'J-1',
  appliedIndex: 0,
  targetIndex: 0,
  lacks: [],
  refusal: null
}

/** The output after the peer has named its cluster. */
function output(expiresAt: number): string {
  const lines: string[] = []
  const style = { colour: false, width: null, ascii: true }
  const progress = new Progress({ write: text => lines.push(text) }, 'table', style)
  new JoinSteps(progress, token(expiresAt)).update(approval, 'id-1')
  progress.clear()
  return lines.join('')
}

t.test('the remaining time of a token is shown', async t => {
  t.match(output(Date.now() + 2 * HOUR_MS), /token tok-1, expires in (2 h|1 h 59 m)/)
})

t.test('a token that has expired by the local clock is marked', async t => {
  t.match(output(Date.now() - HOUR_MS), /token tok-1, expired 1 h .*ago according to the local clock/)
})

t.test('missing capabilities are shown, and when they become available', async t => {
  const lines: string[] = []
  const style = { colour: false, width: 200, ascii: true }
  const progress = new Progress({ write: text => lines.push(text) }, 'table', style)
  const steps = new JoinSteps(progress, null)
  const lacks = [
    { role: 'dns', capability: 'dns.records/1' },
    { role: 'lead', capability: 'dns.records/1' }
  ]
  steps.update({ ...approval, step: 'requires', targetIndex: 7, lacks }, 'id-1')
  t.same(steps.lacks, lacks)
  t.match(lines.join(''), /caught up to index 7[\s\S]*waiting for dns\.records\/1, which roles dns and lead need/)
  steps.update({ ...approval, step: 'ready', targetIndex: 7 }, 'id-1')
  progress.clear()
  t.match(lines.join(''), /dns\.records\/1 available/)
  t.notMatch(lines.join(''), /ready in/, 'the setup of the node is still to come')
})

t.test('a node without a token shows its ID once, for the operator who approves it', async t => {
  const lines: string[] = []
  const progress = new Progress({ write: text => lines.push(text) }, 'table', {
    colour: false,
    width: null,
    ascii: true
  })
  const steps = new JoinSteps(progress, null)
  steps.update({ ...approval, request: '' }, '12D3KooWx')
  for (let poll = 0; poll < 3; poll++) steps.update(approval, '12D3KooWx')
  progress.clear()
  t.match(lines.join(''), /found cluster lab\nnode ID 12D3KooWx\ncompare it .* join-request show J-1;.* approve J-1\n$/)
})

t.test('without a terminal, the progress of a long transfer is shown every ten seconds', async t => {
  mock.timers.enable({ apis: ['setInterval'] })
  let nowMs = 0
  mock.method(performance, 'now', () => nowMs)
  t.teardown(() => mock.reset())
  const lines: string[] = []
  const style = { colour: false, width: null, ascii: true }
  const progress = new Progress({ write: text => lines.push(text) }, 'table', style)
  const steps = new JoinSteps(progress, null)
  for (let second = 1; second <= 20; second++) {
    const received = { statePercent: Math.min(100, 8 * second), index: second < 15 ? 0 : 20 * second }
    steps.update({ ...approval, step: 'catch-up', targetIndex: 800, received }, 'id-1')
    nowMs += 1_000
    mock.timers.tick(1_000)
  }
  progress.clear()
  t.match(lines.join(''), /########\.\. receiving the state, 80% .*\n.* #####\.{5} catching up 400\/800 .*\n$/)
})
