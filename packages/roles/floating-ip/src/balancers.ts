/** Keeps addresses away from a balancer that reports an outage, as long as another one serves. Pure. */
import { ROUTES, readFacts } from '@hivemind/contracts'
import type { RoleState } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'

interface Balancer { readonly outage: string, readonly ports: readonly number[] }

/** By the id of their node. */
export const balancersIn = (feeds: RoleState['feeds']): ReadonlyMap<string, Balancer> =>
  new Map([...readFacts(ROUTES, feeds)].map(([node, { facts: { outage = '', ports } }]) =>
    [node, { outage, ports: ports?.own ?? [] }]))

/** @param check - that of the address. One on a port that is not the balancer's shows that it serves something else. */
export function avoidOutages<Node extends { readonly id: string, readonly ready: boolean, readonly problem: string }> (
  candidates: readonly Node[], balancers: ReadonlyMap<string, Balancer>, check: string
): readonly Node[] {
  if (!candidates.some(({ id, ready }) => ready && balancers.get(id)?.outage === '')) return candidates
  return candidates.map(node => {
    const { outage = '', ports = [] } = balancers.get(node.id) ?? {}
    const isAffected = node.ready && outage !== '' && (check === '' || ports.includes(portOf(check)))
    return isAffected ? { ...node, ready: false, problem: `its balancer fails: ${outage}` } : node
  })
}

function portOf (check: string): number {
  const probe = parseProbe(check)
  if (probe.type === 'tcp') return probe.port
  const { port, protocol } = new URL(check)
  return Number(port) || (protocol === 'https:' ? 443 : 80)
}
