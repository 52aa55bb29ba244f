/** Lists without rows, and numbers that users copy. */
import t from 'tap'
import { type Answers, status } from './answering.ts'
import { ours } from './route-answers.ts'
import { withAgent } from './with-agent.ts'

t.test('an empty list says how to add a row, but not when a filter hides the rows', async t => {
  const none: Answers = {
    'process-list': () => ({ items: [] }),
    'resource-list': () => ({ items: [] }),
    'task-list': () => ({ items: [] }),
    'member-list': () => ({ items: [] })
  }
  const expectations: ReadonlyArray<readonly [words: string, out: string]> = [
    ['process list', 'no processes; add some with: hivemind process add ROLE'],
    ['process list --role pages', 'no processes match the filter'],
    ['resource list', 'no resources; create one with: hivemind resource create KIND NAME'],
    ['resource list -l zone=ams', 'no resources match the filter'],
    ['task list', 'no open tasks; include completed ones with: --all'],
    ['task list --all --queue nightly', 'no tasks match the filter'],
    ['node list -l zone=ams', 'no nodes match the filter']
  ]
  for (const [words, expected] of expectations) {
    const { out } = await withAgent(t, none, words.split(' '))
    t.equal(out.trim(), expected, words)
  }
})

t.test('process IDs and indexes are printed as other commands accept them', async t => {
  const { out } = await withAgent(t, { 'process-show': () => ({ item: { ...ours, pid: 14_427 } }) }, [
    'process',
    'show',
    'b.server-1'
  ])
  t.match(out, /^pid +14427$/m)
  const shown = await withAgent(t, { status: () => ({ item: status({ appliedIndex: 81_234 }) }) }, ['status'])
  t.match(shown.out, / index 81234$/m)
})
