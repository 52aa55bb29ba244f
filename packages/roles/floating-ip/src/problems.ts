/** Addresses that no node has, or that lead nowhere. Pure. */
import type { Problem } from '@hivemind/role'
import type { AddressView, View } from './view.ts'

/** @param isMissing - whether this node is the holder of an address, and does not have it on an interface */
export const addressProblems = ({ addresses, invalid }: View, isMissing: (one: AddressView) => boolean): Problem[] => [
  ...addresses.flatMap(one => problemOf(one, isMissing(one)) ?? []),
  ...invalid.map(({ name, problem }): Problem => ({
    type: 'invalid-address', object: `address/${name}`, severity: 'warning',
    cause: `address ${name} cannot be used: ${problem}`, remedy: `Remove it: hivemind address remove ${name}`
  }))
]

export function problemOf (one: AddressView, isMissing: boolean): Problem | null {
  const { address: { name, ip, holder, provider }, candidates, holderName, isHolderPresent } = one
  const about = {
    object: `address/${name}`, severity: 'critical',
    remedy: candidates.length === 0 ? 'Start one of its nodes, or add one: hivemind node add NODE --role floating-ip'
      : `See why each node is not ready: hivemind address show ${name}`
  } as const
  const held = candidates.find(({ id }) => id === holder)
  const next = candidates.find(({ ready }) => ready)
  const isAnyReady = next !== undefined
  if (one.isInherited && isAnyReady) {
    return {
      ...about, type: 'no-node',
      cause: `${ip} is on no node: this cluster was restored or recovered, and its original may still use the address`,
      remedy: `If no other cluster uses it: hivemind address move ${name} --to ${next.name}`
    }
  }
  if (!isHolderPresent || isMissing) {
    const why = isAnyReady ? 'none has taken it yet, which needs a quorum' : whyNotReady(one)
    const dependsOn = isHolderPresent || holderName === '' ? [] : [`node/${holderName}`]
    return { ...about, type: 'no-node', cause: `${ip} is on no node: ${why}`, dependsOn }
  }
  if (held?.refusal !== undefined) {
    return {
      ...about, type: 'provider-refuses', cause: `${provider} does not send ${ip} to ${holderName}: ${held.refusal}`,
      remedy: `Check the address at ${provider}, and the token: ` +
        `hivemind secret set ${provider}-token --add-roles floating-ip`
    }
  }
  return isAnyReady ? null : { ...about, type: 'not-ready', cause: `${ip} stays on ${holderName}: ${whyNotReady(one)}` }
}

function whyNotReady ({ address: { nodes }, candidates: [first] }: AddressView): string {
  if (first !== undefined) return `no node is ready: ${first.problem}`
  return `no node is ready: none of them runs the role${nodes.length === 0 ? '' : ` and is reachable (${nodes.join(', ')})`}`
}
