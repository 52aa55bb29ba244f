/** Goal: a page shows the causes of its problems, and finds the commands of a remedy. Method: tables. */
import type { ClusterProblem } from '@hivemind/api'
import { hivemind, step } from '@hivemind/base/problems'
import t from 'tap'
import { commandsOf, logsLinkOf, selectWithCauses, splitStep } from '../src/model/problems.ts'

const problem = (object: string, cause?: string): ClusterProblem => ({
  role: '',
  type: 'down',
  object,
  severity: 'critical',
  cause: '',
  remedy: '',
  since: '',
  nodes: [],
  nodeCount: 0,
  ...(cause !== undefined && { causedBy: { role: '', type: 'down', object: cause } })
})

t.test('the page of an object has the causes of its problems, but not their other effects', async t => {
  const all = [problem('node/b'), problem('vm/db', 'node/b'), problem('vm/x', 'node/b'), problem('route/a', 'vm/db')]
  t.strictSame(
    selectWithCauses(all, ({ object }) => object === 'route/a'),
    all.toSpliced(2, 1)
  )
})

t.test('commands come from the steps, and from the text only if there are none', async t => {
  const remedy = 'Read (hivemind app logs a), then: hivemind vm start a.b'
  t.strictSame(commandsOf({ remedy }), [hivemind`app logs a`, hivemind`vm start a.b`])
  t.strictSame(commandsOf({ remedy, steps: [step(remedy), step('', hivemind`status`)] }), [hivemind`status`])
})

t.test('a command for logs becomes a link to them', async t => {
  const hrefOf = (command: readonly string[], replica?: string) => logsLinkOf(step('', command), replica)?.href
  t.equal(hrefOf(hivemind`app logs shop`), '#/applications/shop/logs')
  t.equal(hrefOf(hivemind`app logs shop db`, 'shop.db.1.1'), '#/applications/shop/logs?replica=shop.db.1.1')
  t.equal(hrefOf(hivemind`app logs shop --replica run-1`, 'other'), '#/applications/shop/logs?replica=run-1')
  t.equal(hrefOf(hivemind`vm logs web`), '#/guests/web')
  for (const other of [hivemind`app show shop`, hivemind`role logs nginx`, hivemind`app logs shop --health`])
    t.equal(hrefOf(other), undefined)
})

t.test('a step always shows the command that is copied', async t => {
  t.strictSame(splitStep(step('Ask (', hivemind`why ${'a b'}`, ').')), ['Ask (', "hivemind why 'a b'", ').'])
  t.strictSame(splitStep(step('Wait.')), ['Wait.', '', ''])
  t.strictSame(splitStep({ text: 'Run ls.', command: ['df'] }), ['Run ls. ', 'df', ''])
})
