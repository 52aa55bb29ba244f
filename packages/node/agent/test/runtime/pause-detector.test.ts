/** The pause detector notices ticks that fall behind the clock (RF13). The test sets the clock. */
import t from 'tap'
import { PauseDetector } from '../../src/runtime/pause-detector.ts'

function clocked() {
  const clock = { ms: 1_000 }
  return { clock, steady: new PauseDetector(20, () => clock.ms) }
}

t.test('ticks in time or slightly late are no pause', async t => {
  const { clock, steady } = clocked()
  for (let tick = 1; tick < 1_000; tick++) {
    clock.ms += tick % 50 === 0 ? 50 : tick % 50 < 3 ? 5 : 20
    steady.countTicks()
    t.equal(steady.checkPause(), false)
  }
})

t.test('a pause is reported once, then counting starts again', async t => {
  const { clock, steady } = clocked()
  clock.ms += 41
  t.equal(steady.checkPause(), true)
  t.equal(steady.checkPause(), false)
  clock.ms += 40
  t.equal(steady.checkPause(), false)
})

t.test('many small delays add up to a pause', async t => {
  const { clock, steady } = clocked()
  let told = 0
  for (let tick = 0; tick < 60; tick++) {
    clock.ms += 24
    steady.countTicks()
    if (steady.checkPause()) told++
  }
  t.equal(told, 5)
})
