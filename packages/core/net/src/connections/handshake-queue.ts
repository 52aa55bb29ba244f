/**
 * Decides when the handshake of an inbound connection begins. Until it has ended, a member looks like any stranger.
 *
 * A handshake costs milliseconds of CPU time. If hundreds begin at once on a busy node, they share the CPU, and all
 * time out together. So they begin one by one, with some iterations of the event loop in between, in which the earlier
 * ones go on. A node that is short of CPU time thus begins no more handshakes than it can finish. A fixed number of
 * places would do that too, but clients that stall in their handshakes could hold them all.
 *
 * Sources take turns, and every second turn is for the addresses of members. A connection that has sent nothing gets
 * no turn.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { canonicalIp, FairQueue, sourceOf } from '@hivemind/base'
import type { MultiaddrConnection, StreamMessageEvent } from '@libp2p/interface'
import { NET_LIMITS } from '../limits.ts'
import { yieldToListener } from './yield-to-listener.ts'

interface Waiting {
  readonly source: string
  /** Where it waits for its turn, once it has sent something. */
  readonly queue: FairQueue<Waiting>
  readonly acceptedAt: number
  readonly resolve: (mayBegin: boolean) => void
}

export class HandshakeQueue {
  readonly #isMemberHost: (host: string) => boolean
  /** All connections whose handshake has not begun, including silent ones. */
  readonly #waiting = new FairQueue<Waiting>()
  readonly #ofMembers = new FairQueue<Waiting>()
  readonly #ofOthers = new FairQueue<Waiting>()
  #isMembersTurn = true
  #isBeginning = false

  /** @param isMemberHost - gets an address in the form of `canonicalIp` */
  constructor (isMemberHost: (host: string) => boolean) { this.#isMemberHost = isMemberHost }

  /** Wait for the turn of a new connection. @returns false if it must be closed instead */
  async wait (connection: MultiaddrConnection): Promise<boolean> {
    const host = canonicalIp(connection.remoteAddr.getComponents()[0]?.value ?? '')
    // A member's address is a source of its own, because strangers may live in the same IPv6 network.
    const [source, queue] = this.#isMemberHost(host) ? [host, this.#ofMembers] : [sourceOf(host), this.#ofOthers]
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const waiting: Waiting = { source, queue, acceptedAt: performance.now(), resolve }
    const { maxReadBufferLength } = connection
    const onFirstBytes = ({ data }: StreamMessageEvent): void => {
      connection.removeEventListener('message', onFirstBytes)
      connection.unshift(data)
      this.#enqueue(waiting)
    }
    connection.maxReadBufferLength = NET_LIMITS.waitingBytesMax
    connection.addEventListener('message', onFirstBytes)
    connection.addEventListener('close', () => this.#end(waiting, false))
    this.#waiting.add(waiting, source)
    if (this.#waiting.size > NET_LIMITS.waitingMax) this.#end(this.#waiting.nextToEvict() ?? waiting, false)
    const mayBegin = await promise
    connection.maxReadBufferLength = maxReadBufferLength
    return mayBegin
  }

  #enqueue (waiting: Waiting): void {
    if (!this.#waiting.has(waiting)) return
    waiting.queue.add(waiting, waiting.source)
    if (!this.#isBeginning) void this.#beginAll()
  }

  async #beginAll (): Promise<void> {
    this.#isBeginning = true
    while (this.#ofMembers.size + this.#ofOthers.size > 0) {
      this.#beginNext()
      await Promise.all([delay(NET_LIMITS.handshakeIntervalMs), yieldToListener()])
    }
    this.#isBeginning = false
  }

  /** Begin one handshake. On the way, close the connections whose clients would give up in the middle of theirs. */
  #beginNext (): void {
    const [first, second] = this.#isMembersTurn ? [this.#ofMembers, this.#ofOthers] : [this.#ofOthers, this.#ofMembers]
    this.#isMembersTurn = !this.#isMembersTurn
    for (let next = first.take() ?? second.take(); next !== undefined; next = first.take() ?? second.take()) {
      const isInTime = performance.now() - next.acceptedAt <= NET_LIMITS.handshakeWaitMsMax
      this.#end(next, isInTime)
      if (isInTime) return
    }
  }

  #end (waiting: Waiting, mayBegin: boolean): void {
    this.#waiting.delete(waiting)
    waiting.queue.delete(waiting)
    waiting.resolve(mayBegin)
  }
}
