/**
 * The join protocol: carries join requests to an address and the answers back, or reports that nothing answered.
 *
 * Pure.
 */
import { draw, type ErrorDetails, errorFactory, type NodeId } from '@hivemind/base'
import { type Effect, errors, type JoinMessage, type JoinReply } from '@hivemind/kernel'
import { isCut } from '../network.ts'
import { tally } from '../simulation.ts'
import { proofHash } from './kernel-tools.ts'
import { deliver, type KernelNode } from './node.ts'
import { type KernelSimulation, schedule } from './simulation.ts'

/** A join request that waits for its answer. */
export interface JoinRequest { readonly node: NodeId, readonly boot: number, readonly id: number }

/** Five seconds. */
const DEADLINE_TICKS = 250

export const errorOf = errorFactory(errors)

export const unreachable = (address: string): ErrorDetails =>
  errorOf('HIVE_JOIN_UNREACHABLE', `no answer from ${address}`)

export function sendJoinRequest (
  sim: KernelSimulation,
  node: KernelNode,
  effect: Effect & { type: 'join-request' }
): void {
  const { address, id } = effect
  const number = sim.nextNumber++
  sim.joinRequests.set(number, { node: node.id, boot: node.boot, id })
  const delay = (): number => 1 + draw(sim, sim.faults.delayTicksMax)
  const target = [...sim.nodes.values()].find(one => one.address === address)
  const reached = target?.kernel != null && !isCut(sim.net, node.id, target.id) && !isCut(sim.net, target.id, node.id)
  if (!reached) return schedule(sim, delay(), () => { failJoinRequest(sim, number, address) })
  const message = hashedProof(effect.message)
  schedule(sim, delay(), () => {
    if (target.kernel !== null) deliver(sim, target, { type: 'join-asked', id: number, from: node.id, message })
  })
  schedule(sim, DEADLINE_TICKS, () => { failJoinRequest(sim, number, address) })
}

function hashedProof (message: JoinMessage): JoinMessage {
  if (message.type === 'hello' || message.token === null) return message
  return { ...message, token: { id: message.token.id, secretHash: proofHash(message.token.secretHash) } }
}

export function joinReplied (sim: KernelSimulation, node: KernelNode, number: number, reply: JoinReply): void {
  const door = sim.joinRequests.get(number)
  const from = node.id
  if (door === undefined || isCut(sim.net, from, door.node)) return
  schedule(sim, 1 + draw(sim, sim.faults.delayTicksMax), () => {
    const asker = takeRequester(sim, number)
    if (asker !== undefined) deliver(sim, asker, { type: 'join-answered', id: door.id, from, reply })
  })
}

function failJoinRequest (sim: KernelSimulation, number: number, address: string): void {
  const id = sim.joinRequests.get(number)?.id
  const asker = takeRequester(sim, number)
  if (asker === undefined || id === undefined) return
  tally(sim, 'join requests without an answer')
  deliver(sim, asker, { type: 'join-failed', id, error: unreachable(address) })
}

/** The node that sent the request, if it has not restarted since and has no answer yet. */
function takeRequester (sim: KernelSimulation, number: number): KernelNode | undefined {
  const door = sim.joinRequests.get(number)
  sim.joinRequests.delete(number)
  const asker = door === undefined ? undefined : sim.nodes.get(door.node)
  return asker?.kernel != null && asker.boot === door?.boot ? asker : undefined
}
