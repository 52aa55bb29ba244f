/**
 * A network of hosts on this machine: one network namespace each, connected by a bridge, with links that can be cut in
 * one direction. Hosts can be behind routers with NAT.
 *
 * Creates network namespaces as root. The bridge has its own namespace, so the network of the machine is not touched. A
 * cut drops packets silently at the receiver.
 */
import { statOf } from '@hivemind/system'
import { type Cleanup, runSystem, unavailable } from '../cleanup.ts'
import { until } from '../until.ts'
import { ROUTER_SETTINGS, type Router, routerRules } from './nat-router.ts'

/** Addresses for benchmarks of networks (RFC 2544). */
const NETWORK = '198.18.0'
const PORT = 7400
const FIRST_ROUTER = 101
/** No device has this address, so packets that are sent to it vanish. */
const NOWHERE = '02:00:00:00:00:ff'
const OWN_NETWORK = 'TEST_OWN_NETWORK'

/** @returns why there can be no such network here; false if there can */
export const networkUnavailable = (): string | false => unavailable('ip', 'nft', 'nsenter')

/** Packets from the first to the second host are dropped. */
export type Cut = readonly [from: string, to: string]

/**
 * Start this program again in an empty network namespace, unless it is in one, so that it can be a host of a `Network`.
 * Call it before the program prints or starts anything.
 *
 * @param options - `hidesMounts` keeps other programs from copying its mounts, which would keep its disk images busy
 */
export function enterOwnNetwork({ hidesMounts = false } = {}): void {
  if (process.env[OWN_NETWORK] === String(process.pid)) return
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, [OWN_NETWORK]: String(process.pid) }
  const mounts = hidesMounts ? ['--mount', '--propagation', 'slave'] : []
  process.execve?.('/usr/bin/env', ['env', 'unshare', '--net', ...mounts, ...program], env)
}

export const BRIDGE = 'lan'
export const GATEWAY = '10.0.0.254'

/** The network of the manual's examples, with this process as its gateway. Call `enterOwnNetwork` first. */
export function createLan(): void {
  const bridge = `link add ${BRIDGE} up address 02:00:00:00:00:fe type bridge`
  for (const line of ['link set lo up', bridge, `address add ${GATEWAY}/24 dev ${BRIDGE}`])
    runSystem('ip', ...line.split(' '))
}

interface RunningRouter extends Router {
  readonly name: string
  readonly subnet: string
  ip: string
}

export class Network {
  readonly #hosts: readonly string[]
  readonly #prefix: string
  readonly #routers: readonly RunningRouter[]
  #nextRouterNumber = FIRST_ROUTER

