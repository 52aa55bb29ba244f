/**
 * The storage of a node: the real log on a simulated disk, a snapshot, and the queue of effects that wait for writes.
 *
 * Touches only the simulated disk. As agent/storage/startup-recovery.ts and log-lane.ts.
 */
import { draw, HivemindError, type Index, type NodeId, index as toIndex, term as toTerm } from '@hivemind/base'
import type { Control, ControlSnapshot } from '@hivemind/control'
import { type Effect, type KnownPeers, mayOvertake, type QuarantineReason } from '@hivemind/kernel'
import { type Configuration, type Entry, type HardState, type Repair, status } from '@hivemind/raft'
import { type Batch, type LogEntry, openWal, type Wal } from '@hivemind/wal'
import { permille } from '../random.ts'
import { flipBit, newDisk, powerCut, type SimulatedDisk } from '../simulated-disk.ts'
import { completeFaultyWrite, type MountedDisk, mount } from '../simulated-file-system.ts'
import { guarded, note, tally } from '../simulation.ts'
import { decodeEnvelope } from './kernel-tools.ts'
import type { KernelSimulation } from './simulation.ts'

/** A snapshot, with the client commands that were applied by then. */
export interface Saved {
  readonly index: Index
  readonly snapshot: ControlSnapshot
  readonly values: readonly string[]
}

interface QueuedEffect {
  ready: boolean
  readonly perform: () => void
  /** Absent for what is no effect of the kernel. */
  readonly effect?: Effect | undefined
  /** A write that replaces the log from there on. */
  readonly truncateFrom?: Index | null
}

export interface Storage {
  readonly id: NodeId
  readonly device: SimulatedDisk
  /** Null while the node is down. */
  mounted: MountedDisk | null
  wal: Wal | null
  hard: HardState
  /** The durable history: the entry at index i is `log[i - 1]`. */
  readonly log: Entry[]
  commit: Index
  repair: Repair | null
  saved: Saved | null
  /** The quarantine mark beside the log. */
  quarantined: QuarantineReason | null
  /** The peer cache beside the log. */
  acquainted: KnownPeers | null
  readonly lane: QueuedEffect[]
  /** The power goes after this many more disk operations; infinite for never. */
  operationsLeft: number
  /**
   * A faulty disk has one fault per process start, and then no power cut: a log cannot tell damage from a torn tail.
   */
  hadFault: boolean
  /** The last run ended with a power cut. */
  torn: boolean
  /** The process is stopped until this tick: no waiting effect is performed. */
  pausedUntil: number
}

export const newStorage = (id: NodeId): Storage => ({
  id,
  device: newDisk(),
  mounted: null,
  wal: null,
  hard: { term: toTerm(0), votedFor: null },
  log: [],
  commit: toIndex(0),
  repair: null,
  saved: null,
  quarantined: null,
  acquainted: null,
  lane: [],
  operationsLeft: Number.POSITIVE_INFINITY,
  hadFault: false,
  torn: false,
  pausedUntil: 0
})

/** Segments are full after a few dozen entries. */
const SIZES = { directory: 'platter', segmentBytes: 48 * 1024, ringSlots: 32 } as const
const LARGE_SIZES = { ...SIZES, segmentBytes: 1024 * 1024, ringSlots: 512 } as const

export type Opening = 'opened' | 'amnesia' | 'failed'

/** Open the disk. Never resolves if the power goes meanwhile. */
export async function open(
  sim: KernelSimulation,
  disk: Storage,
  founding: readonly Entry[],
  onSlowSync: () => void
): Promise<Opening> {
  disk.hadFault = false
  disk.operationsLeft = permille(sim, sim.faults.crashPermille * 4) ? draw(sim, 12) : Number.POSITIVE_INFINITY
  const mounted = mountFor(sim, disk, onSlowSync)
  disk.mounted = mounted
  try {
    const sizes = sim.workload.largeSegments === true ? LARGE_SIZES : SIZES
    const wal = await openWal({ ...sizes, identity: disk.id, fs: mounted.fs, waitsForRoom: false })
    if (wal.last().index === 0 && founding.length > 0) await wal.append(writeOf(founding))
    if (disk.mounted !== mounted) return 'failed'
    const opening = await readLog(sim, disk, wal)
    disk.operationsLeft = Number.POSITIVE_INFINITY
    return opening
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    tally(sim, `disks that did not open: ${error.code}`)
    return 'failed'
  }
}

