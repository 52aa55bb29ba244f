/** Goal: the text of problems tells a cause first and once, and who can take a step. Method: examples. */
import type { ClusterProblem } from '@hivemind/api'
import t from 'tap'
import { check, checksText } from '../src/health/checks.ts'
import { problemsText } from '../src/health/problems.ts'

const cause: ClusterProblem = {
  role: '',
  type: 'sick',
  object: 'vm/web',
  severity: 'critical',
  cause: 'web on b: its check fails: timeout',
  remedy: 'Look. Restart.',
  since: new Date(0).toISOString(),
  nodes: [],
  nodeCount: 0
}
/** Without the heading, which has the age. */
const linesOf = (...problems: ClusterProblem[]): string[] =>
  problemsText(problems, { colour: false, width: null, ascii: false })
    .split('\n')
    .slice(1)
    .map(line => line.trim())

t.test('an effect repeats neither the words nor the remedy of its cause', async t => {
  const effect = { ...cause, object: 'app/shop', cause: 'no replica works: its check fails: timeout', causedBy: cause }
  t.strictSame(linesOf(effect, cause), [
    cause.cause,
    '→ Look. Restart.',
    'This causes:',
    'critical  app/shop: no replica works  [sick]'
  ])
})

t.test('a remedy stays one line unless a step needs somebody else', async t => {
  const look = { text: 'Look.' }
  const restart = { text: 'Restart.' }
  t.strictSame(linesOf({ ...cause, steps: [look, restart] }), [cause.cause, '→ Look. Restart.'])
  t.strictSame(linesOf({ ...cause, steps: [look, { ...restart, needs: 'admin' }] }), [
    cause.cause,
    '→ Look.',
    '→ [needs an admin] Restart.'
  ])
})

t.test('a row of doctor also says who can take a step', async t => {
  const steps = [{ text: 'Look.' }, { text: 'Restart.', needs: 'admin' }]
  const row = check('cluster', ['vm/web', 'failing', 'it is sick', steps])
  t.match(checksText([row], { colour: false, width: null, ascii: false }), /→ Look\.\n +→ \[needs an admin] Restart\./)
})
