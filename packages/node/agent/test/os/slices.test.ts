/** Long work lets timers and other work run between its steps. */
import { stat } from 'node:fs/promises'
import t from 'tap'
import { mapInSlices, runInSlices } from '../../src/os/slices.ts'

/** Each step uses up the budget of its turn. */
function* slow(name: string, done: string[]): Generator<void, string, void> {
  for (let step = 1; step <= 3; step++) {
    for (const endMs = performance.now() + 11; performance.now() < endMs;);
    done.push(`${name}${step}`)
    setTimeout(() => done.push('timer'), 0)
    for (const endMs = performance.now() + 2; performance.now() < endMs;);
    yield
  }
  return name
}

t.test('two jobs take turns, and a timer that is due runs before the next step', async t => {
  const done: string[] = []
  await stat('/') // Work begins when input has arrived, and the immediates come next.
  t.strictSame(await Promise.all([runInSlices(slow('a', done)), runInSlices(slow('b', done))]), ['a', 'b'])
  t.strictSame(
    done.filter((_, at) => at % 2 === 1),
    Array(6).fill('timer')
  )
  t.ok(done.indexOf('b1') < done.indexOf('a3'))
})

t.test('an error ends only its own job', async t => {
  const failing = mapInSlices([1], () => JSON.parse('{'))
  const working = mapInSlices([1, 2], one => one * 2)
  await t.rejects(failing, SyntaxError)
  t.strictSame(await working, [2, 4])
})
