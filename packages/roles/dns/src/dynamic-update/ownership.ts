/**
 * Decides which record sets of a remote zone the dynamic update client may change. Pure.
 *
 * Each record set that we write gets a *marker*: a TXT record under `_hivemind`, as in the registry of ExternalDNS. The
 * markers are in the remote zone, so that they survive a failover and are written atomically with their records.
 */
import { hash } from 'node:crypto'
import { TYPE, typeText } from '../wire/constants.ts'
import { isBelow, joined, keyOf, label, type Name, type NameKey, nameText, parentOf } from '../wire/name.ts'
import { txtRdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import { diffSets, type MutableChanges } from '../zone/history.ts'
import { generatedNames } from '../zone/records.ts'
import { type Node, setOf, type Zone } from '../zone/zone.ts'
import { belongsToServer, type NameChange } from './messages.ts'

const MARKERS = label('_hivemind')
const MARKER_TTL_SECONDS = 3_600

type Source = Pick<Zone, 'apex' | 'key' | 'nodes'>

/** The name is hashed, because it may be a wildcard, or too long for a prefix. */
function markerOf({ name, type }: RecordSet, apex: Name): RecordSet {
  const id = hash('sha256', Buffer.from(`${type} ${keyOf(name)}`, 'latin1'), 'hex').slice(0, 24)
  return {
    name: joined(label(id) + MARKERS, apex),
    type: TYPE.TXT,
    ttl: MARKER_TTL_SECONDS,
    rdatas: [txtRdata([typeText(type), nameText(name).slice(0, 255)])]
  }
}

const hasSameRecords = (one: RecordSet, other: RecordSet): boolean =>
  one.rdatas.length === other.rdatas.length && new Set(one.rdatas).isSubsetOf(new Set(other.rdatas))

/** A CNAME excludes all other records of its name. RFC 1034 3.6.2. */
const areExclusive = (one: RecordSet, other: RecordSet): boolean =>
  one.type === other.type || one.type === TYPE.CNAME || other.type === TYPE.CNAME

/** The records of the remote zone, as they are once the planned changes have been sent. */
export class RemoteRecords {
  readonly #nodes: Map<NameKey, Node>
  readonly #conflicts = new Map<NameKey, readonly string[]>()

  constructor(nodes: Map<NameKey, Node>) {
    this.#nodes = nodes
  }

  /** Our record sets that foreign ones keep out of the remote zone, such as `www.example.com A`. */
  get conflicts(): readonly string[] {
    return [...this.#conflicts.values()].flat().sort()
  }

  /** @param keys - the names that may differ from `zone`; null for all */
  plan(zone: Source, keys: Iterable<NameKey> | null): readonly NameChange[] {
    const markers = keyOf(joined(MARKERS, zone.apex))
    // Release 0.1.8 wrote no markers. Later on, adding and removing an equal record must not delete a foreign one.
    const adoptsEqual = keys === null && !this.#nodes.keys().some(key => isBelow(key, markers))
    // A record of ours among the markers could claim a foreign set.
    const changes = [...(keys ?? new Set([...this.#nodes.keys(), ...zone.nodes.keys()]))]
      .filter(key => !isBelow(key, markers))
      .map(key => this.#planName(key, zone, adoptsEqual))
    return [...changes, ...(keys === null ? this.#dropUnusedMarkers(zone) : [])].filter(
      ({ removed, added }) => removed.length + added.length > 0
    )
  }

  #planName(key: NameKey, { apex, key: apexKey, nodes }: Source, adoptsEqual: boolean): NameChange {
    const setsOf = (node: Node | undefined): readonly RecordSet[] =>
      node?.sets.filter(({ name, type }) => !belongsToServer(name, type, apexKey)) ?? []
    const present = setsOf(this.#nodes.get(key))
    const wanted = setsOf(nodes.get(key))
    const isGenerated = generatedNames(apex).some(name => isBelow(key, keyOf(name)))
    // A set without a marker is also ours if it is an outdated copy of a node or a service.
    const isOwn = (set: RecordSet): boolean =>
      this.#nodes.has(keyOf(markerOf(set, apex).name)) ||
      wanted.some(one => one.type === set.type && (isGenerated || (adoptsEqual && hasSameRecords(one, set))))
    const own = present.filter(isOwn)
    const foreign = present.filter(set => !own.includes(set))
    const next = wanted.filter(set => !foreign.some(other => areExclusive(set, other)))
    const change: MutableChanges = { removed: [], added: [] }
    for (const set of own) {
      if (next.some(({ type }) => type === set.type)) continue
      change.removed.push(set)
      this.#setMarker(markerOf(set, apex), false, change)
    }
    for (const set of next) {
      const before = own.find(({ type }) => type === set.type)
      diffSets(before, set, change)
      this.#setMarker(markerOf(set, apex), true, change)
    }
    const sets = [...foreign, ...next]
    if (sets[0] === undefined) this.#nodes.delete(key)
    else this.#nodes.set(key, { name: sets[0].name, sets })
    const blocked = wanted.filter(
      set => !next.includes(set) && !foreign.some(other => other.type === set.type && hasSameRecords(set, other))
    )
    this.#conflicts.delete(key)
    if (blocked.length > 0) this.#conflicts.set(key, blocked.map(titleOf))
    return change
  }

  #setMarker(marker: RecordSet, isWanted: boolean, change: MutableChanges): void {
    const key = keyOf(marker.name)
    const node = this.#nodes.get(key)
    const present = node && setOf(node, TYPE.TXT)
    if (isWanted && present === undefined) {
      change.added.push(marker)
      this.#nodes.set(key, { name: marker.name, sets: [marker] })
    } else if (!isWanted && present !== undefined) {
      change.removed.push(present)
      this.#nodes.delete(key)
    }
  }

  /** Somebody else has deleted their records. If they stayed, they would claim the next records of that name. */
  #dropUnusedMarkers({ apex }: Source): readonly NameChange[] {
    const parent = keyOf(joined(MARKERS, apex))
    const sets = [...this.#nodes.values()].flatMap(node => node.sets)
    const used = new Set(sets.map(set => keyOf(markerOf(set, apex).name)))
    return sets
      .filter(({ name }) => parentOf(keyOf(name)) === parent && !used.has(keyOf(name)))
      .map(marker => {
        const change: MutableChanges = { removed: [], added: [] }
        this.#setMarker(marker, false, change)
        return change
      })
  }
}

const titleOf = ({ name, type }: RecordSet): string => `${nameText(name)} ${typeText(type)}`
