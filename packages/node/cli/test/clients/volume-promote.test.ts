/** `hivemind volume promote` against a mock agent, when `placement` dies before it has answered the order. */
import type { PromotionPlan, PromotionProgress } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { type Asked, answering, problem, role } from '../answering.ts'
import { ran } from '../running.ts'

const PLAN: PromotionPlan = {
  volumes: [{ name: 'data', id: 'R1' }],
  from: 'a',
  to: 'b',
  losesAfter: null,
  containers: 1,
  reinstalls: []
}
const LOST = problem({ status: 404, code: 'HIVE_ROLE_ELSEWHERE', exit: 5, changed: 'unknown' })

async function promote(t: Test, phase: PromotionProgress['phase']) {
  let orders = 0
  const answer = ({ params: { ask }, body }: Asked) => {
    const item = (answer: unknown) => ({ item: { role: 'placement', ask, answer } })
    if (ask === 'volume-promotion') return item({ phase, problem: '' })
    if ((body as { dryRun?: boolean }).dryRun === true) return item(PLAN)
    orders++
    return { problem: LOST }
  }
  const agent = await answering({
    'role-ask': answer,
    'role-look': answer,
    'role-list': () => ({ items: [role('placement')] })
  })
  t.teardown(agent.close)
  return { ...(await ran(['volume', 'promote', 'data', '--yes', '--addr', agent.addr])), orders }
}

t.test('a promotion is followed although the answer to its order is lost', async t => {
  t.match(await promote(t, 'done'), { exit: 0, out: /promoted data on b/, orders: 1 })
})

t.test('an order that may still arrive is not repeated, since that would promote the next standby', async t => {
  t.match(await promote(t, 'failed'), {
    exit: 5,
    err: /may have accepted the request: hivemind volume list/,
    orders: 1
  })
})
