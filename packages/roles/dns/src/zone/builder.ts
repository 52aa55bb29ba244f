/**
 * Keeps the zones equal to what hosts and static records contribute. A change looks only at the records that it
 * touches. Contributed record sets of the same name and type are merged.
 */
import { TYPE, typeText } from '../wire/constants.ts'
import { keyOf, type Name, type NameKey, nameText } from '../wire/name.ts'
import type { Rdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import { type Difference, diffSets, type MutableChanges, type SoaFields, ZoneHistory } from './history.ts'
import type { Records } from './records.ts'
import { closestZone, type RecordChanges, type Zone } from './zone.ts'

export interface ZoneChange {
  readonly zone: Zone
  readonly difference: Difference
}

/** Contributed record sets of a name that changed since the last commit. */
type TouchedName = MutableChanges

export interface CommitOptions {
  readonly soa: SoaFields
  /** Lower bound of a new serial. */
  readonly minSerial: (zone: NameKey) => number
  /** Make a new version of each zone, even if nothing changed. */
  readonly force?: boolean
}

export class ZoneBuilder {
  readonly zones: ReadonlyMap<NameKey, ZoneHistory>
  /** Record sets by the id of the host or static record that contributes them. */
  readonly #sources = new Map<string, readonly RecordSet[]>()
  /** Record sets with several contributors, and aliases that are left out. All others are only in the zone. */
  readonly #shared = new Map<string, SharedSet>()
  readonly #touched = new Map<NameKey, TouchedName>()
  readonly #sourceProblems = new Map<string, readonly string[]>()
  readonly #nameProblems = new Map<NameKey, string>()

  constructor(apexes: readonly Name[]) {
    this.zones = new Map(apexes.map(apex => [keyOf(apex), new ZoneHistory(keyOf(apex) as string as Name)]))
  }

  get problems(): readonly string[] {
    return [...[...this.#sourceProblems.values()].flat(), ...this.#nameProblems.values()]
  }

  get problemCount(): number {
    return this.#sourceProblems.size + this.#nameProblems.size
  }

  /** Whether a name is in one of the zones. Other names may be contributed, and are left out. */
  hasZoneOf(name: Name): boolean {
    return closestZone(this.zones, keyOf(name)) !== null
  }

  /** Which records of other sources a new record set would conflict with; null for none. RFC 1034 3.6.2. */
  conflictOf(source: string, { name, type, rdatas }: RecordSet): string | null {
    const key = keyOf(name)
    const own = (this.#sources.get(source) ?? []).filter(set => keyOf(set.name) === key)
    const others = (closestZone(this.zones, key)?.zone.nodes.get(key)?.sets ?? []).filter(set => {
      const contributors = this.#shared.get(`${set.type} ${key}`)?.contributors ?? 1
      return contributors > own.filter(ofType(set.type)).length
    })
    const alias = others.find(ofType(TYPE.CNAME))
    const isSame = alias?.rdatas[0] === rdatas[0]
    if (alias !== undefined && !(type === TYPE.CNAME && isSame))
      return `${nameText(name)} already has a CNAME, so it cannot have other records; delete it first`
    if (type !== TYPE.CNAME || others.length === 0 || alias !== undefined) return null
    const types = others.map(set => typeText(set.type)).join(', ')
    return `${nameText(name)} already has records of type ${types}, so it cannot have a CNAME; delete them first`
  }

  /** Replace what a source contributes; null when it is gone. The zones follow with the next `commit`. */
  set(source: string, records: Records | null): void {
    const before = this.#sources.get(source) ?? []
    const after = records === null ? [] : keepEqual(before, records.sets)
    if (after.length === 0) this.#sources.delete(source)
    else this.#sources.set(source, after)
    for (const set of before) {
      if (after.includes(set)) continue
      const { removed, added } = this.#touch(set)
      if (added.includes(set))
        added.splice(added.indexOf(set), 1) // It was never in the zone.
      else removed.push(set)
    }
    for (const set of after) if (!before.includes(set)) this.#touch(set).added.push(set)
    const problems = records?.problems ?? []
    if (problems.length === 0) this.#sourceProblems.delete(source)
    else this.#sourceProblems.set(source, problems)
  }

  #touch({ name }: RecordSet): TouchedName {
    const key = keyOf(name)
    const found = this.#touched.get(key)
    if (found !== undefined) return found
    const touched = { removed: [], added: [] }
    this.#touched.set(key, touched)
    return touched
  }

  /** Bring the zones up to date. @returns the changes, one for each changed zone */
  commit({ soa, minSerial, force = false }: CommitOptions): readonly ZoneChange[] {
    const changes = new Map<ZoneHistory, MutableChanges>()
    for (const history of this.zones.values()) changes.set(history, { removed: [], added: [] })
    for (const [key, touched] of this.#touched) {
      const history = closestZone(this.zones, key)
      if (history !== null) this.#update(history.zone, key, touched, changes.get(history) as MutableChanges)
    }
    this.#touched.clear()
    return [...changes].flatMap(([history, records]) => {
      const difference = history.change(records, soa, minSerial(history.zone.key), force)
      return difference === null ? [] : [{ zone: history.zone, difference }]
    })
  }

  #update(zone: Zone, key: NameKey, touched: TouchedName, changes: MutableChanges): void {
    const sets = zone.nodes.get(key)?.sets ?? []
    const others = new Set(sets.map(({ type }) => type))
    for (const type of new Set([...touched.removed, ...touched.added].map(one => one.type))) {
      if (type === TYPE.CNAME) continue
      const exists = this.#updateSet(
        key,
        type,
        sets.find(set => set.type === type),
        touched,
        changes
      )
      if (exists) others.add(type)
      else others.delete(type)
    }
    others.delete(TYPE.CNAME)
    this.#updateAlias(
      key,
      sets.find(({ type }) => type === TYPE.CNAME),
      others,
      touched,
      changes
    )
  }

  /** Collect the changes of one record set. @returns whether it exists now */
  #updateSet(
    key: NameKey,
    type: number,
    before: RecordSet | undefined,
    touched: TouchedName,
    changes: MutableChanges
  ): boolean {
    const own = { removed: touched.removed.filter(ofType(type)), added: touched.added.filter(ofType(type)) }
    const id = `${type} ${key}`
    const shared = this.#shared.get(id)
    const contributors = (shared?.contributors ?? Number(before !== undefined)) + own.added.length - own.removed.length
    if (shared === undefined && contributors <= 1) {
      const [after = own.removed.length === 0 ? before : undefined] = own.added
      diffSets(before, after, changes)
      return contributors > 0
    }
    const [first, ...rest] = before === undefined ? own.added : [before, ...own.added]
    const present = shared ?? new SharedSet(first as RecordSet)
    const difference = present.change(shared === undefined ? { ...own, added: rest } : own)
    if (contributors > 1) this.#shared.set(id, present)
    else this.#shared.delete(id)
    if (before === undefined || difference === null) diffSets(before, present.present, changes)
    else {
      if (difference.removed.length > 0) changes.removed.push({ ...before, rdatas: difference.removed })
      if (difference.added.length > 0) changes.added.push({ ...before, rdatas: difference.added })
    }
    return contributors > 0
  }

  /** RFC 1034 3.6.2: a name with a CNAME has no other records, so the CNAME is left out beside others. */
  #updateAlias(
    key: NameKey,
    before: RecordSet | undefined,
    others: ReadonlySet<number>,
    touched: TouchedName,
    changes: MutableChanges
  ): void {
    const id = `${TYPE.CNAME} ${key}`
    const own = { removed: touched.removed.filter(ofType(TYPE.CNAME)), added: touched.added.filter(ofType(TYPE.CNAME)) }
    let shared = this.#shared.get(id)
    if (shared !== undefined) shared.change(own)
    else {
      const [first, ...rest] = before === undefined ? own.added : [before, ...own.added]
      if (first === undefined) return
      shared = new SharedSet(first)
      shared.change({ removed: own.removed, added: rest })
    }
    const after = shared.present
    const isVisible = after === undefined || (others.size === 0 && after.rdatas.length === 1)
    if (shared.contributors > 1 || !isVisible) this.#shared.set(id, shared)
    else this.#shared.delete(id)
    if (isVisible) this.#nameProblems.delete(key)
    else {
      const beside = [...others].map(typeText).join(', ') || 'another one'
      this.#nameProblems.set(key, `${nameText(key)} has a CNAME alongside ${beside}: the CNAME is omitted`)
    }
    diffSets(before, isVisible ? after : undefined, changes)
  }
}

