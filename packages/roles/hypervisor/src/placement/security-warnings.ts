/**
 * Two security warnings: for unencrypted networks whose frames may cross the internet, and for hypervisors whose runc
 * lets a malicious image escape from its container. Pure.
 */
import { addressesOf, type Problem, type ResourceRow } from '@hivemind/role'
import { UNKNOWN_RUNC } from '../shared/facts.ts'
import { contains } from '../shared/network.ts'
import { numberOf, parseSubnet } from '../shared/subnet.ts'
import type { PlacementView } from './view.ts'

/** Ranges that the internet does not route: RFC 1918, 6598, 1122, 3927 and 2544. */
const PRIVATE = [
  '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '198.18.0.0/15'
].flatMap(text => parseSubnet(text) ?? [])

export function clearNetworkProblems (
  { networks, nodeAddresses, members }: Pick<PlacementView, 'networks' | 'nodeAddresses' | 'members'>
): readonly Problem[] {
  return networks.filter(({ encrypted }) => encrypted !== true).flatMap(({ id, name, isolated }): Problem[] => {
    const nodes = nodeAddresses.filter(({ network }) => network === id).flatMap(({ node }) => members.get(node) ?? [])
    const exposed = nodes.filter(member => {
      // The VXLAN uses the first IPv4 address.
      const host = addressesOf(member).find(address => numberOf(address) !== null)
      return host !== undefined && !PRIVATE.some(subnet => contains({ subnet }, host))
    }).map(member => member.name).sort()
    return nodes.length < 2 || exposed.length === 0 ? [] : [{
      type: 'network-unencrypted', object: `network/${name}`, severity: 'warning', adminOnly: true,
      cause: `network ${name} is not encrypted, and crosses the public addresses of ${exposed.slice(0, 5).join(', ')}` +
        `${exposed.length > 5 ? ' and others' : ''}: anyone on the path can read and forge its frames`,
      remedy: isolated === true
        ? 'Install wireguard-tools on the hypervisors, and give its services a new network in their Compose file.'
        : 'Move its guests to an encrypted one: hivemind network add NAME SUBNET --encrypted'
    }]
  })
}

/** Kinds of the core, which say who has which permission. */
export const ACCESS_KINDS = ['person', 'access-token']
const NAMES_SHOWN = 3

/** A warning for each vulnerable version of runc. `doctor` and `plan` always show these, unlike `runcProblems`. */
export function runcWarnings ({ hosts }: Pick<PlacementView, 'hosts'>): readonly Problem[] {
  const exposed = [...hosts.values()]
    .flatMap(({ name, offer }) => offer?.runc === undefined ? [] : [{ name, ...offer.runc }])
    .filter(({ version, escapes }) => escapes.length > 0 || version === UNKNOWN_RUNC)
  return [...Map.groupBy(exposed, ({ version }) => version)].map(([version, nodes]) => {
    const names = nodes.map(({ name }) => name).sort()
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
    const escapes = new Set(nodes.flatMap(({ escapes }) => escapes))
    const found = version === UNKNOWN_RUNC
      ? '"runc --version" gives no version that rules out known escapes'
      : `runc ${version} has known escapes (${[...escapes].join(', ')})`
    return {
      type: 'runc-escapes', object: `runc/${version}`, severity: 'warning', adminOnly: true,
      cause: `${found}, so a prepared image may become root on ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`,
      remedy: 'Put runc 1.4.3 or later from https://github.com/opencontainers/runc/releases on each hypervisor as ' +
        '/usr/local/sbin/runc, make it executable, and run: hivemind role update hypervisor --set ' +
        'runc=/usr/local/sbin/runc'
    }
  })
}

/** Whether a resource lets somebody who is no admin choose images, directly or through a group of single sign-on. */
function admitsImages ({ kind, definition }: ResourceRow, now: number): boolean {
  if (!ACCESS_KINDS.includes(kind)) return false
  const { permission, expiresAt = Infinity, groups = {} } = definition
  return Number(expiresAt) > now && [permission, ...Object.values(Object(groups) as object)]
    .some(one => one === 'operator' || one === 'deployer')
}

/** Admins are root on every node anyway, so an escape is a problem only in a cluster with operators or deployers. */
export const runcProblems = (view: Pick<PlacementView, 'hosts' | 'rows'>, now: number): readonly Problem[] =>
  [...view.rows.values()].some(row => admitsImages(row, now)) ? runcWarnings(view) : []
