/**
 * A zone and its lookup: nodes by name, each with its record sets. A change costs what it touches.
 *
 * Source: RFC 1034 4.3.2 (lookup), RFC 4592 (wildcards, empty non-terminals), RFC 2308 (negative answers).
 */
import { TYPE } from '../wire/constants.ts'
import { isBelow, keyOf, label, type Name, type NameKey, parentOf } from '../wire/name.ts'
import { type Rdata, serialIn } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'

/**
 * A domain name with its record sets. One without record sets is an empty non-terminal: there are names below it. Nodes
 * are replaced, never changed, so a list of them is a copy of the zone.
 */
export interface Node {
  readonly name: Name
  readonly sets: readonly RecordSet[]
}

export const setOf = ({ sets }: Node, type: number): RecordSet | undefined => sets.find(set => set.type === type)

/** Records that a change removes and adds. One of a record set with another TTL is removed and added as a whole. */
export interface RecordChanges {
  readonly removed: readonly RecordSet[]
  readonly added: readonly RecordSet[]
}

export type LookupResult =
  | { readonly type: 'answer'; readonly sets: readonly RecordSet[] }
  | { readonly type: 'alias'; readonly set: RecordSet }
  | { readonly type: 'referral'; readonly set: RecordSet }
  /** The name exists, without records of this type. */
  | { readonly type: 'no-data' }
  | { readonly type: 'no-name' }

const STAR = label('*')
const NO_SETS: readonly RecordSet[] = []

export class Zone {
  readonly apex: Name
  readonly key: NameKey
  readonly #nodes = new Map<NameKey, Node>()
  /** Number of nodes directly below a name, if there are any. */
  readonly #children = new Map<NameKey, number>()
  #wildcards = 0
  #delegations = 0
  #soa: RecordSet

  constructor(soa: RecordSet) {
    this.apex = soa.name
    this.key = keyOf(soa.name)
    this.#soa = soa
    this.#nodes.set(this.key, { name: this.apex, sets: [soa] })
  }

  get nodes(): ReadonlyMap<NameKey, Node> {
    return this.#nodes
  }
  get soa(): RecordSet {
    return this.#soa
  }
  get serial(): number {
    return serialIn(this.#soa.rdatas[0] ?? '') ?? 0
  }
  /** Whether lookups have to consider wildcards, and delegations. */
  get hasWildcards(): boolean {
    return this.#wildcards > 0
  }
  get hasDelegations(): boolean {
    return this.#delegations > 0
  }

  /** Replace the SOA, and change other records. */
  apply({ removed, added }: RecordChanges, soa: RecordSet): void {
    for (const set of removed) this.#remove(set)
    for (const set of added) this.#add(set)
    for (const { name } of removed) this.#removeIfEmpty(keyOf(name))
    const { sets } = this.#nodes.get(this.key) as Node
    this.#nodes.set(this.key, { name: this.apex, sets: [soa, ...sets.filter(({ type }) => type !== TYPE.SOA)] })
    this.#soa = soa
  }

  #remove({ name, type, rdatas }: RecordSet): void {
    const key = keyOf(name)
    const before = this.#nodes.get(key)
    const set = before === undefined ? undefined : setOf(before, type)
    if (before === undefined || set === undefined) return
    const left = without(set.rdatas, rdatas)
    if (left.length === 0 && type === TYPE.NS && key !== this.key) this.#delegations--
    const sets =
      left.length === 0
        ? before.sets.filter(one => one !== set)
        : before.sets.map(one => (one === set ? { ...set, rdatas: left } : one))
    this.#nodes.set(key, { name: before.name, sets })
  }

