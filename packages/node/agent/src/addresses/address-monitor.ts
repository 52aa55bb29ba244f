/**
 * Keeps the node listening on an address that this machine has. At startup the agent waits for an address that is not
 * assigned yet, or a port that an earlier process still holds. Afterwards it compares the network interfaces every few
 * seconds. When an address in use is gone, as after a new DHCP lease, it chooses and advertises another, if
 * automatic-address.ts allows one.
 */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { isIP } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { type HostNetwork, readHostNetwork } from '@hivemind/api/host-address'
import { HivemindError } from '@hivemind/base'
import { type Control, resourcesOfKind } from '@hivemind/control'
import type { Input } from '@hivemind/kernel'
import { type Net, splitAddress } from '@hivemind/net'
import type { Logger } from '../os/logging.ts'
import { notifySupervisor } from '../os/readiness.ts'
import type { Settings } from '../settings.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { deviceOf, type Surroundings } from './automatic-address.ts'
import type { NatDiscovery } from './nat-discovery.ts'
import {
  chooseAddresses,
  isLoopback,
  isWildcard,
  type NodeAddresses,
  ownAddresses,
  resolveHost
} from './node-addresses.ts'
import type { PeerSearch } from './peer-search.ts'
import type { ReachabilityCheck } from './reachability.ts'

const INTERVAL_MS = 3_000
/** Names the device of the automatic address, which may get another address while the machine is off. */
const DEVICE_FILE = 'address-device'

interface AddressMonitorOptions {
  readonly settings: Settings
  readonly directory: Pick<DataDirectory, 'nextBoot' | 'file' | 'writeFile'>
  readonly runtime: {
    readonly net: Net
    feed(input: Input): void
    control(): Pick<Control, 'members' | 'resources' | 'idsByKind'>
    listen(): Promise<void>
  }
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly nat: NatDiscovery
  readonly search: PeerSearch
  readonly reachability: ReachabilityCheck
  /** Throws if this node must not appear at these addresses. */
  readonly startCheck: { run(advertise: readonly string[]): Promise<void> }
}

export class AddressMonitor {
  readonly #options: AddressMonitorOptions
  #addresses: NodeAddresses
  #device: string | undefined
  #timer: NodeJS.Timeout | undefined
  #failure = ''

  constructor(options: AddressMonitorOptions, addresses: NodeAddresses) {
    this.#options = options
    this.#addresses = addresses
    const path = options.directory.file(DEVICE_FILE)
    if (existsSync(path)) this.#device = readFileSync(path, 'utf8').trim()
  }

  /** The addresses at which other nodes reach this one. */
  get advertise(): readonly string[] {
    return this.#addresses.advertise
  }

  /** The addresses on which this node listens. */
  get bound(): readonly string[] {
    return this.#addresses.listen
  }

  /** Why other nodes do not reach this one there; undefined if they do, or if that is not known. */
  get error(): string | undefined {
    return this.#options.reachability.error
  }

  /**
   * Listen for peers. The network may come later than the agent, and with another address than before.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS, HIVE_AGENT_CLONED; nothing listens then
   */
  async listen(): Promise<void> {
    const { runtime, startCheck } = this.#options
    await this.#update(runtime.control().members.get(runtime.net.self)?.addresses ?? [])
    await startCheck.run(this.advertise)
    await runtime.listen()
  }

