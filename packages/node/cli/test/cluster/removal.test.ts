/** `node remove` and `process remove` against a mock agent: failed processes, and voters. */
import type { Process } from '@hivemind/api'
import t from 'tap'
import { type Answers, member, PLACE } from '../answering.ts'
import { ours } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

const stopped = ours as Process
const failed: Process = { ...stopped, wanted: 'online', state: 'FAILED', last: 'FAILED' }

/** An agent that keeps a process until its desired state is offline, like the log does. */
function agentWith(raft: 'none' | 'voter'): Answers {
  let process = failed
  return {
    'member-show': () => ({ item: member('b', { facts: null, raft, wanted: 'member' }) }),
    'member-drain': () => ({
      item: { place: PLACE, member: { id: '12D3Koob', name: 'b' }, draining: true, roles: [] }
    }),
    'process-list': () => ({ items: [process] }),
    'process-show': () => ({ item: process }),
    'process-want': ({ body }) => {
      if (!(body as { dryRun: boolean }).dryRun) process = stopped
      return { item: { place: PLACE, process } }
    },
    'process-remove': () => {
      if (process.wanted === 'online') throw new Error('the agent refuses to remove a process that should be online')
      return { item: { place: PLACE, process } }
    },
    'member-remove': () => ({ item: { ...PLACE, member: { id: '12D3Koob', name: 'b' } } })
  }
}

t.test('node remove stops a FAILED process before it removes it', async t => {
  const { exit, out } = await withAgent(t, agentWith('none'), ['node', 'remove', 'b', '--yes'])
  t.equal(exit, 0)
  t.match(out, /removed b\nindex 813/)
  const plan = await withAgent(t, agentWith('none'), ['node', 'remove', 'b', '--dry-run'])
  t.match(
    plan.out,
    /^1\. drain b\n2\. stop b\.server-1\n3\. wait until b\.server-1 is OFFLINE or FAILED\n4\. remove b\.server/
  )
})

t.test('process remove removes a FAILED process', async t => {
  const { exit, out } = await withAgent(t, agentWith('none'), ['process', 'remove', 'b.server-1', '--yes'])
  t.equal(exit, 0)
  t.match(out, /removed b\.server-1/)
  const plan = await withAgent(t, agentWith('none'), ['process', 'remove', 'b.server-1', '--dry-run'])
  t.equal(plan.exit, 0)
  t.notOk(plan.asked.some(({ route }) => route === 'process-remove'))
})

t.test('node remove refuses a voter before it changes anything, also in a dry run', async t => {
  for (const option of ['--dry-run', '--yes']) {
    const { exit, err, asked } = await withAgent(t, agentWith('voter'), ['node', 'remove', 'b', option])
    t.equal(exit, 6)
    t.match(err, /HIVE_MEMBER_IS_VOTER: "b" is a voter[\s\S]*hivemind cp remove b/)
    t.same(
      asked.map(({ route }) => route),
      ['member-show'],
      option
    )
  }
})

t.test('the dry run of node remove says what an unreachable node keeps running', async t => {
  const item = member('b', { facts: null, raft: 'none', wanted: 'member', condition: 'unreachable' })
  const answers: Answers = { ...agentWith('none'), 'member-show': () => ({ item }) }
  const { err } = await withAgent(t, answers, ['node', 'remove', 'b', '--dry-run'])
  t.match(err, 'hivemind agent stop --guests --processes')
})

t.test('the removal and the replacement of a voter ask for a new key of the secrets', async t => {
  const item = { ...PLACE, member: { id: '12D3Koob', name: 'b' }, by: { id: '12D3Kood', name: 'd' } }
  const answers: Answers = {
    ...agentWith('voter'),
    'control-plane-remove': () => ({ item }),
    'control-plane-replace': () => ({ item })
  }
  for (const words of [
    ['remove', 'b'],
    ['replace', 'b', 'd']
  ]) {
    const { err } = await withAgent(t, answers, ['cp', ...words, '--yes', '--detach'])
    t.match(err, /b may still have the encryption key for secrets.*hivemind secret rotate/)
  }
})
