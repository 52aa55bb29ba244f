/**
 * Join RPC: answers join requests of new nodes, and sends the request of this node. The number of pending requests and
 * their time are limited, because any host can send them.
 */
import { type ErrorDetails, errorFactory, HivemindError, LIMITS, type NodeId, sharedErrors } from '@hivemind/base'
import type { AddressConfirmation, Effect, Input, JoinMessage, JoinReply } from '@hivemind/kernel'
import type { Net } from '@hivemind/net'
import { decodeJoin, decodeJoinReply, encodeJoinReply } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import { joinFrame, withoutSecret } from './token-signature.ts'

/** Time limit of a join request, on both sides. */
const JOIN_TIMEOUT_MS = 5_000

const sharedErrorOf = errorFactory(sharedErrors)

interface PendingRequest {
  readonly settle: (reply: JoinReply | ErrorDetails) => void
}

/** Dials the addresses that the sender of a request claims. */
type DialBack = (addresses: readonly string[]) => Promise<AddressConfirmation>

export class JoinProtocol {
  readonly #feed: (input: Input) => void
  readonly #deadlineMs: number
  readonly #pending = new Map<number, PendingRequest>()
  #nextId = 1

  constructor(feed: (input: Input) => void, deadlineMs = JOIN_TIMEOUT_MS) {
    this.#feed = feed
    this.#deadlineMs = deadlineMs
  }

  get pending(): number {
    return this.#pending.size
  }

  /**
   * Handle a join request of another node.
   *
   * @param self - the ID of this node, for which a request may be signed
   * @returns the encoded reply
   * @throws {HivemindError} HIVE_WIRE_* for an invalid request; HIVE_BUSY; HIVE_TIMEOUT. The stream is reset
   */
  async receive(from: NodeId, frame: Uint8Array, dialBack: DialBack, self: NodeId): Promise<Uint8Array> {
    const message = withoutSecret(decodeJoin(frame), from, self)
    const reply = await this.#ask(from, message)
    if (reply.type !== 'shown' || message.type !== 'look' || message.confirm !== true) return encodeJoinReply(reply)
    return encodeJoinReply({ ...reply, address: await dialBack(message.claim.addresses) })
  }

  async #ask(from: NodeId, message: JoinMessage): Promise<JoinReply> {
    if (this.#pending.size >= LIMITS.joinRequestsMax)
      throw new HivemindError(sharedErrorOf('HIVE_BUSY', `${this.#pending.size} join requests are pending`))
    const id = this.#nextId++
    return await new Promise((resolve, reject) => {
      const late = sharedErrorOf('HIVE_TIMEOUT', `no answer to a join request within ${this.#deadlineMs} ms`)
      const timer = setTimeout(() => this.#settle(id, late), this.#deadlineMs)
      this.#pending.set(id, {
        settle: reply => {
          clearTimeout(timer)
          if ('code' in reply) reject(new HivemindError(reply))
          else resolve(reply)
        }
      })
      this.#feed({ type: 'join-asked', id, from, message })
    })
  }

  reply({ id, reply }: { readonly id: number; readonly reply: JoinReply }): void {
    this.#settle(id, reply)
  }

  /** Fail all pending requests. */
  stop(): void {
    const stopping = sharedErrorOf('HIVE_AGENT_STOPPING', 'the agent is shutting down')
    for (const id of [...this.#pending.keys()]) this.#settle(id, stopping)
  }

  /** Send a join request to a peer, and give the reply or the error to the kernel. */
  async send(net: Net, { id, address, message }: Effect & { type: 'join-request' }): Promise<void> {
    try {
      const { from, reply } = await net.requestJoin(address, joinFrame(message, net.self), this.#deadlineMs)
      this.#feed({ type: 'join-answered', id, from, reply: decodeJoinReply(reply) })
    } catch (error) {
      const details =
        error instanceof HivemindError
          ? error.details
          : errorOf('HIVE_PULL_ORDER', `${address} sent no valid reply: ${String(error)}`)
      this.#feed({ type: 'join-failed', id, error: details })
    }
  }

  #settle(id: number, reply: JoinReply | ErrorDetails): void {
    const waiting = this.#pending.get(id)
    this.#pending.delete(id)
    waiting?.settle(reply)
  }
}
