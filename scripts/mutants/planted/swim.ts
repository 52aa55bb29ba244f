/**
 * Planted bugs in failure detection.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const SWIM: readonly Mutant[] = [
  {
    id: 'swim-one-observer-is-enough',
    rows: ['M1'],
    file: 'failure-quorum.ts',
    bug: 'one observer is enough for a failure',
    text: 'if (accusers.length * 2 <= able.length) continue',
    becomes: 'if (accusers.length === 0) continue'
  },
  {
    id: 'swim-doubt-is-a-verdict',
    rows: ['M1'],
    file: 'failure-quorum.ts',
    bug: 'a suspicion counts as a verdict',
    text: 'return row?.unreachable === true ?',
    becomes: 'return row !== undefined ?'
  },
  {
    id: 'swim-unheard-observers-count',
    rows: ['M4'],
    file: 'failure-quorum.ts',
    bug: 'observers that the leader cannot hear count for the quorum',
    text: '!verdicts.has(id) && isHeard(id))',
    becomes: '!verdicts.has(id) && (isHeard(id) || true))'
  },
  {
    id: 'swim-older-word-holds',
    rows: ['M2'],
    file: 'reported-status.ts',
    bug: 'the older of two reports about a member wins',
    text: 'compareStatus(other, one) > 0 ? other : one',
    becomes: 'compareStatus(other, one) < 0 ? other : one'
  },
  {
    id: 'swim-the-left-come-back',
    rows: ['M2'],
    file: 'reported-status.ts',
    bug: 'a member that left returns with a higher incarnation',
    text: "const gone = Number(one.status === 'left') - Number(other.status === 'left')",
    becomes: "const gone = 0 * Number(one.status === 'left')"
  },
  {
    id: 'swim-slow-and-strict',
    rows: ['M3'],
    file: 'probes/local-health.ts',
    bug: 'a slow node does not scale its timeouts',
    text: 'ticks(Math.ceil(span * (1 + swim.health)))',
    becomes: 'ticks(Math.ceil(span + 0 * swim.health))'
  },
  {
    id: 'swim-closed-connection-means-nothing',
    rows: ['M4'],
    file: 'suspicion.ts',
    bug: 'a closed connection does not shorten the suspicion timeout',
    text: 'const most = connected ? SUSPICION_TICKS : CLOSED_TICKS',
    becomes: 'const most = connected ? SUSPICION_TICKS : SUSPICION_TICKS + 0 * CLOSED_TICKS'
  },
  {
    id: 'swim-a-stop-is-for-ever',
    rows: ['M4'],
    file: 'graceful-stop.ts',
    bug: 'a member that announced its stop never fails',
    text: 'now - since < STOP_GRACE_TICKS',
    becomes: 'now - since < 1_000 * STOP_GRACE_TICKS'
  },
  {
    id: 'swim-quiet-past-a-probe',
    rows: ['RF30', 'M4'],
    file: 'next-deadline.ts',
    bug: 'a node sleeps through the tick of its next probe',
    text: 'until - swim.now - 1)',
    becomes: 'until - swim.now)'
  }
]
