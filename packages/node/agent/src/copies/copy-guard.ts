/**
 * Keeps the copy of a running member from taking its place (docs/internals/membership.md).
 *
 * The kernel lets the latest start of a member win. This guard stands before it, and first asks the earlier process
 * over a new connection, whose handshake makes the answer fresh and authentic. It does so in two cases:
 *
 * - `starting`: a process asks before it starts (start-check.ts). It must have signed with the member's key.
 * - `rival`: a process advertises new addresses, and may not have asked before. Any admitted member may tell that to
 *   the earlier process, which takes a boot number above the copy's if a voter does.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import { isShutOut } from '@hivemind/control'
import {
  type AdvertisedAddresses,
  addressesOf,
  clusterStatus,
  type Input,
  isDegraded,
  type Kernel,
  type SignedAddresses,
  stamp
} from '@hivemind/kernel'
import { type Net, netErrorOf, verifySignature } from '@hivemind/net'
import {
  decodeIdentityReply,
  encodeFrame,
  encodeIdentityCheck,
  encodeIdentityReply,
  encodeJoin,
  type IdentityCheck,
  type IdentityReply,
  startingBytes
} from '@hivemind/wire'
import type { Logger } from '../os/logging.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { publishedStamp } from './disk-stamp.ts'

/** An earlier process that has not answered by then is silent. */
export const ANSWER_MS = 3_000
/** Further frames of a disputed member are lost, as on a broken connection. */
const HELD_FRAMES_MAX = 64

type Frame = Input & { readonly type: 'frame' }

export interface RefusedCopy {
  readonly member: NodeId
  /** The addresses of the two processes. */
  readonly copy: readonly string[]
  readonly original: readonly string[]
  /** By the steady clock. */
  readonly atMs: number
}

interface CopyGuardOptions {
  readonly kernel: Kernel
  readonly net: Pick<Net, 'requestJoin' | 'sendBack'>
  readonly directory: Pick<DataDirectory, 'skipBoots' | 'nextBoot'>
  readonly feed: (input: Input) => void
  readonly log: Pick<Logger, 'warn'>
}

export class CopyGuard {
  readonly #options: CopyGuardOptions
  /** The frames of members whose earlier process is being asked. */
  readonly #held = new Map<NodeId, Frame[]>()
  readonly #refused = new Map<NodeId, RefusedCopy>()

  constructor(options: CopyGuardOptions) {
    this.#options = options
  }

  /** The last refused copy of each member. */
  get refused(): readonly RefusedCopy[] {
    return [...this.#refused.values()]
  }

  /** @throws {HivemindError} HIVE_NET_REFUSED if the sender may not ask, or this node cannot judge */
  async answer(from: NodeId, { type, start }: IdentityCheck): Promise<Uint8Array> {
    const reply = type === 'starting' ? await this.#judgeStart(from, start) : this.#answerRival(from, start)
    if (reply !== null) return encodeIdentityReply(reply)
    throw new HivemindError(netErrorOf('HIVE_NET_REFUSED', 'an identity check is invalid, or not for this node'))
  }

  /** Give a frame to the kernel, unless it may come from a copy. */
  receive(frame: Frame): void {
    const {
      from,
      framed: { message }
    } = frame
    const held = this.#held.get(from)
    if (held !== undefined) {
      if (held.length < HELD_FRAMES_MAX) held.push(frame)
      return
    }
    if (message.type === 'whereabouts' && message.signed.advertised.member === from) {
      const earlier = this.#earlierAddresses(message.signed)
      if (earlier !== null) return void this.#dispute(frame, message.signed, earlier)
    }
    this.#options.feed(frame)
  }

  async #judgeStart(from: NodeId, { advertised: start, signature }: SignedAddresses): Promise<IdentityReply | null> {
    const {
      kernel,
      kernel: {
        self,
        control: { members, voters }
      }
    } = this.#options
    const member = members.get(start.member)
    if (member === undefined || (member.id !== self && !voters.includes(self))) return null
    if (!verifySignature(member.id, startingBytes(start, from), signature)) return null
    const elsewhere = (): string[] => addressesOf(kernel, member).filter(one => !start.addresses.includes(one))
    const hello = encodeJoin({ type: 'hello', ...stamp(kernel), booting: false, version: kernel.version })
    const isRunning = member.id !== self && (await this.#ask(member.id, elsewhere(), hello, () => true))
    // The addresses are read again: a sender that has not waited may have moved the member, and answered itself.
    const runsAt = member.id === self ? kernel.listen : isRunning ? elsewhere() : []
    if (runsAt.length > 0) this.#noteRefused(start, runsAt)
    return { runsAt, diskStamp: publishedStamp(kernel, member.id), own: null }
  }

  /**
   * A node without a leader disputes nothing: the others may have accepted the newcomer long ago, or need its vote.
   *
   * @returns where the member was until this start; null if there is nothing to dispute
   */
  #earlierAddresses(signed: SignedAddresses): readonly string[] | null {
    const { kernel } = this.#options
    const member = kernel.control.members.get(signed.advertised.member)
    if (member === undefined || !this.#isUndecided(signed)) return null
    const earlier = addressesOf(kernel, member)
    const hasLeader = clusterStatus(kernel).leader !== null && !isDegraded(kernel)
    return hasLeader && earlier.join() !== signed.advertised.addresses.join() ? earlier : null
  }

  /** Whether a start is authentic, and not the one that the log has accepted. */
  #isUndecided(signed: SignedAddresses): boolean {
    const { control, tools } = this.#options.kernel
    const { member, addresses } = signed.advertised
    return control.members.get(member)?.addresses.join() !== addresses.join() && tools.verifyAddresses(signed)
  }