const ofType =
  (type: number) =>
  (set: RecordSet): boolean =>
    set.type === type

/** The new sets, with the same objects as before where they are equal. */
function keepEqual(before: readonly RecordSet[], after: readonly RecordSet[]): readonly RecordSet[] {
  if (before.length === 0) return after
  const known = new Map(before.map(set => [`${set.type} ${set.name}`, set]))
  return after.map(set => {
    const same = known.get(`${set.type} ${set.name}`)
    const isEqual =
      same !== undefined &&
      same.ttl === set.ttl &&
      same.rdatas.length === set.rdatas.length &&
      same.rdatas.every((rdata, index) => rdata === set.rdatas[index])
    return isEqual ? same : set
  })
}

/**
 * A record set to which several hosts or static records contribute. It counts the contributors of each record and each
 * TTL, so a change stays cheap for a service with thousands of instances.
 */
class SharedSet {
  readonly #first: RecordSet
  readonly #rdatas = new Map<Rdata, number>()
  readonly #ttls = new Map<number, number>()
  #contributors = 0

  constructor(first: RecordSet) {
    this.#first = first
    this.#add(first)
  }

  get contributors(): number {
    return this.#contributors
  }

  /** RFC 2181 5.2: a record set has one TTL; the shortest one is safe. */
  get present(): RecordSet | undefined {
    if (this.#contributors === 0) return undefined
    return { ...this.#first, ttl: Math.min(...this.#ttls.keys()), rdatas: [...this.#rdatas.keys()] }
  }

  get #ttl(): number {
    return Math.min(...this.#ttls.keys())
  }

  /** @returns the records that appear and disappear; null when all do, since the TTL changes */
  change({
    removed,
    added
  }: RecordChanges): { readonly removed: readonly Rdata[]; readonly added: readonly Rdata[] } | null {
    const ttl = this.#ttl
    const touched = new Map<Rdata, boolean>()
    for (const set of [...removed, ...added])
      for (const rdata of set.rdatas) touched.set(rdata, this.#rdatas.has(rdata))
    for (const set of added) this.#add(set)
    for (const set of removed) this.#remove(set)
    if (ttl !== this.#ttl) return null
    return {
      removed: [...touched].flatMap(([rdata, existed]) => (existed && !this.#rdatas.has(rdata) ? [rdata] : [])),
      added: [...touched].flatMap(([rdata, existed]) => (!existed && this.#rdatas.has(rdata) ? [rdata] : []))
    }
  }

  #add({ rdatas, ttl }: RecordSet): void {
    this.#contributors++
    this.#ttls.set(ttl, (this.#ttls.get(ttl) ?? 0) + 1)
    for (const rdata of rdatas) this.#rdatas.set(rdata, (this.#rdatas.get(rdata) ?? 0) + 1)
  }

  #remove({ rdatas, ttl }: RecordSet): void {
    this.#contributors--
    decrement(this.#ttls, ttl)
    for (const rdata of rdatas) decrement(this.#rdatas, rdata)
  }
}

function decrement<Key>(counts: Map<Key, number>, key: Key): void {
  const left = (counts.get(key) ?? 0) - 1
  if (left > 0) counts.set(key, left)
  else counts.delete(key)
}
