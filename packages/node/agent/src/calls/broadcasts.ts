/**
 * Broadcasts: JSON values that a node sends to all others on a topic. They may be lost, so they carry hints only.
 *
 * The network forwards and verifies them (net/src/protocols/broadcasts.ts). Here they get a topic, the stamp of the
 * cluster, and limits for the sender.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, isTokenActor, LIMITS, type NodeId, parseBoundedJson, RateLimit } from '@hivemind/base'
import { frameError, type Kernel, stamp } from '@hivemind/kernel'
import type { Net, NetEvents } from '@hivemind/net'
import { decodeBroadcast, encodeBroadcast } from '@hivemind/wire'

export interface Broadcast {
  readonly topic: string
  readonly value: unknown
  readonly from: { readonly id: NodeId; readonly name: string }
}

/** A token leaves half of a node's broadcasts to its roles and to other callers. */
const TOKEN_RATE = { perSecond: LIMITS.broadcastsPerSecond / 2, burst: LIMITS.broadcastsAtOnce / 2 }

export class Broadcasts {
  readonly #kernel: Readonly<Kernel>
  readonly #listeners = new Set<(broadcast: Broadcast) => void>()
  readonly #rate = new RateLimit<null>({
    perSecond: LIMITS.broadcastsPerSecond,
    burst: LIMITS.broadcastsAtOnce
  })
  readonly #tokenRate = new RateLimit<string>(TOKEN_RATE)
  #net: Net | null = null

  constructor(kernel: Readonly<Kernel>) {
    this.#kernel = kernel
  }

  /** Create the network, and receive its broadcasts. */
  connect(makeNet: (events: NetEvents) => Net): (events: NetEvents) => Net {
    return events => {
      this.#net = makeNet({ ...events, onBroadcast: (...given) => this.#receive(...given) })
      return this.#net
    }
  }

  /**
   * Send a value to all nodes, this one included.
   *
   * @param actor - the caller of the API; none for a role
   * @returns to how many nodes it was sent directly
   * @throws {HivemindError} HIVE_API_TOO_LARGE; HIVE_BUSY after too many. Then it was not sent
   */
  async send(topic: string, value: unknown, actor = ''): Promise<number> {
    const { broadcastBytesMax, broadcastsPerSecond, broadcastsAtOnce } = LIMITS
    const text = JSON.stringify(value) ?? 'null'
    const bytes = Buffer.byteLength(text)
    if (bytes > broadcastBytesMax) {
      const message = `the value is ${bytes} bytes as JSON; a broadcast allows at most ${broadcastBytesMax}`
      throw new HivemindError(
        errorOf('HIVE_API_TOO_LARGE', message, {
          hint: 'Write large data to the log, a feed or a store, and broadcast its name.'
        })
      )
    }
    if (isTokenActor(actor) && !this.#tokenRate.take(actor, performance.now())) {
      const message = `a token may send ${TOKEN_RATE.perSecond} broadcasts a second, or ${TOKEN_RATE.burst} in a burst`
      throw new HivemindError(errorOf('HIVE_BUSY', message))
    }
    if (!this.#rate.take(null, performance.now())) {
      const message = `this node may send ${broadcastsPerSecond} broadcasts a second, or ${broadcastsAtOnce} in a burst`
      throw new HivemindError(errorOf('HIVE_BUSY', message))
    }
    const message = encodeBroadcast({ stamp: stamp(this.#kernel), topic, value: text })
    this.#deliver({ topic, value: JSON.parse(text), from: { id: this.#kernel.self, name: this.#kernel.name } })
    return (await this.#net?.broadcast(message)) ?? 0
  }

  /** Receive the broadcasts of all topics. @returns function that ends this */
  listen(listener: (broadcast: Broadcast) => void): () => void {
    void this.#net?.joinBroadcasts()
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  #receive(origin: NodeId, bytes: Uint8Array): void {
    if (this.#listeners.size === 0) return
    try {
      const { stamp: stamped, topic, value } = decodeBroadcast(bytes)
      if (frameError(this.#kernel, origin, stamped, 'broadcast') !== null) return
      const name = this.#kernel.control.members.get(origin)?.name ?? origin
      this.#deliver({ topic, value: parseBoundedJson(value), from: { id: origin, name } })
    } catch {
      /* A later release may use another form. */
    }
  }

  #deliver(broadcast: Broadcast): void {
    for (const listener of this.#listeners) listener(broadcast)
  }
}
