/**
 * Finds secondaries that no longer follow a zone, by asking them for its SOA. Each name server has serials of its own,
 * and nobody knows which server a secondary copies. So a copy is old only if it is behind all reachable servers.
 */
import { Resolver } from 'node:dns/promises'
import { isLater } from '../zone/history.ts'

export const SECONDARIES_MS = 30_000
/** These checks span two minutes, in which a secondary that has missed a NOTIFY refreshes twice. */
const MISSES_MAX = 5
/** A refusal, a referral, or an answer from a zone above. */
const NOT_SERVED: ReadonlySet<string | undefined> = new Set(['EREFUSED', 'ENODATA', 'ENOTFOUND'])

export function resolverAt(address: string): Resolver {
  const resolver = new Resolver({ timeout: 700, tries: 2 })
  resolver.setServers([address])
  return resolver
}

export type SerialAnswer = number | 'not-served' | 'failed'

export const serialAt = async (server: Resolver, zone: string): Promise<SerialAnswer> =>
  await server.resolveSoa(zone).then(
    ({ serial }) => serial,
    ({ code }: NodeJS.ErrnoException) => (NOT_SERVED.has(code) ? 'not-served' : 'failed')
  )

/** `misses` counts the checks in a row at which the copy was behind with this serial, or gave no answer. */
export interface Copy {
  readonly serial: number
  readonly misses: number
}

/**
 * @param serials - of the reachable name servers; undefined for one that has not published its own
 * @returns undefined without a copy. A server that has never answered may just not take our queries
 */
export function nextCopy(
  last: Copy | undefined,
  answer: SerialAnswer,
  serials: ReadonlyArray<number | undefined>
): Copy | undefined {
  if (answer === 'not-served') return undefined
  if (answer === 'failed') return last && { ...last, misses: last.misses + 1 }
  const isBehind = serials.every(serial => serial !== undefined && isLater(serial, answer))
  return { serial: answer, misses: !isBehind ? 0 : answer === last?.serial ? last.misses + 1 : 1 }
}

export interface StaleCopy {
  readonly zone: string
  readonly secondary: string
}

export class Secondaries {
  readonly #addresses: readonly string[]
  readonly #copies = new Map<string, StaleCopy & Copy>()

  constructor(addresses: readonly string[]) {
    this.#addresses = addresses
  }

  get stale(): readonly StaleCopy[] {
    return [...this.#copies.values()].filter(({ misses }) => misses >= MISSES_MAX)
  }

  /** @param servers - the serials of each reachable name server, in the order of `zones` */
  async check(zones: readonly string[], servers: ReadonlyArray<readonly number[]>): Promise<void> {
    await Promise.all(
      this.#addresses.flatMap(secondary => {
        const resolver = resolverAt(secondary)
        return zones.map(async (zone, at) => {
          const key = `${secondary} ${zone}`
          const copy = nextCopy(
            this.#copies.get(key),
            await serialAt(resolver, zone),
            servers.map(one => one[at])
          )
          if (copy === undefined) this.#copies.delete(key)
          else this.#copies.set(key, { ...copy, zone, secondary })
        })
      })
    )
  }
}
