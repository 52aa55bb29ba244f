/**
 * Tells the voters when this node has been behind the leader for half a minute, and why. It does no I/O of its own,
 * because a disk that hangs also holds up the other checks of the node.
 */
import { clusterStatus, isBehindLeader, type LagCause, lagFact } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { AgentContext } from '../../runtime/runtime.ts'

/** A node is behind after five seconds. The rest is a little below a multiple of the interval of checks. */
export const BEHIND_MS = 24_500

export interface LagWatchOptions extends Pick<AgentContext, 'kernel' | 'runtime'> {
  readonly wal: Pick<Wal, 'full'>
  /** Resolves when the present writes of the log are durable. */
  readonly whenWritten: () => Promise<void>
}

export class LagWatch {
  readonly #options: LagWatchOptions
  #behindSinceMs = Infinity
  /** Whether a write that had begun at an earlier check has not ended. */
  #isWriting = false

  constructor(options: LagWatchOptions) {
    this.#options = options
  }

  /** Call it every few seconds. */
  check(nowMs: number): void {
    const { kernel, runtime } = this.#options
    const status = clusterStatus(kernel)
    if (status.leader === null && !status.degraded) return // An election changes nothing.
    const found = isBehindLeader(status) || status.degraded ? this.#cause() : null
    // A member that follows a relay hears of no leader while its disk takes nothing.
    const cause = status.degraded && found === 'backlog' ? null : found
    this.#behindSinceMs = cause === null ? Infinity : Math.min(this.#behindSinceMs, nowMs)
    runtime.feed({ type: 'publish', facts: [lagFact(nowMs - this.#behindSinceMs >= BEHIND_MS ? cause : null)] })
  }

  #cause(): LagCause {
    const { wal, whenWritten } = this.#options
    if (wal.full() !== null) return 'disk-full'
    if (this.#isWriting) return 'disk-hangs'
    this.#isWriting = true
    void whenWritten().then(() => {
      this.#isWriting = false
    })
    return 'backlog'
  }
}