const writeOf = (entries: readonly Entry[]): Batch => ({
  hard: null,
  truncateFrom: null,
  entries,
  commit: entries.at(-1)?.index ?? toIndex(0)
})

function mountFor(sim: KernelSimulation, disk: Storage, onSlowSync: () => void): MountedDisk {
  return mount(
    disk.device,
    {
      chance: sim,
      // Nothing else waits for a disk while it is being opened.
      syncTicks: () => (disk.wal === null ? 0 : draw(sim, sim.faults.diskTicksMax + 1)),
      onSlowSync,
      syncFails: () => disk.wal !== null && syncFails(sim, disk),
      writeFault: () => drawWriteFault(sim, disk),
      hasPower: () => {
        if (disk.operationsLeft-- > 0) return true
        sim.withoutPower.add(disk.id)
        return false
      }
    },
    sim.tick
  )
}

function syncFails(sim: KernelSimulation, disk: Storage): boolean {
  if (!permille(sim, sim.faults.machine.syncErrorPermille)) return false
  tally(sim, 'syncs that failed')
  note(sim, `${disk.id}'s disk fails a sync`)
  return true
}

/** Only one disk is faulty, and only while the other voters can do without it. */
function drawWriteFault(sim: KernelSimulation, disk: Storage): 'lost' | 'elsewhere' | null {
  if (disk.hadFault || disk.wal === null || sim.faultyDisk !== disk.id) return null
  if (!permille(sim, sim.faults.machine.lostWritePermille) || !mayHaveDiskFault(sim)) return null
  disk.hadFault = true
  const how = draw(sim, 2) === 0 ? 'lost' : 'elsewhere'
  tally(sim, how === 'lost' ? 'writes lost' : 'writes misdirected')
  note(sim, `${disk.id}'s disk ${how === 'lost' ? 'loses' : 'misdirects'} a write`)
  return how
}

/** Whether the faulty disk may have a fault now. */
export const mayHaveDiskFault = (sim: KernelSimulation): boolean =>
  sim.faultyDisk !== null && mayLose(sim, sim.faultyDisk)

/**
 * Whether the other voters can do without one node: all running members must know of three voters or more, and two
 * others must be running. That must hold for the applied voters, for those in the log, which Raft counts, and for those
 * that stay, since an unwanted voter may be removed at any time, even if its successor is silent.
 */
export function mayLose({ nodes }: KernelSimulation, lost: NodeId): boolean {
  const up = [...nodes.values()].flatMap(({ kernel }) => (kernel?.phase === 'member' ? [kernel] : []))
  const well = up.filter(({ self, control }) => self !== lost && control.voters.includes(self))
  return (
    well.length >= 2 &&
    up.every(
      ({ control, raft, mode }) =>
        isEnough(control) && stayingVoters(control) >= 3 && (mode !== 'raft' || isEnough(status(raft).configuration))
    )
  )
}

const stayingVoters = ({ members, voters }: Control): number =>
  voters.filter(id => members.get(id)?.wanted === 'voter').length

const isEnough = ({ voters, outgoing = [] }: Pick<Configuration, 'voters' | 'outgoing'>): boolean =>
  voters.length >= 3 && (outgoing.length === 0 || outgoing.length >= 3)

async function readLog(sim: KernelSimulation, disk: Storage, wal: Wal): Promise<Opening> {
  const { hard, repair, damage, commit } = wal.restored
  for (const one of damage) {
    tally(sim, `damage found: ${one.type}`)
    note(sim, `${disk.id}'s disk: ${JSON.stringify(one)}`)
  }
  if (damage.some(({ type }) => type === 'amnesia')) return 'amnesia'
  const entries = await wal.read(wal.first(), wal.last().index, Number.MAX_SAFE_INTEGER)
  disk.wal = wal
  disk.hard = hard
  disk.repair = repair
  disk.log.splice(0, disk.log.length, ...entries.map(entryOf))
  // A snapshot is useless if the log was truncated below it, or has another entry at its index.
  if (disk.saved !== null && disk.log[disk.saved.index - 1]?.term !== disk.saved.snapshot.appliedTerm) disk.saved = null
  disk.commit = toIndex(Math.max(disk.saved?.index ?? 0, Math.min(commit, disk.log.length)))
  return 'opened'
}