  start(): void {
    const { search, nat, reachability, runtime } = this.#options
    this.#timer = setInterval(() => {
      void this.#follow()
      void search.run()
      void nat.run()
      if (!nat.table.has(runtime.net.self)) void reachability.run()
    }, INTERVAL_MS).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#options.nat.stop()
  }

  /**
   * Choose the addresses again, and use them.
   *
   * @param known - the addresses that other nodes know
   * @throws {HivemindError} HIVE_NET_LISTEN; the earlier ones stay in use
   */
  async #update(known: readonly string[]): Promise<void> {
    const { settings, directory, runtime, log } = this.#options
    const before = this.#addresses
    const network = readHostNetwork()
    const next = await chooseAddresses(settings, known, network, resolveHost, this.#surroundings())
    if (isAutomatic(settings)) this.#rememberDevice(network, next)
    const isMoved = next.advertise.join() !== before.advertise.join()
    if (!isMoved && next.listen.join() === before.listen.join()) return
    await runtime.net.moveTo(next.listen)
    this.#addresses = next
    if (!isMoved) return
    runtime.feed({ type: 'addresses-changed', boot: directory.nextBoot(), addresses: next.advertise })
    // At startup, `before` is only a guess that was made without the log.
    if (known.length > 0 && known.join() !== next.advertise.join())
      log.info({ before: known, now: next.advertise }, 'the address of this node has changed')
  }

  #surroundings(): Surroundings {
    const { runtime } = this.#options
    const control = runtime.control()
    const others = [...control.members.values()].filter(({ id }) => id !== runtime.net.self)
    const floating = resourcesOfKind(control, 'address')
    return {
      device: this.#device,
      peers: others.flatMap(({ addresses }) => addresses.flatMap(hostOfPeer)),
      floating: floating.map(({ definition }) => String(definition['ip']))
    }
  }

  #rememberDevice(network: HostNetwork, addresses: NodeAddresses): void {
    const { directory, log, settings } = this.#options
    const host = hostOf(inUse(settings, addresses)[0] ?? '')
    const device = isLoopback(host) ? undefined : deviceOf(network, host)
    if (device === undefined || device === this.#device) return
    this.#device = device
    try {
      directory.writeFile(DEVICE_FILE, `${device}\n`)
    } catch (error) {
      // A full disk must not keep the node from listening.
      log.warn({ device, reason: (error as Error).message }, "could not save the address's network interface")
    }
  }

  async #follow(): Promise<void> {
    try {
      if (!this.#isCurrent()) await this.#update(inUse(this.#options.settings, this.#addresses))
      this.#failure = ''
    } catch (error) {
      // Listing the interfaces takes a file descriptor. The host checks report that there is none.
      if ((error as NodeJS.ErrnoException).syscall === 'uv_interface_addresses') return
      if (!(error instanceof HivemindError)) throw error
      if (error.message !== this.#failure) this.#options.log.warn({ code: error.code, hint: error.hint }, error.message)
      this.#failure = error.message
    }
  }

  /**
   * Whether this machine has all addresses in use. A loopback address that was chosen automatically does not count,
   * because a better address may have appeared.
   */
  #isCurrent(): boolean {
    const { settings } = this.#options
    const present = new Set(ownAddresses())
    const { listen: bound, advertise: advertised } = this.#addresses
    return [...bound, ...(settings.advertise === null ? advertised : [])]
      .map(hostOf)
      .every(host =>
        isLoopback(host) ? !isAutomatic(settings) : present.has(host) || isWildcard(host) || isIP(host) === 0
      )
  }
}

const hostOf = (address: string): string => splitAddress(address).host

/** Another node may advertise any text, which must not stop this one. */
function hostOfPeer(address: string): readonly string[] {
  try {
    return [hostOf(address)]
  } catch {
    return []
  }
}

/** Whether the agent chooses an address by itself, to listen on it or to advertise it. */
const isAutomatic = ({ listen, advertise }: Settings): boolean =>
  listen === null || (advertise === null && listen.some(address => isWildcard(hostOf(address))))

/** The addresses of this machine at which peers arrive. Those of `--advertise` may belong to a router. */
const inUse = (settings: Settings, { listen, advertise }: NodeAddresses): readonly string[] =>
  settings.advertise === null ? advertise : listen

const LISTEN_RETRY_MS = 500
/** Errors that may be transient. Others, such as EACCES, need a change of the settings. */
const TRANSIENT = /EADDRINUSE|EADDRNOTAVAIL|ENOTFOUND|EAI_AGAIN|ENETDOWN|ENODEV/

/**
 * Listen as soon as the addresses can be used.
 *
 * @throws {HivemindError} HIVE_NET_LISTEN when that needs another configuration, or `stop` is aborted
 */
export async function listenWhenPossible(
  listen: () => Promise<void>,
  directory: DataDirectory,
  log: Logger,
  stop: AbortSignal
): Promise<void> {
  for (let waitsFor = ''; ;) {
    try {
      await listen()
      if (waitsFor === '') return
      rmSync(directory.file('last-error.json'), { force: true })
      return log.info('the address can be used now')
    } catch (error) {
      if (stop.aborted) rmSync(directory.file('last-error.json'), { force: true })
      if (!(error instanceof HivemindError) || !TRANSIENT.test(error.message) || stop.aborted) throw error
      if (error.message !== waitsFor) {
        log.warn({ code: error.code, hint: error.hint }, `${error.message}; the agent is waiting to retry`)
        directory.writeLastError(error.details)
        notifySupervisor(`STATUS=waiting: ${error.message}`)
      }
      waitsFor = error.message
    }
    await delay(LISTEN_RETRY_MS, undefined, { signal: stop }).catch(() => {})
  }
}
