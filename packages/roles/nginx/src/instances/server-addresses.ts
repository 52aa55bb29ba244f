/**
 * Resolves the names of servers outside the cluster: periodically for nginx, and once when a command names a server, to
 * refuse a closed address at once.
 */
import { lookup } from 'node:dns/promises'
import { ipFamily } from '@hivemind/role'
import type { Endpoint } from '@hivemind/system'
import type { FailedLookup } from '../problem-types/route-explanations.ts'
import { type Instance, instanceAt, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { SERVERS_PREFIX } from '../routes/target.ts'
import { closedProblem, type NamedServer, refusalText, type TargetRule } from '../routes/target-rule.ts'
import type { Server, View } from '../view.ts'

/** At most this many addresses of one name are used. */
const ADDRESSES_MAX = 16

/** @returns all addresses of a name */
type Lookup = (name: string) => Promise<readonly string[]>
export const lookUp: Lookup = async name => (await lookup(name, { all: true })).map(({ address }) => address)

export class ServerAddresses {
  readonly #known: Map<string, readonly string[]>
  /** Names that this process has found. */
  readonly #found = new Set<string>()
  /** The error of the last lookup, by name. */
  readonly #errors = new Map<string, string>()
  readonly #lookUp: Lookup

  /** @param saved - instances of an earlier process, for names that cannot be found now */
  constructor(saved: Pools, lookup = lookUp) {
    this.#known = savedAddresses(saved)
    this.#lookUp = lookup
  }

  /** Look up the names that were not found yet, or all of them. A name that cannot be found keeps its addresses. */
  async refresh({ servers }: Pick<View, 'servers'>, all: boolean): Promise<void> {
    const names = new Set(
      Object.values(servers)
        .flat()
        .map(({ host }) => host)
        .filter(host => ipFamily(host) === 0)
    )
    for (const name of this.#found)
      if (!names.has(name)) {
        this.#found.delete(name)
        this.#known.delete(name)
      }
    for (const name of this.#errors.keys()) if (!names.has(name)) this.#errors.delete(name)
    await Promise.all(
      [...names]
        .filter(name => all || !this.#found.has(name))
        .map(async name => {
          const found = await this.#lookUp(name).catch(({ code }: NodeJS.ErrnoException) => {
            if (code !== undefined) this.#errors.set(name, code)
            return []
          })
          if (found.length === 0) return
          this.#errors.delete(name)
          this.#found.add(name)
          this.#known.set(name, usedAddresses(found))
        })
    )
  }

  /** The first name among the targets of a route whose last lookup has failed. */
  failureOf({ targets }: Route): FailedLookup | undefined {
    const name = targets.flatMap(target => ('host' in target ? target.host : [])).find(host => this.#errors.has(host))
    return name === undefined ? undefined : { name, error: this.#errors.get(name) ?? '' }
  }

  addressesOf(host: string): readonly string[] {
    return ipFamily(host) === 0 ? (this.#known.get(host) ?? []) : [host]
  }

  /** @param isOpen - whether a server that is not exempt may have an address */
  pools({ servers }: Pick<View, 'servers'>, isOpen: (endpoint: Endpoint) => boolean): Pools {
    const instancesOf = ({ host, port, isExempt }: Server): readonly Instance[] =>
      this.addressesOf(host)
        .filter(address => isExempt === true || isOpen({ host: address, port }))
        .map(address => instanceAt(address, port, host))
    return Object.fromEntries(Object.entries(servers).map(([pool, found]) => [pool, found.flatMap(instancesOf)]))
  }
}

/** Not every node can reach IPv6. So, as for services, IPv6 addresses are used only if there is no IPv4 address. */
function usedAddresses(found: readonly string[]): readonly string[] {
  const ipv4 = found.filter(address => ipFamily(address) === 4)
  return [...new Set(ipv4.length > 0 ? ipv4 : found)].sort().slice(0, ADDRESSES_MAX)
}

function savedAddresses(saved: Pools): Map<string, readonly string[]> {
  const servers = Object.entries(saved)
    .filter(([pool]) => pool.startsWith(SERVERS_PREFIX))
    .flatMap(([, all]) => all)
  return new Map(
    [...Map.groupBy(servers, ({ node }) => node)].map(([host, instances]) => [
      host,
      [...new Set(instances.map(({ address }) => address.replace(/^\[(.*)\]$/, '$1')))]
    ])
  )
}

/**
 * Check the servers of a command against the target rule. A name that cannot be resolved passes, because each balancer
 * checks again when it resolves the name.
 *
 * @throws for a closed address
 */
export async function checkServers(servers: readonly NamedServer[], rule: TargetRule): Promise<void> {
  await Promise.all(
    servers.map(async ({ host: name, port, text }) => {
      for (const host of await lookUp(name).catch(() => [])) {
        const problem = closedProblem({ host, port }, rule)
        if (problem !== null) throw new Error(`${text} is closed, since ${refusalText(problem, { host, port })}`)
      }
    })
  )
}
