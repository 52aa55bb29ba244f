/** A pull in the simulated cluster, and its way through relays. Pure. */
import type { NodeId } from '@hivemind/base'
import { type Kernel, nextHop } from '../src/index.ts'

export interface Pull {
  readonly id: number
  readonly from: NodeId
  at: number
  readonly through: number
  readonly signers: readonly NodeId[] | null
}

/** The node that answers a pull; null if a relay knows no way. */
export function sourceOf (
  kernelOf: (id: NodeId) => Kernel, asker: NodeId, { from, signers }: Pick<Pull, 'from' | 'signers'>, hops = 0
): NodeId | null {
  const next = signers === null ? from : nextHop(kernelOf(from), asker, { signers, hops })
  return next === null || next === from ? next : sourceOf(kernelOf, from, { from: next, signers }, hops + 1)
}
