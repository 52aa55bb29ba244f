import t from 'tap'
import type { Answers } from '../answering.ts'
import { answers, request } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

t.test('a join request is approved by the name of its node', async t => {
  const { exit, asked } = await withAgent(t, answers, ['join-request', 'approve', 'z'])
  t.equal(exit, 0)
  t.match(asked.at(-1), { params: { id: 'J-1' } })
})

t.test('a name that two waiting nodes claim approves neither', async t => {
  const twice: Answers = { ...answers, 'join-request-list': () => ({ items: [request, { ...request, id: 'J-2' }] }) }
  t.match(await withAgent(t, twice, ['join-request', 'approve', 'z']), {
    exit: 2,
    err: /2 nodes named z wait: J-1, J-2/,
    asked: { length: 1 }
  })
})
