/**
 * Security warnings: for unencrypted networks that belong to applications or may cross the internet, for a transfer key
 * that cannot be replaced, and for hypervisors whose runc lets a malicious image escape from its container. Pure.
 */
import { addressesOf, type Problem, type ResourceRow } from '@hivemind/role'
import { UNKNOWN_RUNC } from '../shared/facts.ts'
import { contains } from '../shared/network.ts'
import { numberOf, parseSubnet } from '../shared/subnet.ts'
import { TRANSFER_SECRET } from '../shared/transfer-secret.ts'
import { problem } from './problem-types/index.ts'
import type { PlacementView } from './view.ts'

/** Ranges that the internet does not route: RFC 1918, 6598, 1122, 3927 and 2544. */
const PRIVATE = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '198.18.0.0/15'
].flatMap(text => parseSubnet(text) ?? [])

/** A VXLAN uses the first IPv4 address of a node. */
export function tunnelsOverInternet(member: Parameters<typeof addressesOf>[0]): boolean {
  const host = addressesOf(member).find(address => numberOf(address) !== null)
  return host !== undefined && !PRIVATE.some(subnet => contains({ subnet }, host))
}

export function clearNetworkProblems({
  networks,
  nodeAddresses,
  members
}: Pick<PlacementView, 'networks' | 'nodeAddresses' | 'members'>): readonly Problem[] {
  return networks
    .filter(({ encrypted }) => encrypted !== true)
    .flatMap(({ id, name, isolated }): Problem[] => {
      const nodes = nodeAddresses.filter(({ network }) => network === id).flatMap(({ node }) => members.get(node) ?? [])
      const exposed = nodes
        .filter(tunnelsOverInternet)
        .map(member => member.name)
        .sort()
      // An admin chooses the encryption of other networks, but that of an application lacks it only by accident.
      const isIsolated = isolated === true
      const isPublic = exposed.length > 0
      if (nodes.length < 2 || !(isPublic || isIsolated)) return []
      const named = isPublic ? exposed : nodes.map(member => member.name).sort()
      return [problem('network-unencrypted', `network/${name}`, { name, nodes: named, isIsolated, isPublic })]
    })
}

export const transferKeyProblems = (failure: string | null): readonly Problem[] =>
  failure === null ? [] : [problem('transfer-key-fails', `secret/${TRANSFER_SECRET}`, failure)]

/** Kinds of the core, which say who has which permission. */
export const ACCESS_KINDS = ['person', 'access-token']

/** A warning for each vulnerable version of runc. `doctor` and `plan` always show these, unlike `runcProblems`. */
export function runcWarnings({ hosts }: Pick<PlacementView, 'hosts'>): readonly Problem[] {
  const exposed = [...hosts.values()]
    .flatMap(({ name, offer }) => (offer?.runc === undefined ? [] : [{ name, ...offer.runc }]))
    .filter(({ version, escapes }) => escapes.length > 0 || version === UNKNOWN_RUNC)
  return [...Map.groupBy(exposed, ({ version }) => version)].map(([version, nodes]) => {
    const escapes = [...new Set(nodes.flatMap(({ escapes }) => escapes))]
    return problem('runc-escapes', `runc/${version}`, { version, escapes, nodes: nodes.map(({ name }) => name).sort() })
  })
}

/** Whether a resource lets somebody who is no admin choose images, directly or through a group of single sign-on. */
function admitsImages({ kind, definition }: ResourceRow, now: number): boolean {
  if (!ACCESS_KINDS.includes(kind)) return false
  const { permission, expiresAt = Infinity, groups = {} } = definition
  return (
    Number(expiresAt) > now &&
    [permission, ...Object.values(Object(groups) as object)].some(one => one === 'operator' || one === 'deployer')
  )
}

/** Admins are root on every node anyway, so an escape is a problem only in a cluster with operators or deployers. */
export const runcProblems = (view: Pick<PlacementView, 'hosts' | 'rows'>, now: number): readonly Problem[] =>
  [...view.rows.values()].some(row => admitsImages(row, now)) ? runcWarnings(view) : []
