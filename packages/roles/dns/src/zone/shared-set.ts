/**
 * A record set to which several hosts or static records contribute. It counts who contributes each record and each TTL,
 * so a change costs the same for a service with thousands of instances.
 */
import type { Rdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import type { RecordChanges } from './zone.ts'

export class SharedSet {
  readonly #first: RecordSet
  readonly #rdatas = new Map<Rdata, number>()
  readonly #ttls = new Map<number, number>()
  #contributors = 0

  constructor (first: RecordSet) {
    this.#first = first
    this.#add(first)
  }

  get contributors (): number { return this.#contributors }

  /** RFC 2181 5.2: a record set has one TTL; the shortest one is safe. */
  get present (): RecordSet | undefined {
    if (this.#contributors === 0) return undefined
    return { ...this.#first, ttl: Math.min(...this.#ttls.keys()), rdatas: [...this.#rdatas.keys()] }
  }

  get #ttl (): number { return Math.min(...this.#ttls.keys()) }

  /** @returns the records that appear and disappear; null when all do, since the TTL changes */
  change ({
    removed,
    added
  }: RecordChanges): { readonly removed: readonly Rdata[], readonly added: readonly Rdata[] } | null {
    const ttl = this.#ttl
    const touched = new Map<Rdata, boolean>()
    for (const set of [...removed, ...added])
      for (const rdata of set.rdatas) touched.set(rdata, this.#rdatas.has(rdata))
    for (const set of added) this.#add(set)
    for (const set of removed) this.#remove(set)
    if (ttl !== this.#ttl) return null
    return {
      removed: [...touched].flatMap(([rdata, existed]) => existed && !this.#rdatas.has(rdata) ? [rdata] : []),
      added: [...touched].flatMap(([rdata, existed]) => !existed && this.#rdatas.has(rdata) ? [rdata] : [])
    }
  }

  #add ({ rdatas, ttl }: RecordSet): void {
    this.#contributors++
    this.#ttls.set(ttl, (this.#ttls.get(ttl) ?? 0) + 1)
    for (const rdata of rdatas) this.#rdatas.set(rdata, (this.#rdatas.get(rdata) ?? 0) + 1)
  }

  #remove ({ rdatas, ttl }: RecordSet): void {
    this.#contributors--
    decrement(this.#ttls, ttl)
    for (const rdata of rdatas) decrement(this.#rdatas, rdata)
  }
}

function decrement<Key> (counts: Map<Key, number>, key: Key): void {
  const left = (counts.get(key) ?? 0) - 1
  if (left > 0) counts.set(key, left)
  else counts.delete(key)
}
