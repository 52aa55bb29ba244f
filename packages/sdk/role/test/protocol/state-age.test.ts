/** The age of the state as a role sees it. */
import t from 'tap'
import { ToldAge } from '../../src/protocol/state-age.ts'

t.test('a role is behind when its agent says so, or is silent for five seconds', async t => {
  let nowMs = 0
  const age = new ToldAge(() => nowMs)
  const after = (ms: number): object => {
    nowMs += ms
    return age.present
  }
  age.take({ ms: 100, behind: false })
  t.strictSame(after(5_000), { ms: 100, behind: false })
  t.strictSame(after(1), { ms: 5_101, behind: true })
  age.take({ ms: 9_000, behind: true })
  t.strictSame(after(1_000), { ms: 10_000, behind: true })
  age.take(undefined)
  t.strictSame(after(1_000), { ms: 0, behind: false }, 'an agent of 0.1.7 tells no age')
})
