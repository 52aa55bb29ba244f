/**
 * Resolves the host names that members advertise, for the roles: tunnels, balancers and DNS records need IP addresses.
 * Each node asks its own name servers, as it does when it dials. Without such members, nothing runs.
 */
import { isIP } from 'node:net'
import { hostAddress, readHostNetwork, withPort } from '@hivemind/api/host-address'
import { splitAddress } from '@hivemind/net'
import { SerialQueue } from '@hivemind/system'
import { isLoopback, isWildcard, type Resolve, resolveHost } from './node-addresses.ts'

export const REFRESH_MS = 30_000
const ADDRESSES_MAX = 4

interface Advertiser {
  readonly id: string
  readonly addresses: readonly string[]
}

export interface HostNamesOptions {
  readonly self: string
  readonly members: () => Iterable<Advertiser>
  readonly onChanged: () => void
  readonly resolve?: Resolve
}

/** Addresses with ports, by the id of a member. A list stays the same object while it does not change. */
export type ResolvedAddresses = ReadonlyMap<string, readonly string[]>

function hasName(address: string): boolean {
  try {
    return !address.startsWith('[') && isIP(splitAddress(address).host) === 0
  } catch {
    return false
  }
}

/** A member that also advertises an IPv4 address is known by that. */
const nameOf = ({ addresses }: Advertiser): string | undefined =>
  addresses.some(one => /^[\d.]+:/.test(one)) ? undefined : addresses.find(hasName)

export class HostNames {
  readonly #options: HostNamesOptions
  readonly #resolved = new Map<string, readonly string[]>()
  /** By the id of a member: its name with the port. */
  #names: ReadonlyMap<string, string> = new Map()
  #timer: NodeJS.Timeout | undefined
  readonly #lookups = new SerialQueue()

  constructor(options: HostNamesOptions) {
    this.#options = options
  }

  get resolved(): ResolvedAddresses {
    return this.#resolved
  }

  /** Call this when the members may have changed. */
  update(): void {
    const before = this.#names
    const names = new Map<string, string>()
    for (const member of this.#options.members()) {
      const name = nameOf(member)
      if (name !== undefined) names.set(member.id, name)
    }
    this.#names = names
    for (const [id, name] of before) if (names.get(id) !== name) this.#resolved.delete(id)
    const added = [...names].filter(([id, name]) => before.get(id) !== name)
    if (added.length > 0) this.#enqueue(added)
  }

  stop(): void {
    this.#names = new Map()
    clearTimeout(this.#timer)
  }

  /** One lookup runs at a time, because a silent name server would block all threads that also write the log. */
  #enqueue(names: ReadonlyArray<readonly [string, string]>): void {
    void this.#lookups.run(async () => {
      for (const [id, name] of names) if (this.#names.get(id) === name) await this.#refresh(id, name)
      clearTimeout(this.#timer)
      if (this.#names.size > 0) this.#timer = setTimeout(() => this.#enqueue([...this.#names]), REFRESH_MS).unref()
    })
  }

  /** A name that is not found keeps its addresses. */
  async #refresh(id: string, name: string): Promise<void> {
    const { self, resolve = resolveHost, onChanged } = this.#options
    const { host, port } = splitAddress(name)
    const found = (await resolve(host)).filter(ip => isIP(ip) !== 0 && !isWildcard(ip))
    // Debian gives a machine's own name the address 127.0.1.1, at which nobody else reaches it.
    const usable = found.flatMap(ip => {
      if (!isLoopback(ip) || isLoopback(host)) return ip
      return id === self ? (hostAddress(readHostNetwork(), ['IPv4']) ?? []) : []
    })
    const ipv4 = usable.filter(ip => isIP(ip) === 4)
    const addresses = [...new Set(ipv4.length > 0 ? ipv4 : usable)]
      .sort()
      .slice(0, ADDRESSES_MAX)
      .map(ip => withPort(ip, port))
    const isNew = addresses.length > 0 && addresses.join() !== this.#resolved.get(id)?.join()
    if (!isNew || this.#names.get(id) !== name) return
    this.#resolved.set(id, addresses)
    onChanged()
  }
}
