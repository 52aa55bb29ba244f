/**
 * An agent that must stop at once tells the voters why, so that `unreachable` names the cause. Voters keep the
 * words in memory, until that member is connected again.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeId } from '@hivemind/base'
import type { Kernel } from '@hivemind/kernel'
import { quoteError } from '@hivemind/system'
import type { PeerCalls } from '../calls/peer-calls.ts'

/** The cluster finds a failed leader sooner when its connections close, so it waits no longer for an answer. */
const SEND_MS = 200
/** By then the agent that spoke has disconnected, so an open connection is that of its successor. */
const ENDING_MS = 5_000

type Membership = Readonly<Pick<Kernel, 'control' | 'open'>>

export class LastWords {
  readonly #kernel: Membership
  readonly #calls: Pick<PeerCalls, 'ask'>
  readonly #heard = new Map<NodeId, { readonly text: string; readonly atMs: number }>()

  constructor(kernel: Membership, calls: Pick<PeerCalls, 'ask'>) {
    this.#kernel = kernel
    this.#calls = calls
  }

  hear(text: string, from: NodeId): true {
    this.#heard.set(from, { text: quoteError(text), atMs: performance.now() })
    return true
  }

  /** Never rejects: a voter may be gone, or of a release that does not know the call. */
  async say(text: string): Promise<void> {
    const { control, open } = this.#kernel
    const signal = AbortSignal.timeout(SEND_MS)
    const calls = control.voters.filter(id => open.has(id)).map(id => this.#calls.ask(id, 'last-words', text, signal))
    await Promise.race([Promise.allSettled(calls), delay(SEND_MS)])
  }

  /** Why the agents of members have ended. Call this regularly, because it also forgets those that are back. */
  current(nowMs = performance.now()): ReadonlyMap<NodeId, string> {
    const { control, open } = this.#kernel
    for (const [id, { atMs }] of this.#heard)
      if (!control.members.has(id) || (open.has(id) && nowMs - atMs > ENDING_MS)) this.#heard.delete(id)
    return new Map([...this.#heard].map(([id, { text }]) => [id, text]))
  }
}