  async #dispute(first: Frame, rival: SignedAddresses, addresses: readonly string[]): Promise<void> {
    const { member } = rival.advertised
    const { kernel, net, feed } = this.#options
    const held = [first]
    this.#held.set(member, held)
    const question = encodeIdentityCheck({ type: 'rival', start: rival })
    const own = await this.#ask(member, addresses, question, reply => decodeIdentityReply(reply).own)
    this.#held.delete(member)
    // A process that has moved may still answer at its old address, but it names the new one.
    if (own?.advertised.member !== member || own.advertised.addresses.join() !== addresses.join()) {
      for (const frame of held) feed(frame)
      return
    }
    this.#noteRefused(rival.advertised, addresses)
    const framed = { protocol: 'swim', message: { type: 'whereabouts', incarnation: 0, signed: own } } as const
    feed({ ...first, framed })
    net.sendBack(member, 'swim', encodeFrame(stamp(kernel), framed)) // The copy stops if this start is the later one.
  }

  #answerRival(from: NodeId, rival: SignedAddresses): IdentityReply | null {
    const {
      kernel,
      kernel: {
        self,
        control: { members, voters }
      },
      directory,
      feed
    } = this.#options
    const { member, boot } = rival.advertised
    if (!members.has(from) || isShutOut(kernel.control, from)) return null
    if (kernel.phase !== 'member' || member !== self || !this.#isUndecided(rival)) return null
    // The leader needs no other voter, and may have none.
    if (boot > kernel.boot && (voters.includes(from) || clusterStatus(kernel).leader?.id === self)) {
      directory.skipBoots(boot)
      feed({ type: 'addresses-changed', boot: directory.nextBoot(), addresses: kernel.listen })
      this.#noteRefused(rival.advertised, kernel.listen)
    }
    return { runsAt: kernel.listen, diskStamp: 0, own: kernel.advertised.get(self) ?? null }
  }

  /** @returns the first answer of the member at one of the addresses; null if it is silent */
  async #ask<Answer>(
    member: NodeId,
    addresses: readonly string[],
    question: Uint8Array,
    read: (reply: Uint8Array) => Answer
  ): Promise<Answer | null> {
    return await Promise.any(
      addresses.map(async address => {
        const { from, reply } = await this.#options.net.requestJoin(address, question, ANSWER_MS)
        if (from !== member) throw new Error(`another node answers at ${address}`)
        return read(reply)
      })
    ).catch(() => null)
  }

  #noteRefused({ member, addresses: copy }: AdvertisedAddresses, original: readonly string[]): void {
    this.#refused.set(member, { member, copy, original, atMs: performance.now() })
    this.#options.log.warn({ member, copy, original }, 'refused a copy of a node that is still running')
  }
}
