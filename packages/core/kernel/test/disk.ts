/** A simulated disk that never fails, and nodes that start from it. It throws when a write would leave a gap. Pure. */
import { clusterId, type Index, index, type NodeId, nodeId, prng, term, wallMs } from '@hivemind/base'
import {
  type Claim, type Control, type ControlSnapshot, exportState, importState, recomputeHash
} from '@hivemind/control'
import type { Entry, HardState, Repair } from '@hivemind/raft'
import {bootstrapEntries, type Effect, type JoinPlan,
  type KnownPeers, type QuarantineReason, type StartedKernel, startKernel
} from '../src/index.ts'
import { jsonTools } from './json-tools.ts'

export interface Disk {
  hard: HardState
  /** Index before the first entry held. */
  base: Index
  entries: Entry[]
  commit: Index
  snapshot: ControlSnapshot | null
  boots: number
  /** Set when entries were lost that may have been acknowledged. */
  repair: Repair | null
  /** The node's address, if it has changed. */
  address?: string
  /** The release that the node runs, if it is not the first one. */
  version?: string
  /** Why the node may neither vote nor serve. */
  quarantined?: QuarantineReason
  /** The peers that the node knew before its log was damaged. */
  acquainted: KnownPeers | null
}

export const emptyDisk = (): Disk =>
  ({
    hard: { term: term(0), votedFor: null }, base: index(0), entries: [], commit: index(0), snapshot: null, boots: 0,
    repair: null, acquainted: null
  })

export const copyOf = (disk: Disk): Disk => ({ ...disk, entries: [...disk.entries] })

/** Perform a write; throws when it would leave a gap in the log. */
export function write (disk: Disk, effect: Effect & { type: 'persist' }): void {
  const { hard, truncateFrom, entries, commit } = effect
  if (hard !== null) disk.hard = hard
  if (truncateFrom !== null) disk.entries = disk.entries.filter(entry => entry.index < truncateFrom)
  for (const entry of entries) {
    const next = disk.base + disk.entries.length + 1
    if (entry.index !== next) throw new Error(`a gap: entry ${entry.index} was written where ${next} is next`)
    disk.entries.push(entry)
  }
  if (commit > disk.commit) disk.commit = commit
}

/** Delete all but the first entries. The disk records what was lost. */
export function truncateLog (disk: Disk, keeps: number): void {
  const last = disk.entries.at(-1)
  if (last === undefined) return
  disk.repair = { index: last.index, term: last.term }
  disk.entries = disk.entries.slice(0, keeps)
  disk.commit = index(Math.min(disk.commit, keeps))
}

/** Change the content of an entry without damage that a checksum would find. */
export function corruptEntry (disk: Disk, at: number): void {
  const tools = jsonTools(nodeId('a'))
  disk.entries = disk.entries.map(entry => {
    const envelope = entry.index === at ? tools.decodeEnvelope(entry.payload) : null
    return envelope === null ? entry : { ...entry, payload: tools.encodeEnvelope({ ...envelope, at: wallMs(7) }) }
  })
}

/** A valid snapshot in which all members have a wrong version. */
export function forgedSnapshot (control: Control): ControlSnapshot {
  const liar = importState(exportState(control))
  if ('code' in liar) throw new Error(liar.message)
  for (const [id, member] of liar.members) liar.members.set(id, { ...member, version: '6.6.6' })
  Object.assign(liar.hash, recomputeHash(liar))
  return exportState(liar)
}

const RELEASE = '0.1.0'

export const claimOf = (id: string, name: string = id, version: string = RELEASE): Claim =>
  ({ id: nodeId(id), name, addresses: [addressOf(id)], version })

export const addressOf = (id: string): string => `${id}.example:7400`

