/**
 * Keeps the node listening on an address that this machine has. At startup the agent waits for an address that is not
 * assigned yet, or a port that an earlier process still holds. Afterwards it compares the network interfaces every few
 * seconds. When an address in use is gone, as after a new DHCP lease, it chooses and advertises another.
 */

import { rmSync } from 'node:fs'
import { isIP } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { Input } from '@hivemind/kernel'
import { type Net, splitAddress } from '@hivemind/net'
import type { Logger } from '../os/logging.ts'
import { notifySupervisor } from '../os/readiness.ts'
import type { Settings } from '../settings.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import type { NatDiscovery } from './nat-discovery.ts'
import { chooseAddresses, isLoopback, isWildcard, type NodeAddresses, ownAddresses } from './node-addresses.ts'
import type { PeerSearch } from './peer-search.ts'
import type { ReachabilityCheck } from './reachability.ts'

const INTERVAL_MS = 3_000

interface AddressMonitorOptions {
  readonly settings: Settings
  readonly directory: Pick<DataDirectory, 'nextBoot'>
  readonly runtime: {
    readonly net: Net
    feed (input: Input): void
    control (): Pick<Control, 'members'>
    listen (): Promise<void>
  }
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly nat: NatDiscovery
  readonly search: PeerSearch
  readonly reachability: ReachabilityCheck
  /** Throws if this node must not appear at these addresses. */
  readonly startCheck: { run (advertise: readonly string[]): Promise<void> }
}

export class AddressMonitor {
  readonly #options: AddressMonitorOptions
  #addresses: NodeAddresses
  #timer: NodeJS.Timeout | undefined
  #failure = ''

  constructor (options: AddressMonitorOptions, addresses: NodeAddresses) {
    this.#options = options
    this.#addresses = addresses
  }

  /** The addresses at which other nodes reach this one. */
  get advertise (): readonly string[] { return this.#addresses.advertise }

  /** The addresses that follow from `--listen`, which the agent never replaces by itself. */
  get fixed (): readonly string[] { return this.#options.settings.listen === null ? [] : this.#addresses.listen }

  /** Why other nodes do not reach this one there; undefined if they do, or if that is not known. */
  get error (): string | undefined { return this.#options.reachability.error }

  /**
   * Listen for peers. The network may come later than the agent, and with another address than before.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS, HIVE_AGENT_CLONED; nothing listens then
   */
  async listen (): Promise<void> {
    const { runtime, startCheck } = this.#options
    await this.#update(runtime.control().members.get(runtime.net.self)?.addresses ?? [])
    await startCheck.run(this.advertise)
    await runtime.listen()
  }

  start (): void {
    const { search, nat, reachability, runtime } = this.#options
    this.#timer = setInterval(() => {
      void this.#follow()
      void search.run()
      void nat.run()
      if (!nat.table.has(runtime.net.self)) void reachability.run()
    }, INTERVAL_MS).unref()
  }

  stop (): void {
    clearInterval(this.#timer)
    this.#options.nat.stop()
  }

  /**
   * Choose the addresses again, and use them.
   *
   * @param known - the addresses that other nodes know
   * @throws {HivemindError} HIVE_NET_LISTEN; the earlier ones stay in use
   */
  async #update (known: readonly string[]): Promise<void> {
    const { settings, directory, runtime, log } = this.#options
    const before = this.#addresses
    const next = await chooseAddresses(settings, known)
    const isMoved = next.advertise.join() !== before.advertise.join()
    if (!isMoved && next.listen.join() === before.listen.join()) return
    await runtime.net.moveTo(next.listen)
    this.#addresses = next
    if (!isMoved) return
    runtime.feed({ type: 'addresses-changed', boot: directory.nextBoot(), addresses: next.advertise })
    log.info({ before: before.advertise, now: next.advertise }, 'the address of this node has changed')
  }

  async #follow (): Promise<void> {
    try {
      if (!this.#isCurrent()) await this.#update(this.#addresses.advertise)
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
  #isCurrent (): boolean {
    const { settings: { listen, advertise } } = this.#options
    const present = new Set(ownAddresses())
    const isChosen = advertise === null && (listen === null || listen.some(address => isWildcard(hostOf(address))))
    const { listen: bound, advertise: advertised } = this.#addresses
    return [...bound, ...advertise === null ? advertised : []].map(hostOf).every(host =>
      present.has(host) || isWildcard(host) || isIP(host) === 0 || (isLoopback(host) && !isChosen))
  }
}

const hostOf = (address: string): string => splitAddress(address).host

const LISTEN_RETRY_MS = 500
/** Errors that may be transient. Others, such as EACCES, need a change of the settings. */
const TRANSIENT = /EADDRINUSE|EADDRNOTAVAIL|ENOTFOUND|EAI_AGAIN|ENETDOWN|ENODEV/

/**
 * Listen as soon as the addresses can be used.
 *
 * @throws {HivemindError} HIVE_NET_LISTEN when that needs another configuration, or `stop` is aborted
 */
export async function listenWhenPossible (
  listen: () => Promise<void>, directory: DataDirectory, log: Logger, stop: AbortSignal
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
        log.warn({ code: error.code, hint: error.hint }, `${error.message}; the agent waits until it can`)
        directory.writeLastError(error.details)
        notifySupervisor(`STATUS=waiting: ${error.message}`)
      }
      waitsFor = error.message
    }
    await delay(LISTEN_RETRY_MS, undefined, { signal: stop }).catch(() => {})
  }
}
