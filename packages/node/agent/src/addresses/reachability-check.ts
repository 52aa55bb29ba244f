/**
 * Finds out whether other nodes reach this one at the addresses that it advertises: it asks a peer to dial back
 * (dial-back.ts). Asks once for each address, and again while the answer is no.
 */
import { type ClusterId, HivemindError } from '@hivemind/base'
import type { Kernel, PreflightMessage } from '@hivemind/kernel'
import type { Net } from '@hivemind/net'
import { decodeJoinReply, encodeJoin } from '@hivemind/wire'

const RETRY_MS = 15_000
const DEADLINE_MS = 5_000

interface ReachabilityNeeds {
  readonly kernel: Readonly<Kernel>
  readonly net: Pick<Net, 'peers' | 'requestJoin'>
}

export class ReachabilityCheck {
  readonly #needs: ReachabilityNeeds
  #error: string | undefined
  /** The addresses that a peer has reached. */
  #reached = ''
  #nextAt = 0
  #turn = 0

  constructor (needs: ReachabilityNeeds) { this.#needs = needs }

  /** Why other nodes do not reach this one; undefined if they do, or if that is not known. */
  get error (): string | undefined { return this.#error }

  /** Ask the next peer, if it is time. */
  async run (): Promise<void> {
    const { kernel, net } = this.#needs
    const addresses = kernel.listen
    if (kernel.phase !== 'member' || this.#reached === addresses.join() || performance.now() < this.#nextAt) return
    const peers = net.peers().filter(({ connected }) => connected)
    const member = kernel.control.members.get(peers[this.#turn++ % peers.length]?.id ?? kernel.self)
    if (member === undefined || member.id === kernel.self) return
    this.#nextAt = performance.now() + RETRY_MS
    try {
      const { reply } = await net.requestJoin(member.addresses[0] ?? '', encodeJoin(questionOf(kernel)), DEADLINE_MS)
      const answer = decodeJoinReply(reply)
      const confirmation = answer.type === 'shown' ? answer.address : undefined
      if (kernel.listen !== addresses || confirmation === undefined) return // An early release does not dial back.
      const { result, reason } = confirmation
      this.#error = result === 'unreached' ? `${member.name} cannot connect: ${reason}` : undefined
      if (result === 'reached') this.#reached = addresses.join()
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error // Another peer is asked next time.
    }
  }
}

const questionOf = ({ self: id, name, version, listen, control }: Readonly<Kernel>): PreflightMessage => ({
  type: 'look', cluster: control.cluster?.id ?? '' as ClusterId, voter: false, token: null, confirm: true,
  claim: { id, name, addresses: listen, version }
})
