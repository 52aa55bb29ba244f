/** The same seed gives the same history, line by line; another seed gives another one. */
import t from 'tap'
import { run, SIMULATIONS } from '../src/index.ts'

/** A sample has faults for a shorter time; `npm run test:sweeps` takes the usual one. */
const LENGTH = process.env['SWEEP'] === 'all' ? {} : { ticks: 500 }

for (const simulation of SIMULATIONS) {
  t.test(`a ${simulation} simulation depends on its seed only`, async t => {
    const one = await run({ simulation, ...LENGTH, seed: 3, traced: true })
    const same = await run({ simulation, ...LENGTH, seed: 3, traced: true })
    const other = await run({ simulation, ...LENGTH, seed: 4, traced: true })
    t.ok(one.lines.length > 1_000, 'the history is not trivial')
    t.equal(one.lines.join('\n') === same.lines.join('\n'), true)
    t.equal(one.lines.join('\n') === other.lines.join('\n'), false)
  })

  t.test(`tracing does not change a ${simulation} simulation`, async t => {
    const { lines, ...traced } = await run({ simulation, ...LENGTH, seed: 5, traced: true })
    const { lines: none, ...silent } = await run({ simulation, ...LENGTH, seed: 5 })
    t.same(silent, traced)
    t.equal(none.length, 0)
    t.ok(lines.length > 0)
  })
}
