import t from 'tap'
import { type DialBackoff, recordAttempt, recordFailure, recordUnreachable } from '../src/dialing/dial-backoff.ts'
import { NET_LIMITS } from '../src/limits.ts'

const TIMEOUT = NET_LIMITS.dialTimeoutMs
const REFUSED = 10

/** The mean pauses after dials that failed after these times. null: the connect probe got no response. */
function pausesAfter(dials: ReadonlyArray<number | null>): readonly number[] {
  const backoff: DialBackoff = { pauseMs: 1, timeouts: 0 }
  return dials.map(tookMs => {
    recordAttempt(backoff)
    if (tookMs === null) recordUnreachable(backoff)
    else recordFailure(backoff, tookMs)
    return backoff.pauseMs
  })
}

t.test('the pause after refused dials doubles, up to two seconds', async t => {
  t.same(pausesAfter(Array(8).fill(REFUSED)), [50, 100, 200, 400, 800, 1_600, 2_000, 2_000])
})

t.test('the pause for a busy peer doubles, up to 40 seconds', async t => {
  t.same(pausesAfter(Array(6).fill(TIMEOUT)), [50, 10_000, 20_000, 40_000, 40_000, 40_000])
})

t.test('the pause is short again when a host does not respond, or refuses', async t => {
  t.same(pausesAfter([TIMEOUT, null, null, null, null]), [50, 100, 200, 400, 800])
  t.same(pausesAfter([TIMEOUT, TIMEOUT, null, null, TIMEOUT]), [50, 10_000, 2_000, 2_000, 10_000])
  t.same(pausesAfter([TIMEOUT, TIMEOUT, REFUSED, REFUSED]), [50, 10_000, 2_000, 2_000])
})
