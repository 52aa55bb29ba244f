/** Writes `/etc/hosts`, `/etc/hostname` and `/etc/resolv.conf` of a container, afresh for each start. */
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { hostname as nodeName } from 'node:os'
import { join } from 'node:path'
import type { ReplicaFields } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import type { GuestLink } from '../../../driver.ts'
import { hostNameOf } from '../../../networks/resolver/records.ts'
import type { Guest } from '../../../own-driver.ts'
import { bundleOf, mountsOf } from '../paths.ts'
import { DOCKER_RESOLVER, type Namespace, resolverLink } from './namespace.ts'

type EtcFiles = Readonly<Record<'hostname' | 'hosts' | 'resolv.conf', string>>
type Settings = Pick<ReplicaFields, 'hostname' | 'extraHosts' | 'runtime'>
type Host = NonNullable<Settings['extraHosts']>[number]

const LOCAL_HOSTS: readonly Host[] = [
  { address: '127.0.0.1', name: 'localhost' },
  { address: '::1', name: 'localhost ip6-localhost ip6-loopback' }
]
const IPV6_HOSTS: readonly Host[] = [
  { address: 'fe00::0', name: 'ip6-localnet' },
  { address: 'ff00::0', name: 'ip6-mcastprefix' },
  { address: 'ff02::1', name: 'ip6-allnodes' },
  { address: 'ff02::2', name: 'ip6-allrouters' }
]

const hostLines = (hosts: readonly Host[], separator = '\t'): string =>
  hosts.map(({ address, name }) => `${address}${separator}${name}\n`).join('')
const serverLines = (servers: readonly string[]): string =>
  [...new Set(servers)].map(server => `nameserver ${server}\n`).join('')
const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

/** @param gateway - at which the container reaches its node, if it does */
const addedHosts = ({ extraHosts = [], runtime }: Settings, gateway: string | undefined): readonly Host[] => [
  ...extraHosts,
  ...(gateway === undefined ? [] : (runtime?.gatewayHosts?.map(name => ({ address: gateway, name })) ?? []))
]

/** The files of a container with a network namespace of its own. */
export function networkFiles(
  name: string,
  links: ReadonlyArray<Pick<GuestLink, 'address' | 'gateway' | 'nameServers' | 'searchDomain'>>,
  settings: Settings = {}
): EtcFiles {
  const { runtime } = settings
  const hostname = hostNameOf(name, settings)
  const extraHosts = addedHosts(settings, links.find(({ gateway }) => gateway !== '')?.gateway)
  const own = links.map(({ address }) => ({ address, name: hostname }))
  const { dns = [] } = runtime ?? {}
  return {
    hostname: `${hostname}\n`,
    hosts:
      runtime === undefined
        ? hostLines([...LOCAL_HOSTS, ...own, ...extraHosts], ' ')
        : hostLines([...LOCAL_HOSTS, ...IPV6_HOSTS, ...extraHosts, ...own]),
    'resolv.conf':
      runtime !== undefined && resolverLink(links) !== undefined
        ? `${serverLines([DOCKER_RESOLVER])}options ndots:0\n`
        : serverLines(dns.length > 0 ? dns : links.flatMap(({ nameServers }) => nameServers))
  }
}

function nodeFiles(settings: Settings = {}): EtcFiles {
  const { hostname = nodeName(), runtime: { dns = [] } = {} } = settings
  const resolver = readText('/etc/resolv.conf')
  return {
    hostname: `${hostname}\n`,
    hosts: `${readText('/etc/hosts').trimEnd()}\n${hostLines(addedHosts(settings, '127.0.0.1'))}`,
    'resolv.conf': dns.length > 0 ? serverLines(dns) + resolver.replace(/^nameserver\s.*\n?/gm, '') : resolver
  }
}

function filesIn(namespace: Namespace, { vm, links }: Guest): EtcFiles {
  if (namespace.type !== 'joined')
    return namespace.type === 'node' ? nodeFiles(vm.replica) : networkFiles(vm.name, links, vm.replica)
  const read = (name: keyof EtcFiles): string => readFileSync(join(bundleOf(namespace), 'etc', name), 'utf8')
  return { hostname: read('hostname'), hosts: read('hosts'), 'resolv.conf': read('resolv.conf') }
}

function writeFiles(directory: string, files: EtcFiles): void {
  mkdirSync(directory, { recursive: true })
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text)
    chmodSync(join(directory, name), 0o644) // Every user must read them, whatever the agent's umask is.
  }
}

/**
 * Under Docker, entry points may change these files. Such a container gets copies in a small tmpfs, so that it cannot
 * fill the disk of its node. @returns the directory with the files to mount, and the name in `hostname`
 */
export async function writeEtc(guest: Guest, namespace: Namespace): Promise<{ etc: string; hostname: string }> {
  const files = filesIn(namespace, guest)
  const hostname = files.hostname.trimEnd()
  const originals = join(bundleOf(guest), 'etc')
  const copies = join(mountsOf(guest), 'etc')
  writeFiles(originals, files)
  if (guest.vm.replica?.runtime === undefined) return { etc: originals, hostname }
  mkdirSync(copies, { recursive: true, mode: 0o700 })
  await run('mount', ['-t', 'tmpfs', '-o', 'size=16m,mode=700,nosuid,nodev', 'tmpfs', copies])
  writeFiles(copies, files)
  return { etc: copies, hostname }
}