  #add(set: RecordSet): void {
    const key = keyOf(set.name)
    const before = this.#nodes.get(key)
    if (before === undefined) this.#addParents(key)
    const { name, sets } = before ?? { name: set.name, sets: NO_SETS }
    const present = sets.find(({ type }) => type === set.type)
    if (present === undefined && set.type === TYPE.NS && key !== this.key) this.#delegations++
    this.#nodes.set(key, {
      name,
      sets:
        present === undefined
          ? [...sets, set]
          : sets.map(one => (one === present ? { ...set, rdatas: [...present.rdatas, ...set.rdatas] } : one))
    })
  }

  /** Count a new name at its parents, and add those that do not exist as empty non-terminals. */
  #addParents(key: NameKey): void {
    for (let ancestor = key; ancestor !== this.key;) {
      if (ancestor.startsWith(STAR)) this.#wildcards++
      ancestor = parentOf(ancestor)
      this.#children.set(ancestor, (this.#children.get(ancestor) ?? 0) + 1)
      if (this.#nodes.has(ancestor)) return
      this.#nodes.set(ancestor, { name: ancestor as string as Name, sets: NO_SETS })
    }
  }

  /** Remove a name without records, and parents that only existed because of it. */
  #removeIfEmpty(key: NameKey): void {
    for (let ancestor = key; ancestor !== this.key; ancestor = parentOf(ancestor)) {
      if (this.#nodes.get(ancestor)?.sets.length !== 0 || this.#children.has(ancestor)) return
      this.#nodes.delete(ancestor)
      if (ancestor.startsWith(STAR)) this.#wildcards--
      const parent = parentOf(ancestor)
      const siblings = (this.#children.get(parent) ?? 0) - 1
      if (siblings > 0) this.#children.set(parent, siblings)
      else this.#children.delete(parent)
    }
  }
}

function without(rdatas: readonly Rdata[], removed: readonly Rdata[]): readonly Rdata[] {
  if (removed.length === 1) return rdatas.filter(rdata => rdata !== removed[0])
  const gone = new Set(removed)
  return rdatas.filter(rdata => !gone.has(rdata))
}

export function lookUp(zone: Zone, name: Name, key: NameKey, type: number): LookupResult {
  if (zone.hasDelegations) {
    const cut = delegationOf(zone, key)
    if (cut !== null) return { type: 'referral', set: cut }
  }
  const node = zone.nodes.get(key)
  if (node !== undefined) return inNode(node, type, set => set)
  return zone.hasWildcards ? lookUpWildcard(zone, name, key, type) : { type: 'no-name' }
}

function inNode(node: Node, type: number, named: (set: RecordSet) => RecordSet): LookupResult {
  const set = setOf(node, type)
  if (set !== undefined) return { type: 'answer', sets: [named(set)] }
  const alias = setOf(node, TYPE.CNAME)
  return alias === undefined ? { type: 'no-data' } : { type: 'alias', set: named(alias) }
}

/** RFC 1034 4.2.1: NS records below the apex delegate their name, and all names below it. */
function delegationOf(zone: Zone, key: NameKey): RecordSet | null {
  let found: RecordSet | null = null
  for (let ancestor = key; ancestor !== zone.key && ancestor.length > zone.key.length; ancestor = parentOf(ancestor))
    found = recordSetAt(zone, ancestor, TYPE.NS) ?? found // The last one found is closest to the apex.
  return found
}

/** RFC 4592 3.3.1: only the wildcard directly below the closest existing name matches. */
function lookUpWildcard(zone: Zone, name: Name, key: NameKey, type: number): LookupResult {
  for (let ancestor = key; ancestor !== zone.key && ancestor.length > zone.key.length;) {
    ancestor = parentOf(ancestor)
    if (!zone.nodes.has(ancestor)) continue
    const star = zone.nodes.get((STAR + ancestor) as NameKey)
    return star === undefined ? { type: 'no-name' } : inNode(star, type, set => ({ ...set, name }))
  }
  return { type: 'no-name' }
}

/** The value for the closest zone that contains a name. @param zones - by apex */
export function closestZone<Value>(zones: ReadonlyMap<NameKey, Value>, key: NameKey): Value | null {
  for (let ancestor = key; ; ancestor = parentOf(ancestor)) {
    const zone = zones.get(ancestor)
    if (zone !== undefined) return zone
    if (ancestor.length <= 1) return null
  }
}

/** A record set for the additional section; null if it does not exist or the name is outside of the zone. */
export function recordSetAt(zone: Zone, key: NameKey, type: number): RecordSet | null {
  const node = zone.nodes.get(key)
  return node === undefined || !isBelow(key, zone.key) ? null : (setOf(node, type) ?? null)
}
