/** Waiting for the applied index ends when it is reached, at a timeout, or when the caller aborts. */
import { type Index, index } from '@hivemind/base'
import t from 'tap'
import { AppliedIndex } from '../../src/storage/applied-index.ts'

const LONG_MS = 60_000

t.test('an applied index resolves at once', async t => {
  t.equal(await new AppliedIndex(index(5)).waitFor(index(5), LONG_MS), true)
})

t.test('a wait ends when its index is applied, not before', async t => {
  const waiters = new AppliedIndex(index(0))
  let ended = false
  const waiting = waiters.waitFor(index(3), LONG_MS).then(reached => {
    ended = true
    return reached
  })
  waiters.advance(index(2))
  await Promise.resolve()
  t.equal(ended, false)
  waiters.advance(index(7))
  t.equal(await waiting, true)
})

t.test('a wait ends at its timeout or when it is aborted', async t => {
  const waiters = new AppliedIndex(index(0))
  t.equal(await waiters.waitFor(index(1), 1), false, 'the time is over')
  const gone = new AbortController()
  const waiting = waiters.waitFor(index(1), LONG_MS, gone.signal)
  gone.abort()
  t.equal(await waiting, false, 'the reader went away')
  t.equal(await waiters.waitFor(index(1), LONG_MS, gone.signal), false, 'the reader was gone before')
})

t.test('listeners get every change until they unsubscribe, also during a notification', async t => {
  const waiters = new AppliedIndex(index(0))
  const heard: string[] = []
  const off = waiters.subscribe((applied: Index) => {
    heard.push(`a${applied}`)
    off()
  })
  waiters.subscribe(applied => heard.push(`b${applied}`))
  waiters.advance(index(1))
  waiters.advance(index(2))
  t.same(heard, ['a1', 'b1', 'b2'])
  t.equal(waiters.value, 2)
})
