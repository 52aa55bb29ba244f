/**
 * Both sides of the reachability check. A node asks a peer to dial it back at its advertised addresses, once for each
 * set of addresses, and again while that fails.
 *
 * Any host may ask, so a node that is not a member is dialled only at the host from which it asks. Otherwise strangers
 * could make this agent connect to any address.
 */

import { lookup } from 'node:dns/promises'
import { type ClusterId, HivemindError, type NodeId } from '@hivemind/base'
import type { AddressConfirmation, Kernel, PreflightMessage } from '@hivemind/kernel'
import { type Net, splitAddress } from '@hivemind/net'
import { decodeJoinReply, encodeJoin } from '@hivemind/wire'
import { ownAddresses } from './node-addresses.ts'

const RETRY_MS = 15_000
const DEADLINE_MS = 5_000

export class ReachabilityCheck {
  readonly #kernel: Readonly<Kernel>
  readonly #net: Net
  #error: string | undefined
  /** The addresses that a peer has reached. */
  #reached = ''
  #nextAt = 0
  #turn = 0

  constructor(kernel: Readonly<Kernel>, net: Net) {
    this.#kernel = kernel
    this.#net = net
  }

  /** Why other nodes do not reach this one; undefined if they do, or if that is not known. */
  get error(): string | undefined {
    return this.#error
  }

  /** Ask the next peer, if it is time. */
  async run(): Promise<void> {
    const kernel = this.#kernel
    const net = this.#net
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
  type: 'look',
  cluster: control.cluster?.id ?? ('' as ClusterId),
  voter: false,
  token: null,
  confirm: true,
  claim: { id, name, addresses: listen, version }
})

/** @returns a function that dials the addresses that the node claims */
export const dialBack =
  (net: Pick<Net, 'peers' | 'findAddressError'>, from: NodeId, remoteAddress: string) =>
  async (addresses: readonly string[]): Promise<AddressConfirmation> => {
    const remote = splitAddress(remoteAddress).host
    const isMember = net.peers().some(({ id, admitted }) => admitted && id === from)
    if (!isMember && !(await areOfHost(addresses, remote)))
      return { result: 'unchecked', reason: `the request came from ${remote}, and only that host can be dialled` }
    const reason = await net.findAddressError(from, addresses)
    return reason === undefined ? { result: 'reached', reason: '' } : { result: 'unreached', reason }
  }

/** Whether all addresses belong to a host. A request from this machine may name any of its addresses. */
async function areOfHost(addresses: readonly string[], host: string): Promise<boolean> {
  const own = ownAddresses()
  const isLocal = own.includes(host) || host.startsWith('127.')
  const found = await Promise.all(
    addresses.map(address => lookup(splitAddress(address).host, { all: true }).catch(() => []))
  )
  return (
    found.length > 0 &&
    found.every(
      resolved =>
        resolved.length > 0 &&
        resolved.every(
          ({ address }) => address === host || (isLocal && (own.includes(address) || address.startsWith('127.')))
        )
    )
  )
}