/** An entry as stored, with the configuration that it contains. */
function entryOf({ index, term, kind, payload }: LogEntry): Entry {
  if (kind !== 'configuration') return { index, term, kind, payload }
  return { index, term, kind, payload, configuration: configurationOf(payload) }
}

function configurationOf(payload: Uint8Array): Configuration {
  const body = decodeEnvelope(payload)?.body as Partial<Configuration> & { readonly founder?: { readonly id: NodeId } }
  if (body.founder !== undefined) return { voters: [body.founder.id], learners: [] }
  const { voters = [], learners = [], outgoing } = body
  return { voters, learners, ...(outgoing !== undefined && { outgoing }) }
}

/** Run an effect after all pending writes; at once if there are none. */
export function afterWrites({ lane }: Storage, perform: () => void, effect?: Effect): void {
  const last = lane.findLastIndex(one => !(effect && one.effect && mayOvertake(effect, one.effect)))
  if (last === -1) perform()
  else lane.splice(last + 1, 0, { ready: true, perform, effect })
}

/** Write, and run `performed` when the write is durable, or `failed` if the disk refuses it. */
export function write(
  sim: KernelSimulation,
  disk: Storage,
  batch: Batch | (Effect & { type: 'persist' }),
  performed: () => void,
  failed: (error: HivemindError) => void
): void {
  const { wal } = disk
  if (wal === null) return
  const place: QueuedEffect = {
    ready: false,
    effect: 'type' in batch ? batch : undefined,
    truncateFrom: batch.truncateFrom,
    perform: () => {
      applyWrite(disk, batch)
      performed()
    }
  }
  disk.lane.push(place)
  // A delay would use a real timer.
  wal.append({ ...batch, delayable: false }).then(
    () => {
      if (disk.wal !== wal) return
      place.ready = true
      drain(sim, disk)
    },
    (error: unknown) => {
      if (disk.wal === wal)
        guarded(sim, () => {
          failed(error as HivemindError)
        })
    }
  )
}

/** Run the effects whose writes are durable, unless the process is stopped. */
export function drain(sim: KernelSimulation, disk: Storage): void {
  guarded(sim, () => {
    while (sim.tick >= disk.pausedUntil && disk.lane[0]?.ready === true) disk.lane.shift()?.perform()
  })
}

/** Entries after an index, for readers. Those that a waiting write replaces cannot be read any more. */
export function readableEntries({ log, lane }: Storage, after: number, through: number): readonly Entry[] {
  const replaced = lane.reduce((least, { truncateFrom }) => Math.min(least, truncateFrom ?? least), Infinity)
  return log.slice(after, Math.max(after, Math.min(through, replaced - 1)))
}

function applyWrite(disk: Storage, { hard, truncateFrom, entries, commit }: Batch): void {
  if (hard !== null) disk.hard = hard
  if (truncateFrom !== null && truncateFrom <= disk.log.length) disk.log.length = truncateFrom - 1
  for (const entry of entries) disk.log.push(entry as Entry)
  if (commit > disk.commit) disk.commit = commit
}

/** The process is gone; after a power cut, so are the unsynced writes. */
export function closeDisk(sim: KernelSimulation, disk: Storage, power: boolean): void {
  if (disk.mounted !== null) {
    completeFaultyWrite(disk.mounted)
    disk.mounted.isUp = false
  }
  disk.mounted = null
  disk.wal = null
  disk.lane.length = 0
  disk.pausedUntil = 0
  disk.torn = power
  if (power) tally(sim, 'sectors lost in power cuts', powerCut(sim, disk.device))
}

/** Let every sync take so much longer, until the node restarts. */
export function slowDown({ mounted }: Storage, ticks: number): void {
  if (mounted !== null) mounted.slowTicks = ticks
}

/** Flip a bit on the disk of a node that is down. */
export function flipSomeBit(sim: KernelSimulation, disk: Storage): void {
  if (disk.hadFault || disk.torn || !flipBit(sim, disk.device)) return
  tally(sim, 'bits flipped')
  note(sim, `a bit flips on ${disk.id}'s disk`)
}