/** Start a node from its disk, as the agent does. */
export function boot (
  id: NodeId, disk: Disk, plan: JoinPlan | null, seed: number, now: number, leaseReads = false
): StartedKernel {
  const begun = startKernel({
    self: id,
    name: plan?.name ?? id,
    version: disk.version ?? plan?.version ?? RELEASE,
    listen: [disk.address ?? addressOf(id)],
    seed: prng(seed),
    now: wallMs(now),
    tools: jsonTools(id),
    hard: disk.hard,
    snapshot: disk.snapshot,
    commit: disk.commit,
    repair: disk.repair,
    knownPeers: disk.acquainted,
    quarantined: disk.quarantined ?? null,
    plan,
    leaseReads,
    boot: ++disk.boots,
    entries: disk.entries.filter(entry => entry.index > (disk.snapshot?.appliedIndex ?? 0))
  })
  if ('code' in begun) throw new Error(begun.message)
  return begun
}

/** The disk of a node after `hivemind init`. */
export function foundingDisk (founder: NodeId, now: number, version: string = RELEASE): Disk {
  const tools = jsonTools(founder)
  const claim = claimOf(founder, founder, version)
  const actor = 'account:root@a'
  const entries = bootstrapEntries(tools, { prng: prng(1) }, clusterId('c1'), 'prod', claim, wallMs(now), actor)
  return { ...emptyDisk(), entries: [...entries], commit: index(entries.length), version }
}

/** Continue after a lost quorum with one voter, as `hivemind recover apply` does (docs/how-to/recovery.md). */
export function recoverDisk (disk: Disk, survivor: NodeId, others: readonly NodeId[], lost: readonly NodeId[]): void {
  const last = disk.entries.at(-1)
  if (last === undefined) throw new Error(`the log of ${survivor} is empty`)
  const configuration = { voters: [survivor], learners: [...others] }
  const recovered = {
    how: 'recovery', plan: '0'.repeat(64), from: 1, lineage: 1_000_000_000, survivor: claimOf(survivor),
    voters: [survivor, ...others].sort(), lost
  }
  const at = term(last.term + 1)
  const payloadOf = (type: string, body: unknown): Uint8Array => jsonTools(survivor).encodeEnvelope({
    type, version: 1, txid: '7b', actor: 'operator', cause: '', reason: 'burnt', trace: '', at: wallMs(1), session: '',
    sequence: 0, body
  })
  disk.entries.push(
    { index: index(last.index + 1), term: at, kind: 'configuration', configuration,
      payload: payloadOf('voters-changed', configuration) },
    { index: index(last.index + 2), term: at, kind: 'command', payload: payloadOf('cluster-recovered', recovered) }
  )
  Object.assign(disk, { commit: index(last.index + 2), hard: { term: at, votedFor: survivor } })
}

/** The log of a cluster whose voters and members have all joined, committed in term 1. */
export function clusterDisk (
  voters: readonly NodeId[], members: readonly NodeId[], now: number, version: string = RELEASE
): Disk {
  const [founder, ...others] = [...voters, ...members]
  if (founder === undefined) throw new Error('a cluster has a founder')
  const disk = foundingDisk(founder, now, version)
  const append = (type: string, body: unknown): void => {
    const payload = jsonTools(founder).encodeEnvelope({
      type, version: 1, txid: '7a', actor: 'operator', cause: '', reason: '', trace: '', at: wallMs(now), session: '',
      sequence: 0, body
    })
    const place = { index: index(disk.entries.length + 1), term: term(1), payload }
    const configuration = { voters: [...voters].sort(), learners: [] }
    if (type === 'voters-changed') disk.entries.push({ ...place, kind: 'configuration', configuration })
    else disk.entries.push({ ...place, kind: 'command' })
  }
  for (const id of others) {
    const voter = voters.includes(id)
    append('join-requested', { request: `J-${id}`, claim: claimOf(id, id, version), voter, token: null, via: founder })
    append('join-approved', { request: `J-${id}`, by: 'operator' })
  }
  if (voters.length > 1) append('voters-changed', { voters: [...voters].sort(), learners: [] })
  return { ...disk, commit: index(disk.entries.length), hard: { term: term(1), votedFor: null } }
}
