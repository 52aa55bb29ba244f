/** Limits the number and the lifetime of connections whose handshake has proved an identity that is not admitted. */
import { FairQueue, sourceOf } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import { NET_LIMITS } from '../limits.ts'

export class StrangerConnections {
  readonly #timeoutMs: number
  readonly #isAdmitted: (connection: Connection) => boolean
  readonly #inbound = new FairQueue<Connection>()

  constructor(timeoutMs: number, isAdmitted: (connection: Connection) => boolean) {
    this.#timeoutMs = timeoutMs
    this.#isAdmitted = isAdmitted
  }

  add(connection: Connection, host: string): void {
    const { joinTimeoutMsMax, joinLingerMs } = NET_LIMITS
    const isInbound = connection.direction === 'inbound'
    if (isInbound && !this.#makeRoom(sourceOf(host))) return connection.abort(new Error('too many strangers'))
    if (isInbound) this.#inbound.add(connection, sourceOf(host))
    setTimeout(
      () => {
        this.#inbound.delete(connection)
        if (!this.#isAdmitted(connection)) connection.abort(new Error('the peer was not admitted in time'))
      },
      isInbound ? this.#timeoutMs : joinTimeoutMsMax + joinLingerMs
    ).unref()
  }

  /**
   * A source takes a place only from a source that has more. Nodes that join in a crowd from one address would
   * otherwise interrupt each other's requests.
   *
   * @returns whether there is a place
   */
  #makeRoom(source: string): boolean {
    for (const one of this.#inbound.items())
      if (one.status !== 'open' || this.#isAdmitted(one)) this.#inbound.delete(one)
    if (this.#inbound.size < NET_LIMITS.strangersMax) return true
    const evicted = this.#inbound.nextToEvict(this.#inbound.countOf(source))
    if (evicted === undefined) return false
    this.#inbound.delete(evicted)
    evicted.abort(new Error('too many unknown peers from this address'))
    return true
  }
}
