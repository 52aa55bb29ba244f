/**
 * A network of hosts on this machine: one network namespace each, connected by a bridge, with links that can be cut in
 * one direction.
 *
 * Creates network namespaces as root. The bridge has its own namespace, so the network of the machine is not touched. A
 * cut drops packets silently at the receiver.
 */
import { type Cleanup, runSystem, unavailable } from './cleanup.ts'

/** Addresses for benchmarks of networks (RFC 2544). */
const NETWORK = '198.18.0'
const PORT = 7400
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
export function enterOwnNetwork ({ hidesMounts = false } = {}): void {
  if (process.env[OWN_NETWORK] === String(process.pid)) return
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, [OWN_NETWORK]: String(process.pid) }
  const mounts = hidesMounts ? ['--mount', '--propagation', 'slave'] : []
  process.execve?.('/usr/bin/env', ['env', 'unshare', '--net', ...mounts, ...program], env)
}

export const BRIDGE = 'lan'
export const GATEWAY = '10.0.0.254'

/** The network of the manual's examples, with this process as its gateway. Call `enterOwnNetwork` first. */
export function createLan (): void {
  const bridge = `link add ${BRIDGE} up address 02:00:00:00:00:fe type bridge`
  for (const line of ['link set lo up', bridge, `address add ${GATEWAY}/24 dev ${BRIDGE}`])
    runSystem('ip', ...line.split(' '))
}

export class Network {
  readonly #hosts: readonly string[]
  readonly #prefix: string

  /** @param own - the host on which this process runs, after `enterOwnNetwork` */
  constructor (cleanup: Cleanup, hosts: readonly string[], own?: string) {
    if (own !== undefined && process.env[OWN_NETWORK] !== String(process.pid))
      throw new Error('this process is in the network of the machine: call enterOwnNetwork first')
    this.#hosts = hosts
    this.#prefix = `hm-${process.pid}`
    const bridge = this.#space('bridge')
    cleanup.add(() => this.#remove())
    runSystem('ip', 'netns', 'add', bridge)
    runSystem('ip', '-n', bridge, 'link', 'add', 'br0', 'type', 'bridge')
    runSystem('ip', '-n', bridge, 'link', 'set', 'br0', 'up')
    for (const host of hosts) this.#connect(bridge, host, host === own)
  }

  /** Listen address of an agent on a host. */
  address (host: string): string { return `${this.ip(host)}:${PORT}` }

  /**
   * Prefix that runs a command on a host. `ip netns exec` would also copy every mount of the machine and keep it busy.
   */
  prefix (host: string): readonly string[] { return ['nsenter', `--net=/run/netns/${this.#space(host)}`] }

  /** Run `ip` on a host, such as `address add 198.18.0.9/24 dev eth0`. */
  configure (host: string, command: string): void { runSystem('ip', '-n', this.#space(host), ...command.split(' ')) }

  /** Cut exactly these links, and restore all others. */
  cut (cuts: readonly Cut[]): void {
    for (const host of this.#hosts) {
      const drops = cuts.filter(([, to]) => to === host).map(([from]) => `ip saddr ${this.ip(from)} drop`)
      const rules = drops.map(drop => `add rule inet cuts arriving ${drop}`)
      const table = ['add table inet cuts', 'delete table inet cuts', 'add table inet cuts']
      const chain = 'add chain inet cuts arriving { type filter hook input priority 0; policy accept; }'
      runSystem(...this.prefix(host), 'nft', [...table, chain, ...rules].join('; '))
    }
  }

  /**
   * After a lost packet, TCP connections of a host send nothing for 30 s, as after a long failure of the network. Only
   * for routes, so new connections still come about.
   */
  stallAfterLoss (host: string): void {
    this.configure(host, `route change ${NETWORK}.0/24 dev eth0 src ${this.ip(host)} rto_min 30s`)
  }

  processesOf (host: string): readonly number[] {
    return (runSystem('ip', 'netns', 'pids', this.#space(host)).match(/\d+/g) ?? []).map(Number)
  }

  /** Put a new machine in the place of a host, without its processes, devices and rules. */
  replaceHost (host: string): void {
    this.killProcesses([host])
    runSystem('ip', '-n', this.#space('bridge'), 'link', 'delete', `to-${host}`)
    runSystem('ip', 'netns', 'delete', this.#space(host))
    this.#connect(this.#space('bridge'), host, false)
    for (const other of this.#hosts) this.configure(other, 'neighbour flush all')
  }

  /** Kill every process on the hosts but this one. Only what was started there is in their namespaces. */
  killProcesses (hosts = this.#hosts): void {
    const done = new Set([process.pid])
    // One may have started another since it was listed, as nginx does at a reload.
    for (let count = 0; count < done.size;) {
      count = done.size
      for (const pid of hosts.flatMap(host => this.processesOf(host)).filter(pid => !done.has(pid))) {
        try {
          process.kill(pid, 'SIGKILL')
          done.add(pid)
        } catch { /* It has ended, like `ip` itself, which is in each list of the host of this process. */ }
      }
    }
  }

  #space (host: string): string { return `${this.#prefix}-${host}` }

  ip (host: string): string { return `${NETWORK}.${this.#hosts.indexOf(host) + 1}` }

  #connect (bridge: string, host: string, isOwn: boolean): void {
    const space = this.#space(host)
    runSystem('ip', 'netns', ...isOwn ? ['attach', space, String(process.pid)] : ['add', space])
    runSystem('ip', '-n', bridge, 'link', 'add', `to-${host}`, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', space)
    runSystem('ip', '-n', bridge, 'link', 'set', `to-${host}`, 'master', 'br0', 'up')
    runSystem('ip', '-n', space, 'address', 'add', `${this.ip(host)}/24`, 'dev', 'eth0')
    runSystem('ip', '-n', space, 'link', 'set', 'lo', 'up')
    runSystem('ip', '-n', space, 'link', 'set', 'eth0', 'up')
  }

  #remove (): void {
    const there = runSystem('ip', 'netns', 'list')
    for (const space of ['bridge', ...this.#hosts].map(host => this.#space(host)))
      if (there.split('\n').some(line => line.split(' ')[0] === space)) runSystem('ip', 'netns', 'delete', space)
  }
}

/** One of the 64 sets of directed links between three hosts. */
export function cutsOf (hosts: readonly string[], number: number): readonly Cut[] {
  const links = hosts.flatMap(from => hosts.filter(to => to !== from).map(to => [from, to] as const))
  return links.filter((_, bit) => (number & (1 << bit)) !== 0)
}

/** Hosts with working links to a majority. A link must work in both directions, since answers have to come back. */
export function hostsWithMajority (hosts: readonly string[], cuts: readonly Cut[]): readonly string[] {
  const open = (one: string, other: string): boolean =>
    !cuts.some(([from, to]) => (from === one && to === other) || (from === other && to === one))
  return hosts.filter(host => hosts.filter(other => other === host || open(host, other)).length > hosts.length / 2)
}
