/** `plan` on a cluster whose deployer is not enabled yet. */
import t from 'tap'
import type { Answers } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

t.test('the first plan shows the warnings of hypervisors', async t => {
  const directory = t.testdir({ 'compose.yaml': 'name: shop\nservices: { web: { image: tools } }\n' })
  const answer = [{ object: 'runc/1.1.5', cause: 'runc 1.1.5 has known escapes', remedy: 'Replace it.' }]
  const answers = {
    'role-list': () => ({ items: [] }),
    'role-look': () => ({ item: { role: 'placement', ask: 'warnings', answer } })
  } as unknown as Answers
  t.match(await withAgent(t, answers, ['plan', '-f', `${directory}/compose.yaml`]), { exit: 0, out: /known escapes/ })
})
