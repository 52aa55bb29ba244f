/**
 * Follows the address of this machine while the agent runs, such as after a new DHCP lease: the node listens there and
 * advertises it.
 *
 * Compares the network interfaces every few seconds. Only when an address in use is gone does it choose anew.
 */
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { HivemindError } from '@hivemind/base'
import { splitAddress } from '@hivemind/net'
import type { Logger } from '../logging.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Settings } from '../settings.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { chooseAddresses, isLoopback, isWildcard, type NodeAddresses } from './node-addresses.ts'
import type { PeerSearch } from './peer-search.ts'
import type { ReachabilityCheck } from './reachability-check.ts'

const INTERVAL_MS = 3_000

interface AddressMonitorNeeds {
  readonly settings: Settings
  readonly directory: Pick<DataDirectory, 'nextBoot'>
  readonly runtime: Pick<Runtime, 'net' | 'feed' | 'control' | 'listen'>
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly search: PeerSearch
  readonly reachability: ReachabilityCheck
}

export class AddressMonitor {
  readonly #needs: AddressMonitorNeeds
  #addresses: NodeAddresses
  #timer: NodeJS.Timeout | undefined
  #failure = ''

  constructor (needs: AddressMonitorNeeds, addresses: NodeAddresses) {
    this.#needs = needs
    this.#addresses = addresses
  }

  /** The addresses at which other nodes reach this one. */
  get advertise (): readonly string[] { return this.#addresses.advertise }

  /** Why other nodes do not reach this one there; undefined if they do, or if that is not known. */
  get error (): string | undefined { return this.#needs.reachability.error }

  /**
   * Listen for peers. The network may come later than the agent, and with another address than before.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS; nothing listens then
   */
  async listen (): Promise<void> {
    const { runtime } = this.#needs
    await this.#update(runtime.control().members.get(runtime.net.self)?.addresses ?? [])
    await runtime.listen()
  }

  start (): void {
    this.#timer = setInterval(() => {
      if (!this.#isCurrent()) void this.#follow()
      void this.#needs.search.run()
      void this.#needs.reachability.run()
    }, INTERVAL_MS).unref()
  }

  stop (): void { clearInterval(this.#timer) }

  /**
   * Choose the addresses again, and use them.
   *
   * @param known - the addresses that other nodes know
   * @throws {HivemindError} HIVE_NET_LISTEN; the earlier ones stay in use
   */
  async #update (known: readonly string[]): Promise<void> {
    const { settings, directory, runtime, log } = this.#needs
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
      await this.#update(this.#addresses.advertise)
      this.#failure = ''
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      if (error.message !== this.#failure) this.#needs.log.warn({ code: error.code, hint: error.hint }, error.message)
      this.#failure = error.message
    }
  }

  /** Whether this machine has all addresses in use. A loopback address may be there for want of a better one. */
  #isCurrent (): boolean {
    const { settings: { listen, advertise } } = this.#needs
    const present = new Set(Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)))
    const isChosen = advertise === null && (listen === null || listen.some(address => isWildcard(hostOf(address))))
    const { listen: bound, advertise: advertised } = this.#addresses
    return [...bound, ...advertise === null ? advertised : []].map(hostOf).every(host =>
      present.has(host) || isWildcard(host) || isIP(host) === 0 || (isLoopback(host) && !isChosen))
  }
}

const hostOf = (address: string): string => splitAddress(address).host
