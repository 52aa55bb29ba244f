/** Which writes of a role count as a loop. */
import t from 'tap'
import { WriteWatch } from '../../../src/roles/supervision/write-watch.ts'

/** @param act - called five times a second; returns the names of what is changed, and the writing calls in a row */
function loopAfter(seconds: number, act: (tick: number) => readonly [readonly string[], number]): string {
  const watch = new WriteWatch()
  for (let tick = 0; tick <= seconds * 5; tick++) {
    const [names, writingCalls] = act(tick)
    for (const name of names) watch.wrote({ type: 'resource-changed', body: { id: `R${name}`, name } })
    watch.observe(tick * 200, writingCalls)
  }
  return watch.loop
}

t.test('a role that rewrites one resource for a minute loops, until it stops', async t => {
  t.equal(
    loopAfter(59, () => [['x'], 0]),
    ''
  )
  t.equal(
    loopAfter(60, () => [['x'], 0]),
    'it has written resource x (Rx), at least once a second for a minute'
  )
  t.equal(
    loopAfter(80, tick => [tick < 300 ? ['x'] : [], 0]),
    ''
  )
})

t.test('a role that writes something new in every call loops', async t => {
  t.equal(
    loopAfter(60, tick => [[`${tick}`], tick]),
    'it has written in every reconcile, at least once a second for a minute'
  )
})

t.test('much honest work is no loop', async t => {
  const users = Array.from({ length: 5_000 }, (_, at) => `user-${at}`)
  t.equal(
    loopAfter(120, tick => [tick % 25 === 0 ? users : [], 0]),
    '',
    'usage is saved every five seconds'
  )
  t.equal(
    loopAfter(600, tick => [[`${tick}`], 1]),
    '',
    'one call writes thousands of resources'
  )
  t.equal(
    loopAfter(600, tick => [[`${tick}`], tick % 100]),
    '',
    'a rollout waits for its replicas now and then'
  )
})
