/**
 * Decides when the server of a role stops answering because its node stays behind the leader. It does so only while
 * another server says that it is current, because old answers are better than none. The others are asked directly,
 * since the agent of this node may be frozen.
 */

/** With the five seconds after which a node is behind, and the time until a role learns that, half a minute. */
const BEHIND_MS = 24_000
const ASK_MS = 5_000
/** An answer outlasts two questions that get lost. */
const ANSWER_VALID_MS = 14_000
const ASKED_MAX = 4

export interface LagGuardOptions<Peer> {
  /** The other servers that clients can use instead of this one. */
  readonly peers: () => readonly Peer[]
  /** Whether a server answers, and says that it is current. A rejection counts as no. */
  readonly isCurrent: (peer: Peer) => Promise<boolean>
}

export class LagGuard<Peer> {
  /** Call `update` at this interval. */
  static readonly EVERY_MS = 1_000
  #behindSinceMs = Infinity
  #askedAtMs = -Infinity
  #heardAtMs = -Infinity
  /** Where the next questions begin in the list of peers. It moves on until one of them is current. */
  #first = 0

  /** Whether the server should leave its clients to the others. */
  get stepsAside(): boolean {
    return performance.now() - this.#heardAtMs < ANSWER_VALID_MS
  }

  /**
   * Without a quorum every node is behind, and serves what it knows. A server that has stepped aside before goes on
   * asking, because a stuck voter also hears of no leader any more once it has been replaced.
   */
  update(node: { readonly behind: boolean; readonly degraded: boolean }, options: LagGuardOptions<Peer>): void {
    const nowMs = performance.now()
    if (!node.behind || (node.degraded && !this.stepsAside)) {
      this.#behindSinceMs = Infinity
      this.#heardAtMs = -Infinity
      return
    }
    this.#behindSinceMs = Math.min(this.#behindSinceMs, nowMs)
    if (nowMs - this.#behindSinceMs < BEHIND_MS || nowMs - this.#askedAtMs < ASK_MS) return
    this.#askedAtMs = nowMs
    this.#ask(options, nowMs)
  }

  #ask({ peers, isCurrent }: LagGuardOptions<Peer>, nowMs: number): void {
    const all = peers()
    if (!this.stepsAside) this.#first += ASKED_MAX
    const first = this.#first % Math.max(1, all.length)
    for (const peer of [...all.slice(first), ...all.slice(0, first)].slice(0, ASKED_MAX)) {
      isCurrent(peer).then(
        isSo => {
          // This node may have caught up meanwhile.
          if (isSo && this.#behindSinceMs <= nowMs) this.#heardAtMs = nowMs
        },
        () => {}
      )
    }
  }
}
