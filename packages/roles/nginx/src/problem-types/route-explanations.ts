/** The causes and remedies of those problems of a route that have many variants. Pure. */

import { isStream, isUdp } from '@hivemind/contracts'
import { hivemind, type Step, step } from '@hivemind/role'
import { admitsByName } from '../routes/groups.ts'
import { endpointOf, type Instance } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { serversOf } from '../routes/target-rule.ts'
import { isRefusal, pathAdvice, shortageOf } from './connect-advice.ts'

/** `error` is the code of getaddrinfo(3). */
export interface FailedLookup {
  readonly name: string
  readonly error: string
}

/** `error` is what OpenSSL has found. `name` is the one that the certificate must have, if any. */
export interface FailedHandshake {
  readonly instance: Instance
  readonly name: string | null
  readonly error: string
}

const isUnanswered = ({ error }: FailedLookup): boolean => error === 'EAI_AGAIN'

const lookupText = (lookup: FailedLookup): string =>
  isUnanswered(lookup)
    ? `the name servers in /etc/resolv.conf do not resolve ${lookup.name}: they time out or fail (${lookup.error})`
    : `the name ${lookup.name} has no address (${lookup.error})`

const lookupRemedy = (lookup: FailedLookup): readonly Step[] => [
  isUnanswered(lookup)
    ? step('On the balancers that report this, repair or replace the name servers (', ['cat', '/etc/resolv.conf'], ').')
    : step('Correct the target of the route, or add a DNS record for that name.'),
  step('To try it there: ', ['getent', 'hosts', lookup.name])
]

export interface Vacancy {
  readonly route: Route
  readonly application?: string | undefined
  /** Why instances have not passed the route's test; empty if all have. */
  readonly untested: string
  /** The clusters that get its requests; empty for none. */
  readonly substitutes: string
  readonly isHeld: boolean
  readonly lookup?: FailedLookup | undefined
  readonly doMostFail: boolean
}

export function noInstanceCause({ route, untested, substitutes, isHeld, lookup }: Vacancy): string {
  const {
    host,
    targets: [target],
    to,
    groups
  } = route
  const over = isUdp({ host }) ? ' over UDP' : ''
  const where = isStream({ host }) ? ', at an address that this node may use' : ''
  const grouped = groups === undefined ? '' : ', and is in a group with a weight'
  const why =
    target?.type === 'service'
      ? `no reachable node has a service ${target.service}${over} that passes its check${where}${grouped}`
      : lookup === undefined
        ? `no address is known for ${to.join(', ')}`
        : lookupText(lookup)
  const effect = isHeld
    ? 'holds its requests while its service restarts or moves'
    : isUdp({ host })
      ? 'drops datagrams'
      : isStream({ host })
        ? 'closes connections'
        : substitutes === ''
          ? 'answers 503'
          : `sends its requests to ${substitutes}`
  return `the route has no instance, and ${effect}: ${untested || why}`
}

export function noInstanceRemedy({ route, untested, application, lookup }: Vacancy): readonly Step[] {
  if (lookup !== undefined && untested === '') return lookupRemedy(lookup)
  const show = hivemind`route show ${route.name}`
  const reach = step('A balancer reaches guests only if it also has the hypervisor role. See: ', show)
  if (application !== undefined)
    return [step('See whether its replicas run (', hivemind`app show ${application}`, ').'), reach]
  if (admitsByName(route)) return [reach]
  return route.targets[0]?.type === 'service' && untested === '' && route.groups === undefined
    ? [step('Start the application, and register it. For the checks of all nodes: ', hivemind`service list --on all`)]
    : [step('See ', show)]
}

export interface FailedConnection {
  /** The first instance that fails. */
  readonly instance: Instance & { readonly failure: string }
  /** How many others fail. */
  readonly more: number
  readonly isAll: boolean
  readonly doMostFail: boolean
  /** Whether the instance is on the node of the balancer. */
  readonly isLocal: boolean
  readonly isReplica: boolean
  /** Whether the route names the instance itself, so that it has neither a check nor a node. */
  readonly isServer: boolean
}

export const othersText = (count: number, singular: string, plural: string): string =>
  count === 0 ? '' : `; ${count} more ${count === 1 ? `instance ${singular}` : `instances ${plural}`} too`

/** The node of a server outside the cluster is its name. */
const serverText = ({ id, node }: Instance): string => (id.includes(node) ? id : `${node} at ${id}`)

export function connectionCause({ instance, more, isAll, doMostFail, isServer }: FailedConnection): string {
  const { id, node, failure } = instance
  const shortage = shortageOf(failure)
  const isRefused = isRefusal(failure) && !isServer
  const what =
    shortage !== undefined
      ? `the balancer lacks ${shortage.lacks}: ${failure}`
      : isRefused
        ? 'refuses connections; it may listen on 127.0.0.1 only'
        : `takes no connections: ${failure}`
  const who = !isServer
    ? `instance ${id} on ${node} passes its check, but`
    : `the server ${serverText(instance)}${shortage === undefined ? '' : ' cannot be reached, because'}`
  const effect = !isAll && doMostFail ? '; most requests fail' : ''
  return `${who} ${what}${othersText(more, 'fails', 'fail')}${effect}`
}

export function connectionRemedy({ instance, isLocal, isReplica, isServer }: FailedConnection): readonly Step[] {
  const { node, address, port, failure } = instance
  const shortage = shortageOf(failure)
  if (shortage !== undefined) return [shortage.advice]
  if (!isRefusal(failure)) return pathAdvice({ failure, host: endpointOf(instance).host, node, isLocal, isReplica })
  if (isServer) return [step(`Start the server that should listen on port ${port} of ${node}, or correct the route.`)]
  return [
    step(
      `Make the application listen on ${address} or on all addresses, and open port ${port} for the nodes with the ` +
        'nginx role.'
    )
  ]
}

export interface ClosedTarget {
  readonly route: Route
  /** As the route names it. */
  readonly target: string
  readonly why: string
  /** The entry of the setting `tcpPermitted` that would open it. */
  readonly permit: string
  readonly isUpgrading: boolean
}

export const closedServiceRemedy = ({
  route: { name },
  target
}: Pick<ClosedTarget, 'route' | 'target'>): readonly Step[] => [
  step('Check who can use the route (', hivemind`route show ${name}`, ').'),
  step('If that is intended, an admin must set the target again: ', hivemind`route change ${name} --to ${target}`, '.'),
  step('Otherwise remove it: ', hivemind`route remove ${name}`)
]

export function closedTargetRemedy({ route, target, permit, isUpgrading }: ClosedTarget): readonly Step[] {
  const { name, to, clusters = [], adminTargets = [] } = route
  const permitting =
    `If that is intended, an admin ${isUpgrading ? 'finishes the upgrade, and ' : ''}adds ${permit} to the nginx ` +
    'role\'s "tcpPermitted" setting'
  if (isStream(route)) return [step(`${permitting}.`)]
  // The command replaces a whole list, and approves every server in it. A name that is harmless now may resolve to a
  // closed address later.
  const named = to.includes(target) ? to : clusters
  const unapproved = serversOf(route)
    .map(({ text }) => text)
    .filter(text => !adminTargets.includes(text))
  if (named.some(text => text !== target && unapproved.includes(text)))
    return [step(`${permitting}. Setting the targets again would approve the route's other targets too.`)]
  const change = to.includes(target)
    ? hivemind`route change ${name} --to ${to.join()}`
    : hivemind`route change ${name} --clusters ${clusters.join()}`
  return [step(`${permitting}, or sets the target again: `, change)]
}
