/**
 * Probe sets and observers: which members each member probes, in a cluster where nobody can probe everyone.
 *
 * All members stand on K rings, on each in another order. The observers of a member are its predecessors on the rings;
 * where one is chosen already, the next one back. So each member has exactly K observers in a cluster of any size. The
 * rings together are an expander graph, which stays connected when many members fail at once. Places follow from the
 * identities, so all nodes agree without a message, and a join or a leave changes only the neighbours.
 *
 * Pure. Source: Rapid (Suresh et al., ATC 2018) 4.1. Divergence: K distinct observers even in a small cluster, so that
 * a majority of them is never a single member.
 */
import { fingerprint, type NodeId } from '@hivemind/base'

/** Observers of each member. Three of five must agree, so two may lie or be cut off, in either direction. */
export const OBSERVERS = 5

/** Up to this size everyone observes everyone: a smaller probe set would save nothing. */
export const FULL_MESH_MAX = 16

/** Changed by `updateRings` only. */
export interface Rings {
  /** Place of each member on each ring. */
  readonly places: Map<NodeId, readonly number[]>
  /** Members of each ring by ascending place. */
  readonly rings: ReadonlyArray<NodeId[]>
}

export const emptyRings = (): Rings => ({ places: new Map(), rings: Array.from({ length: OBSERVERS }, () => []) })

/** Make the rings hold exactly these members. The cost depends on what changed. */
export function updateRings(rings: Rings, members: Iterable<NodeId>): void {
  const wanted = new Set(members)
  for (const id of [...rings.places.keys()]) if (!wanted.has(id)) remove(rings, id)
  for (const id of wanted) if (!rings.places.has(id)) add(rings, id)
}

/** The observers of a member, in no particular order. */
export function observersOf(rings: Rings, subject: NodeId): readonly NodeId[] {
  if (rings.places.size <= FULL_MESH_MAX) return allOthers(rings, subject)
  const chosen = new Set<NodeId>([subject])
  for (const ring of rings.rings) chosen.add(firstBefore(rings, ring, subject, chosen))
  chosen.delete(subject)
  return [...chosen]
}

/** The members that a member observes. */
export function probeSetOf(rings: Rings, self: NodeId): readonly NodeId[] {
  if (rings.places.size <= FULL_MESH_MAX) return allOthers(rings, self)
  const found = new Set<NodeId>()
  for (const [number, ring] of rings.rings.entries()) {
    const at = placeIn(rings, number, self)
    // Its successors at most K places on: their search for an observer skips fewer than K members.
    for (let ahead = 1; ahead <= OBSERVERS; ahead++) {
      const subject = ring[(at + ahead) % ring.length] as NodeId
      if (!found.has(subject) && observersOf(rings, subject).includes(self)) found.add(subject)
    }
  }
  return [...found]
}

const allOthers = (rings: Rings, id: NodeId): readonly NodeId[] => [...rings.places.keys()].filter(one => one !== id)

function firstBefore(rings: Rings, ring: readonly NodeId[], subject: NodeId, chosen: ReadonlySet<NodeId>): NodeId {
  const at = placeIn(rings, rings.rings.indexOf(ring as NodeId[]), subject)
  for (let back = 1; ; back++) {
    const id = ring[(at - back + ring.length) % ring.length] as NodeId
    if (!chosen.has(id)) return id // There are more than FULL_MESH_MAX members, so one is free.
  }
}

function add(rings: Rings, id: NodeId): void {
  rings.places.set(
    id,
    rings.rings.map((_, number) => placeOf(number, id))
  )
  for (const [number, ring] of rings.rings.entries()) ring.splice(placeIn(rings, number, id), 0, id)
}

function remove(rings: Rings, id: NodeId): void {
  for (const [number, ring] of rings.rings.entries()) ring.splice(placeIn(rings, number, id), 1)
  rings.places.delete(id)
}

/** 53 bits of a fingerprint that differs from ring to ring. */
function placeOf(number: number, id: NodeId): number {
  const { high, low } = fingerprint([number, id])
  return high * 2 ** 21 + (low >>> 11)
}

/** The index of a member on a ring, or the one to insert it at; equal places are ordered by identity. */
function placeIn(rings: Rings, number: number, id: NodeId): number {
  const ring = rings.rings[number] as NodeId[]
  const place = placeAt(rings, number, id)
  let from = 0
  let to = ring.length
  while (from < to) {
    const middle = (from + to) >>> 1
    const other = ring[middle] as NodeId
    const found = placeAt(rings, number, other)
    if (found < place || (found === place && other < id)) from = middle + 1
    else to = middle
  }
  return from
}

const placeAt = (rings: Rings, number: number, id: NodeId): number => rings.places.get(id)?.[number] as number
