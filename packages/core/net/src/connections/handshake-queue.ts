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
  readonly group: Group
  readonly acceptedAt: number
  readonly resolve: (mayBegin: boolean) => void
}

/** The connections from the addresses of members, or those from other addresses. */
interface Group {
  /** All whose handshake has not begun, including silent ones. */
  readonly waiting: FairQueue<Waiting>
  /** Those that have sent something, and wait for their turn. */
  readonly ready: FairQueue<Waiting>
}

const newGroup = (): Group => ({ waiting: new FairQueue(), ready: new FairQueue() })

export class HandshakeQueue {
  readonly #isMemberHost: (host: string) => boolean
  readonly #members = newGroup()
  readonly #others = newGroup()
  #isMembersTurn = true
  #isBeginning = false

  /** @param isMemberHost - gets an address in the form of `canonicalIp` */
  constructor(isMemberHost: (host: string) => boolean) {
    this.#isMemberHost = isMemberHost
  }

  /** Wait for the turn of a new connection. @returns false if it must be closed instead */
  async wait(connection: MultiaddrConnection): Promise<boolean> {
    const host = canonicalIp(connection.remoteAddr.getComponents()[0]?.value ?? '')
    // A member's address is a source of its own, because strangers may live in the same IPv6 network.
    const [source, group] = this.#isMemberHost(host) ? [host, this.#members] : [sourceOf(host), this.#others]
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const waiting: Waiting = { source, group, acceptedAt: performance.now(), resolve }
    const { maxReadBufferLength } = connection
    const onFirstBytes = ({ data }: StreamMessageEvent): void => {
      connection.removeEventListener('message', onFirstBytes)
      connection.unshift(data)
      this.#enqueue(waiting)
    }
    connection.maxReadBufferLength = NET_LIMITS.waitingBytesMax
    connection.addEventListener('message', onFirstBytes)
    connection.addEventListener('close', () => this.#end(waiting, false))
    group.waiting.add(waiting, source)
    this.#enforceLimit()
    const mayBegin = await promise
    connection.maxReadBufferLength = maxReadBufferLength
    return mayBegin
  }

  /** The larger group loses a connection, so each keeps half of the places however many sources the other has. */
  #enforceLimit(): void {
    const members = this.#members.waiting
    const others = this.#others.waiting
    if (members.size + others.size <= NET_LIMITS.waitingMax) return
    const evicted = (members.size > others.size ? members : others).nextToEvict()
    if (evicted !== undefined) this.#end(evicted, false)
  }

  #enqueue(waiting: Waiting): void {
    if (!waiting.group.waiting.has(waiting)) return
    waiting.group.ready.add(waiting, waiting.source)
    if (!this.#isBeginning) void this.#beginAll()
  }

  async #beginAll(): Promise<void> {
    this.#isBeginning = true
    while (this.#members.ready.size + this.#others.ready.size > 0) {
      this.#beginNext()
      await Promise.all([delay(NET_LIMITS.handshakeIntervalMs), yieldToListener()])
    }
    this.#isBeginning = false
  }

  /** Begin one handshake. On the way, close the connections whose clients would give up in the middle of theirs. */
  #beginNext(): void {
    const members = this.#members.ready
    const others = this.#others.ready
    const [first, second] = this.#isMembersTurn ? [members, others] : [others, members]
    this.#isMembersTurn = !this.#isMembersTurn
    for (let next = first.take() ?? second.take(); next !== undefined; next = first.take() ?? second.take()) {
      const isInTime = performance.now() - next.acceptedAt <= NET_LIMITS.handshakeWaitMsMax
      this.#end(next, isInTime)
      if (isInTime) return
    }
  }

  #end(waiting: Waiting, mayBegin: boolean): void {
    waiting.group.waiting.delete(waiting)
    waiting.group.ready.delete(waiting)
    waiting.resolve(mayBegin)
  }
}
