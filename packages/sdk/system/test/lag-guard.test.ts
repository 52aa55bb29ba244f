/** When a server whose node is behind leaves its clients to the others. */
import { setImmediate } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { LagGuard } from '../src/listeners/lag-guard.ts'

const BEHIND = { behind: true, degraded: false }

/** @returns a function that lets seconds pass, in which these peers are current, and tells the decision */
function guardAmong(t: Test, peers: readonly string[]) {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const guard = new LagGuard<string>()
  return async (seconds: number, node: typeof BEHIND, current: string): Promise<boolean> => {
    const isCurrent = async (peer: string): Promise<boolean> =>
      current.includes(peer) || Promise.reject(new Error('no answer'))
    for (let second = 0; second < seconds; second++) {
      nowMs += LagGuard.EVERY_MS
      guard.update(node, { peers: () => peers, isCurrent })
      await setImmediate()
    }
    return guard.stepsAside
  }
}

t.test('a server steps aside only after a while, and only while another one says that it is current', async t => {
  const pass = guardAmong(t, ['x'])
  t.equal(await pass(24, BEHIND, 'x'), false)
  t.equal(await pass(1, BEHIND, 'x'), true)
  t.equal(await pass(10, BEHIND, ''), true, 'two questions may get lost')
  t.equal(await pass(5, BEHIND, ''), false)
  t.equal(await pass(5, BEHIND, 'x'), true)
  t.equal(await pass(1, { behind: false, degraded: false }, 'x'), false)
})

t.test('a server without a quorum serves, and that time does not count afterwards', async t => {
  const pass = guardAmong(t, ['x'])
  t.equal(await pass(60, { behind: true, degraded: true }, 'x'), false)
  t.equal(await pass(20, BEHIND, 'x'), false)
})

t.test('a server that has stepped aside and then loses its leader stays aside while another is current', async t => {
  const pass = guardAmong(t, ['x'])
  await pass(30, BEHIND, 'x')
  t.equal(await pass(60, { behind: true, degraded: true }, 'x'), true)
  t.equal(await pass(15, { behind: true, degraded: true }, ''), false)
})

t.test('the one current server among many is found, and is then asked each time', async t => {
  const pass = guardAmong(t, [...'abcdefghijklmnopqrst'])
  await pass(50, BEHIND, 'r')
  for (let round = 0; round < 10; round++) t.equal(await pass(7, BEHIND, 'r'), true)
})
