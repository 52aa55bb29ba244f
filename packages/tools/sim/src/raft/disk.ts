/**
 * A disk of records that loses pending writes in a power cut, with the queue of effects that wait for it.
 *
 * Pure. The queue is the log lane of docs/internals/architecture.md: effects run in order, each after the writes before
 * it are durable. A crash keeps some prefix of the pending writes and drops every effect behind them.
 */
import { draw, type Index, invariant, type Term, index as toIndex, term as toTerm } from '@hivemind/base'
import type { Entry, HardState, Repair } from '@hivemind/raft'
import { between } from '../random.ts'
import { type Simulation, tally } from '../simulation.ts'

export interface Write {
  readonly hard: HardState | null
  readonly truncateFrom: Index | null
  readonly entries: readonly Entry[]
  readonly commit: Index
}

interface QueuedEffect {
  readonly write: Write | null
  readonly dueAt: number
  readonly performed: () => void
}

export interface Disk<State> {
  hard: HardState
  /** The whole history: the entry at index i is `log[i - 1]`. */
  readonly log: Entry[]
  commit: Index
  /** The newest saved snapshot. */
  saved: State | null
  repair: Repair | null
  readonly lane: QueuedEffect[]
  hangsUntil: number
}

export const newDisk = <State>(log: readonly Entry[]): Disk<State> => ({
  hard: { term: toTerm(0), votedFor: null },
  log: [...log],
  commit: toIndex(log.length),
  saved: null,
  repair: null,
  lane: [],
  hangsUntil: 0
})

export const lastOf = (log: readonly Entry[]): { readonly index: Index; readonly term: Term } =>
  log.at(-1) ?? { index: toIndex(0), term: toTerm(0) }

/** Run an effect after all pending writes; at once if there are none. */
export function afterWrites(disk: Disk<unknown>, performed: () => void): void {
  if (disk.lane.length === 0) performed()
  else disk.lane.push({ write: null, dueAt: 0, performed })
}

/** Write, and run `performed` when the write is durable. */
export function write(sim: Simulation, disk: Disk<unknown>, write: Write, performed: () => void): void {
  const dueAt = sim.tick + (sim.faults.diskTicksMax === 0 ? 0 : between(sim, 0, sim.faults.diskTicksMax))
  disk.lane.push({ write, dueAt, performed })
}

/** Let time pass: make writes durable that are due, in order. */
export function sync(sim: Simulation, disk: Disk<unknown>): void {
  if (sim.tick < disk.hangsUntil) return
  for (let place = disk.lane[0]; place !== undefined && place.dueAt <= sim.tick; place = disk.lane[0]) {
    disk.lane.shift()
    if (place.write !== null) perform(disk, place.write)
    place.performed()
  }
}

function perform(disk: Disk<unknown>, { hard, truncateFrom, entries, commit }: Write): void {
  if (hard !== null) disk.hard = hard
  if (truncateFrom !== null && truncateFrom <= disk.log.length) disk.log.length = truncateFrom - 1
  for (const entry of entries) {
    invariant(entry.index === disk.log.length + 1, `entry ${entry.index} follows entry ${disk.log.length}`)
    disk.log.push(entry)
  }
  if (commit > disk.commit) disk.commit = commit
}

/** Cut the power: a random prefix of the pending writes survives. */
export function powerCut(sim: Simulation, disk: Disk<unknown>): readonly Write[] {
  const writes = disk.lane.flatMap(({ write }) => (write === null ? [] : [write]))
  const kept = writes.slice(0, draw(sim, writes.length + 1))
  for (const write of kept) perform(disk, write)
  tally(sim, 'writes lost in crashes', writes.length - kept.length)
  tally(sim, 'unacknowledged writes kept in crashes', kept.length)
  disk.lane.length = 0
  disk.hangsUntil = 0
  return kept
}

/** Lose acknowledged entries at the end of the log, but never the first one. */
export function loseEntries(sim: Simulation, disk: Disk<{ readonly index: Index }>): void {
  const lost = Math.min(between(sim, 1, 12), disk.log.length - 1)
  if (lost < 1) return
  const { index, term } = lastOf(disk.log)
  // An earlier loss that is not repaired yet still counts.
  if (disk.repair === null || disk.repair.index < index) disk.repair = { index, term }
  disk.log.length -= lost
  disk.commit = toIndex(Math.min(disk.commit, disk.log.length))
  if (disk.saved !== null && disk.saved.index > disk.log.length) disk.saved = null
  tally(sim, 'entries lost by damaged disks', lost)
}
