/**
 * Chooses the network namespace of a container, and gives it its links (`eth0`, `eth1` and so on) and Docker's address
 * for the resolver. The namespace is the container's own, that of the node, or that of another replica.
 *
 * A replica that shares its namespace is the *owner*, and says so in its run record. Each start of the owner makes a
 * new namespace, and a running program cannot be moved there. So the *members* are restarted after their owner.
 */
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ReplicaFields } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { type GuestLink, WaitingError } from '../../../driver.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { isAlive, type ProcessId, readRun, type Supervision } from '../run-record.ts'

export type Namespace =
  { readonly type: 'own' | 'node' } | { readonly type: 'joined'; readonly owner: ProcessId; readonly directory: string }

const groupOf = ({ application, runtime, isClone }: ReplicaFields): string =>
  `${application}/${runtime?.networkOf}${isClone === true ? '/clone' : ''}`

/** @returns the name under which members find this replica; undefined unless it is an owner */
export const ownedGroup = (replica: ReplicaFields | undefined): string | undefined =>
  replica !== undefined && replica.runtime?.networkOf === replica.service ? groupOf(replica) : undefined

/** @throws while the owner of a member does not run */
export function findNamespace({ vm: { replica }, directory: own }: GuestPlace): Namespace {
  if (replica?.runtime === undefined) return { type: 'own' }
  const { hostNetwork, networkOf = replica.service } = replica.runtime
  if (networkOf === replica.service) return { type: hostNetwork && replica.isClone !== true ? 'node' : 'own' }
  for (const directory of readdirSync(dirname(own)).map(name => join(dirname(own), name))) {
    const run = readRun({ directory })
    if (run?.networkGroup === groupOf(replica) && !run.isAsked && isAlive(run))
      return { type: 'joined', owner: { pid: run.pid, ticks: run.ticks, boot: run.boot }, directory }
  }
  throw new WaitingError(`it is waiting for the service ${networkOf}, whose network it uses`)
}

export const hasLostOwner = ({ networkOwner }: Supervision): boolean =>
  networkOwner !== undefined && !isAlive(networkOwner)

/** Configurations of nginx and other proxies name this address. */
export const DOCKER_RESOLVER = '127.0.0.11'

/** @param pid - the container's main process, which has not started its program yet */
export async function attachLinks(pid: number, links: readonly GuestLink[]): Promise<void> {
  const commands = ['link set lo up']
  for (const [index, { device, mac, mtu, address, prefix }] of links.entries()) {
    const name = `eth${index}`
    await run('ip', ['link', 'set', 'dev', device, 'netns', String(pid), 'name', name])
    commands.push(`link set dev ${name} address ${mac} mtu ${mtu} up`)
    commands.push(`address add ${address}/${prefix} dev ${name}${address.includes(':') ? ' nodad' : ''}`)
  }
  const gateway = links.find(link => link.gateway !== '')?.gateway
  if (gateway !== undefined) commands.push(`route add default via ${gateway}`)
  await run('nsenter', [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'], { input: `${commands.join('\n')}\n` })
}

/** The link on which the resolver of the node answers. Only that resolver has a search domain. */
export const resolverLink = <Link extends Pick<GuestLink, 'searchDomain'>>(links: readonly Link[]): Link | undefined =>
  links.find(({ searchDomain }) => searchDomain !== undefined)

/**
 * Lead queries for 127.0.0.11 to the resolver of the node. The rules are in the container's namespace and end with it.
 *
 * The kernel routes such packets only with `route_localnet`, which would also let neighbours reach what listens on the
 * loopback (CVE-2020-8558). The chain `arriving` prevents that; it sees answers before they are translated back.
 */
export async function redirectResolver(pid: number, links: readonly GuestLink[]): Promise<void> {
  const link = resolverLink(links)
  if (link === undefined) return
  const input = `table ip hivemind {
    chain arriving {
      type filter hook prerouting priority raw
      iifname != "lo" ip daddr 127.0.0.0/8 drop
      iifname != "lo" ip saddr 127.0.0.0/8 drop
    }
    chain queries {
      type nat hook output priority -100
      ip daddr ${DOCKER_RESOLVER} meta l4proto { tcp, udp } th dport 53 dnat to ${link.nameServers[0]}
    }
    chain leaving {
      type nat hook postrouting priority srcnat
      ip saddr 127.0.0.0/8 ip daddr ${link.nameServers[0]} snat to ${link.address}
    }
  }\n`
  const script = 'nft -f - && echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet'
  await run('nsenter', [`--net=/proc/${pid}/ns/net`, 'sh', '-c', script], { input })
}
