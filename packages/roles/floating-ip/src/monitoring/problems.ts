/** Addresses that no node has, or that lead nowhere. Pure. */
import type { Problem } from '@hivemind/role'
import type { AddressView, View } from '../view.ts'
import { problem } from './problem-types.ts'

/** @param isMissing - whether this node is the holder of an address, and does not have it on an interface */
export const addressProblems = ({ addresses, invalid }: View, isMissing: (one: AddressView) => boolean): Problem[] => [
  ...addresses.flatMap(one => problemOf(one, isMissing(one)) ?? []),
  ...invalid.map(({ name, problem: why }) => problem('invalid-address', `address/${name}`, { name, why }))
]

export function problemOf(one: AddressView, isMissing: boolean): Problem | null {
  const {
    address: { name, holder },
    candidates,
    holderName,
    isHolderPresent
  } = one
  const object = `address/${name}` as const
  const held = candidates.find(({ id }) => id === holder)
  const next = candidates.find(({ ready }) => ready)?.name
  if (one.isInherited && next !== undefined) return problem('no-node', object, { ...one, next })
  if (!isHolderPresent || isMissing) {
    const dependsOn = isHolderPresent || holderName === '' ? [] : [`node/${holderName}`]
    return problem('no-node', object, { ...one, next }, { dependsOn })
  }
  if (held?.refusal !== undefined) return problem('provider-refuses', object, { ...one, why: held.refusal })
  return next === undefined ? problem('not-ready', object, one) : null
}
