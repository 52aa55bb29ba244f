/** Goal: a page shows the causes of its problems, and finds the commands of a remedy. Method: tables. */
import type { ClusterProblem } from '@hivemind/api'
import { hivemind, step } from '@hivemind/base/problems'
import t from 'tap'
import { commandsOf, selectWithCauses, splitStep } from '../src/model/problems.ts'

const problem = (object: string, cause?: string): ClusterProblem => ({
  role: '', type: 'down', object, severity: 'critical', cause: '', remedy: '', since: '', nodes: [], nodeCount: 0,
  ...cause !== undefined && { causedBy: { role: '', type: 'down', object: cause } }
})

t.test('the page of an object has the causes of its problems, but not their other effects', async t => {
  const all = [problem('node/b'), problem('vm/db', 'node/b'), problem('vm/x', 'node/b'), problem('route/a', 'vm/db')]
  t.strictSame(selectWithCauses(all, ({ object }) => object === 'route/a'), all.toSpliced(2, 1))
})

t.test('commands come from the steps, and from the text only if there are none', async t => {
  const remedy = 'Read (hivemind app logs a), then: hivemind vm start a.b'
  t.strictSame(commandsOf({ remedy }), [hivemind`app logs a`, hivemind`vm start a.b`])
  t.strictSame(commandsOf({ remedy, steps: [step(remedy), step('', hivemind`status`)] }), [hivemind`status`])
})

t.test('a step always shows the command that is copied', async t => {
  t.strictSame(splitStep(step('Ask (', hivemind`why ${'a b'}`, ').')), ['Ask (', "hivemind why 'a b'", ').'])
  t.strictSame(splitStep(step('Wait.')), ['Wait.', '', ''])
  t.strictSame(splitStep({ text: 'Run ls.', command: ['df'] }), ['Run ls. ', 'df', ''])
})