  /** @param own - the host on which this process runs, after `enterOwnNetwork` */
  constructor(cleanup: Cleanup, hosts: readonly string[], own?: string, routers: readonly Router[] = []) {
    if (own !== undefined && process.env[OWN_NETWORK] !== String(process.pid))
      throw new Error('this process is in the network of the machine: call enterOwnNetwork first')
    this.#hosts = hosts
    this.#prefix = `hm-${process.pid}`
    this.#routers = routers.map((router, at) => ({
      subnet: `192.168.${at + 1}`,
      ...router,
      name: `router${at + 1}`,
      ip: this.#takeRouterIp()
    }))
    cleanup.add(() => this.#remove())
    this.#addBridge('bridge')
    for (const router of this.#routers) this.#addRouter(router)
    for (const host of hosts) this.#addHost(host, host === own)
  }

  /** The address of a host's own device. */
  ip(host: string): string {
    const { subnet = NETWORK, hosts = this.#hosts } = this.#routerOf(host) ?? {}
    return `${subnet}.${hosts.indexOf(host) + 1}`
  }

  /** The address from which the packets of a host arrive in the public network. */
  publicIp(host: string): string {
    return this.#routerOf(host)?.ip ?? this.ip(host)
  }

  /** Listen address of an agent on a host. */
  address(host: string): string {
    return `${this.ip(host)}:${PORT}`
  }

  /**
   * Prefix that runs a command on a host. `ip netns exec` would also copy every mount of the machine and keep it busy.
   */
  prefix(host: string): readonly string[] {
    return ['nsenter', `--net=${this.namespaceFile(host)}`]
  }

  namespaceFile(host: string): string {
    return `/run/netns/${this.#space(host)}`
  }

  /** Run `ip` on a host, such as `address add 198.18.0.9/24 dev eth0`. */
  configure(host: string, command: string): void {
    runSystem('ip', '-n', this.#space(host), ...command.split(' '))
  }

  /** Switch the port of a host's switch off or on, so that its device loses or gets its carrier. */
  setLink(host: string, state: 'up' | 'down'): void {
    this.configure(this.#bridgeOf(host), `link set to-${host} ${state}`)
  }

  /** Cut exactly these links, and restore all others. */
  cut(cuts: readonly Cut[]): void {
    for (const host of this.#hosts) {
      const sources = cuts
        .filter(([, to]) => to === host)
        .map(([from]) => (this.#routerOf(from) === this.#routerOf(host) ? this.ip(from) : this.publicIp(from)))
      const rules = sources.map(source => `add rule inet cuts arriving ip saddr ${source} drop`)
      const table = ['add table inet cuts', 'delete table inet cuts', 'add table inet cuts']
      const chain = 'add chain inet cuts arriving { type filter hook input priority 0; policy accept; }'
      runSystem(...this.prefix(host), 'nft', [...table, chain, ...rules].join('; '))
    }
  }

  /**
   * After a lost packet, TCP connections of a host send nothing for 30 s, as after a long failure of the network. Only
   * for routes, so new connections still come about.
   */
  stallAfterLoss(host: string): void {
    this.configure(host, `route change ${NETWORK}.0/24 dev eth0 src ${this.ip(host)} rto_min 30s`)
  }

  /** The router of a host gets a new public address. It forgets all flows, and packets to the old address vanish. */
  renumberRouter(host: string): void {
    const router = this.#routerOf(host)
    if (router === undefined) throw new Error(`${host} is behind no router`)
    const neighbours = this.#hosts.filter(other => this.#routerOf(other) === undefined)
    for (const other of [...neighbours, ...this.#routers.map(({ name }) => name)])
      this.configure(other, `neighbour replace ${router.ip} lladdr ${NOWHERE} dev eth0`)
    this.configure(router.name, `address delete ${router.ip}/24 dev eth0`)
    router.ip = this.#takeRouterIp()
    this.#assignAddress(router.name, router.ip)
  }

  processesOf(host: string): readonly number[] {
    return (runSystem('ip', 'netns', 'pids', this.#space(host)).match(/\d+/g) ?? []).map(Number)
  }

  /** Put a new machine in the place of a host, without its processes, devices and rules. */
  replaceHost(host: string): void {
    this.killProcesses([host])
    this.configure(this.#bridgeOf(host), `link delete to-${host}`)
    runSystem('ip', 'netns', 'delete', this.#space(host))
    this.#addHost(host, false)
    for (const other of this.#hosts) this.configure(other, 'neighbour flush all')
  }

  /** End the processes of a host, and remove the devices and rules that they made. This process may run on it. */
  async resetHost(host: string): Promise<void> {
    const pids = this.processesOf(host).filter(pid => pid !== process.pid)
    this.killProcesses([host])
    await until(`the processes of ${host} to end`, () => pids.every(pid => statOf(pid) === null))
    // A device can vanish by itself, together with its peer.
    await until(`the devices of ${host} to go`, () => {
      const [device] = /^(?!lo |eth0@)[^@\s]+/m.exec(runSystem('ip', '-n', this.#space(host), '-brief', 'link')) ?? []
      if (device !== undefined) this.configure(host, `link delete ${device}`)
      return device === undefined
    })
    runSystem(...this.prefix(host), 'nft', 'flush ruleset')
  }

  /** Kill every process on the hosts but this one. Only what was started there is in their namespaces. */
  killProcesses(hosts = this.#hosts): void {
    const done = new Set([process.pid])
    // One may have started another since it was listed, as nginx does at a reload.
    for (let count = 0; count < done.size;) {
      count = done.size
      for (const pid of hosts.flatMap(host => this.processesOf(host)).filter(pid => !done.has(pid))) {
        try {
          process.kill(pid, 'SIGKILL')
          done.add(pid)
        } catch {
          /* It has ended, like `ip` itself, which is in each list of the host of this process. */
        }
      }
    }
  }

  #space(host: string): string {
    return `${this.#prefix}-${host}`
  }

  #routerOf(host: string): RunningRouter | undefined {
    return this.#routers.find(({ hosts }) => hosts.includes(host))
  }

  #bridgeOf(host: string): string {
    return this.#routerOf(host)?.name ?? 'bridge'
  }

  #takeRouterIp(): string {
    return `${NETWORK}.${this.#nextRouterNumber++}`
  }

  #addBridge(name: string): void {
    runSystem('ip', 'netns', 'add', this.#space(name))
    this.configure(name, 'link add br0 up type bridge')
  }

  #addRouter(router: RunningRouter): void {
    const { name, subnet, ip } = router
    this.#addBridge(name)
    this.configure(name, `address add ${subnet}.254/24 dev br0`)
    this.#connect(name, ip)
    runSystem(...this.prefix(name), 'nft', routerRules(router, `${subnet}.1`))
    const settings = Object.entries(ROUTER_SETTINGS).map(([file, value]) => `echo ${value} > /proc/sys/net/${file}`)
    runSystem(...this.prefix(name), 'sh', '-ec', settings.join('\n'))
  }

  #addHost(host: string, isOwn: boolean): void {
    const space = this.#space(host)
    runSystem('ip', 'netns', ...(isOwn ? ['attach', space, String(process.pid)] : ['add', space]))
    this.#connect(host, this.ip(host))
  }

  #connect(host: string, ip: string): void {
    this.configure(this.#bridgeOf(host), `link add to-${host} type veth peer name eth0 netns ${this.#space(host)}`)
    this.configure(this.#bridgeOf(host), `link set to-${host} master br0 up`)
    for (const device of ['lo', 'eth0']) this.configure(host, `link set ${device} up`)
    this.#assignAddress(host, ip)
  }

  /** Beside routers, a host has a default route, so that dialling a private address times out, as on the Internet. */
  #assignAddress(host: string, ip: string): void {
    this.configure(host, `address add ${ip}/24 dev eth0`)
    if (this.#routers.length === 0) return
    const router = this.#routerOf(host)
    const gateway = `${router?.subnet ?? NETWORK}.254`
    if (router === undefined) this.configure(host, `neighbour replace ${gateway} lladdr ${NOWHERE} dev eth0`)
    this.configure(host, `route replace default via ${gateway}`)
  }

  #remove(): void {
    const there = runSystem('ip', 'netns', 'list')
    const names = ['bridge', ...this.#routers.map(({ name }) => name), ...this.#hosts]
    for (const space of names.map(name => this.#space(name)))
      if (there.split('\n').some(line => line.split(' ')[0] === space)) runSystem('ip', 'netns', 'delete', space)
  }
}

/** Both directions of every link between two groups of hosts. */
export const cutsBetween = (ones: readonly string[], others: readonly string[]): readonly Cut[] =>
  ones.flatMap(one =>
    others
      .filter(other => other !== one)
      .flatMap((other): Cut[] => [
        [one, other],
        [other, one]
      ])
  )

/** One of the 64 sets of directed links between three hosts. */
export function cutsOf(hosts: readonly string[], number: number): readonly Cut[] {
  const links = hosts.flatMap(from => hosts.filter(to => to !== from).map(to => [from, to] as const))
  return links.filter((_, bit) => (number & (1 << bit)) !== 0)
}

/** Hosts with working links to a majority. A link must work in both directions, since answers have to come back. */
export function hostsWithMajority(hosts: readonly string[], cuts: readonly Cut[]): readonly string[] {
  const open = (one: string, other: string): boolean =>
    !cuts.some(([from, to]) => (from === one && to === other) || (from === other && to === one))
  return hosts.filter(host => hosts.filter(other => other === host || open(host, other)).length > hosts.length / 2)
}
