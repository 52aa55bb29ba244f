/**
 * Tracks the best rank that each service has on any host. Only the instances with that rank get records, so a standby
 * appears when the last active instance fails. A change on one host can thus change the records of others, and this
 * file finds those hosts.
 */
import { rankOf } from '@hivemind/role'
import type { Host } from '../view.ts'

interface Offer {
  readonly name: string
  readonly rank: number
}

export class ServiceAvailability {
  /** By service and rank, the ids of the hosts with such an instance. */
  readonly #services = new Map<string, Map<number, Set<string>>>()
  /** By the id of their host. */
  readonly #offers = new Map<string, readonly Offer[]>()
  readonly #affected = new Set<string>()

  /** Infinite for a service without an instance that can get traffic. */
  bestRankOf(service: string): number {
    return Math.min(...(this.#services.get(service)?.keys() ?? []))
  }

  set(host: Host): void {
    this.#change(
      host.id,
      host.services.flatMap(service => {
        const rank = rankOf(host, service)
        return rank === null ? [] : [{ name: service.name, rank }]
      })
    )
  }

  remove(id: string): void {
    this.#change(id, [])
  }

  /** Hosts whose instances begin or cease to get traffic because of others, since the last call. */
  takeAffected(): readonly string[] {
    const affected = [...this.#affected]
    this.#affected.clear()
    return affected
  }

  #change(id: string, offers: readonly Offer[]): void {
    const former = this.#offers.get(id) ?? []
    const before = new Map([...former, ...offers].map(({ name }) => [name, this.bestRankOf(name)]))
    for (const { name, rank } of former) {
      const ranks = this.#services.get(name)
      ranks?.get(rank)?.delete(id)
      if (ranks?.get(rank)?.size === 0) ranks.delete(rank)
    }
    for (const { name, rank } of offers) {
      const ranks = this.#services.get(name) ?? new Map<number, Set<string>>()
      this.#services.set(name, ranks.set(rank, (ranks.get(rank) ?? new Set<string>()).add(id)))
    }
    if (offers.length === 0) this.#offers.delete(id)
    else this.#offers.set(id, offers)
    for (const [name, formerBest] of before) {
      const ranks = this.#services.get(name)
      const best = this.bestRankOf(name)
      // Only hosts with the worse of the two ranks are affected, because the better rank has no other host than this
      // one.
      if (best !== formerBest) for (const host of ranks?.get(Math.max(best, formerBest)) ?? []) this.#affected.add(host)
      if (ranks?.size === 0) this.#services.delete(name)
    }
  }
}
