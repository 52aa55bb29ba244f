/** Many subscribers of one cluster: publishes events, and measures when the last subscriber has the last event. */
import { connect } from '@hivemind/api'
import { parseHostPort } from '@hivemind/base'
import { until } from '../../../test/rig/until.ts'
import { Grpc } from '../../measure/grpc.ts'
import { type MemberAddress, putRequest } from '../../measure/operations.ts'
import { EVENT_NAMES, type Subscription, subscribe } from './subscription.ts'

/** More would exceed the backlog of a server's socket. */
const OPENED_AT_ONCE = 50
/** Duplicates would arrive within this time. */
const DUPLICATES_MS = 200

export class Subscribers {
  /** Number of events that each subscriber got. */
  readonly #received: number[]
  readonly #subscriptions: Subscription[] = []
  readonly #publisher: Publisher
  #published = 0
  /** Number of subscribers that miss an event. */
  #incomplete = 0
  #lastAt = 0

  private constructor(publisher: Publisher, count: number) {
    this.#publisher = publisher
    this.#received = Array.from({ length: count }, () => 0)
  }

  /** Open subscriptions, spread over the members. Events are published to the leader. */
  static async open(members: readonly MemberAddress[], leader: MemberAddress, count: number): Promise<Subscribers> {
    const subscribers = new Subscribers(createPublisher(leader), count)
    const all = subscribers.#subscriptions
    for (let at = 0; at < count; at++) {
      const member = members[at % members.length]
      if (member === undefined) throw new Error('the cluster has no members')
      all.push(subscribe(member, events => subscribers.#receive(at, events)))
      if (at % OPENED_AT_ONCE === 0) await Promise.all(all.map(({ open }) => open))
    }
    await Promise.all(all.map(({ open }) => open))
    return subscribers
  }

  /** Publish events, and wait until all are acknowledged. */
  async publish(events: number, inFlight: number): Promise<void> {
    this.#published += events
    this.#incomplete = this.#received.length
    let left = events
    const worker = async (): Promise<void> => {
      while (left-- > 0) await this.#publisher.publish()
    }
    await Promise.all(Array.from({ length: inFlight }, worker))
  }

  /** @returns when the last subscriber got the last event, by `performance.now()` */
  async allReceived(): Promise<number> {
    await until('every subscriber to get every event', async () => this.#incomplete === 0)
    return this.#lastAt
  }

  /** @throws {Error} when a subscriber got an event twice */
  async checkDuplicates(): Promise<void> {
    await new Promise(resolve => setTimeout(resolve, DUPLICATES_MS))
    const wrong = this.#received.filter(received => received !== this.#published).length
    if (wrong > 0) throw new Error(`${wrong} subscribers got more or less than ${this.#published} events`)
  }

  close(): void {
    for (const one of [this.#publisher, ...this.#subscriptions]) one.close()
  }

  #receive(at: number, events: number): void {
    const received = (this.#received[at] ?? 0) + events
    this.#received[at] = received
    if (received === this.#published) this.#incomplete--
    this.#lastAt = performance.now()
  }
}

/** Publishes events of 256 bytes. */
interface Publisher {
  readonly publish: () => Promise<void>
  readonly close: () => void
}

function createPublisher({ product, address }: MemberAddress): Publisher {
  const text = 'x'.repeat(256)
  if (product === 'hivemind') {
    const client = connect({ addr: `unix://${address}` })
    return {
      publish: async () => {
        await client.log.append({ type: EVENT_NAMES.hivemind, payload: text })
      },
      close: () => client.close()
    }
  }
  const { host, port } = parseHostPort(address)
  const grpc = new Grpc(host, port)
  const message = putRequest(Buffer.from(EVENT_NAMES.etcd), Buffer.from(text))
  return {
    publish: () =>
      new Promise((resolve, reject) => {
        grpc.call('/etcdserverpb.KV/Put', message, answer =>
          answer === null ? reject(new Error('etcd refused an event')) : resolve()
        )
      }),
    close: () => grpc.close()
  }
}
