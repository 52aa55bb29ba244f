/**
 * The file system that the log (@hivemind/wal, type `Disk`) gets in a simulation: a simulated disk plus faults.
 *
 * Pure but for promises: an operation resolves at its simulated time, and never after the node went down.
 */
import type { RandomSource } from '@hivemind/base'
import type { Disk, DiskFile } from '@hivemind/wal'
import {
  failSync,
  type Inode,
  misdirectWrite,
  type Names,
  type SimulatedDisk,
  syncNames,
  syncWrites,
  writeBytes
} from './simulated-disk.ts'

/** Faults that the simulation injects into the operations of one mount. */
export interface DiskFaults {
  /** Ticks until a sync is done. */
  readonly syncTicks: () => number
  /** A sync of a slow disk has ended. */
  readonly onSlowSync: () => void
  readonly syncFails: () => boolean
  /** What happens to a write: null (as asked), acknowledged but lost, or written elsewhere. */
  readonly writeFault: () => 'lost' | 'elsewhere' | null
  readonly chance: RandomSource
  /** Called before each change; false once the power is gone. */
  readonly hasPower: () => boolean
}

/**
 * A write that the disk acknowledged but did not store in its place. Until a later batch is durable, no log can tell it
 * from a batch that was torn by a power cut.
 */
interface FaultyWrite {
  readonly inode: Inode
  readonly at: number
  readonly bytes: Buffer
  batch: 'its own' | 'synced' | 'the next'
}

interface Pending {
  readonly dueAt: number
  readonly done: () => void
}

/** A disk from the start of a node to its end. Operations finish when `advance` reaches their time. */
export interface MountedDisk {
  readonly fs: Disk
  readonly device: SimulatedDisk
  readonly faults: DiskFaults
  readonly pending: Pending[]
  faultyWrite: FaultyWrite | null
  now: number
  hangsUntil: number
  /** Every sync takes so much longer. */
  slowTicks: number
  isUp: boolean
}

/** A new promise each time: a shared one would keep every finished simulation in memory. */
const never = (): Promise<never> => new Promise(() => {})
const ioError = (code: string): Error => Object.assign(new Error(`${code}: injected fault`), { code })

/** @param tick - the current time; `advance` updates it */
export function mount(device: SimulatedDisk, faults: DiskFaults, tick: number): MountedDisk {
  const fs = fileSystem(() => mounted, device)
  const mounted: MountedDisk = {
    fs,
    device,
    faults,
    pending: [],
    faultyWrite: null,
    now: tick,
    hangsUntil: 0,
    slowTicks: 0,
    isUp: true
  }
  return mounted
}

function fileSystem(mounted: () => MountedDisk, device: SimulatedDisk): Disk {
  const change = (names: (names: Names) => void): Promise<void> =>
    changeNames(mounted(), names) ? Promise.resolve() : never()
  return {
    list: () => (mounted().isUp ? Promise.resolve([...device.names.keys()]) : never()),
    size: async name => inodeOf(device, name).bytes.length,
    free: async () => device.capacityBytes - usedBytes(device),
    open: async name => fileOf(mounted(), inodeOf(device, name)),
    create: name => {
      const inode: Inode = { bytes: Buffer.alloc(0), durable: Buffer.alloc(0), unsynced: [] }
      const isCreated = changeNames(mounted(), names => {
        names.set(name, inode)
      })
      return isCreated ? Promise.resolve(fileOf(mounted(), inode)) : never()
    },
    rename: (from, to) => {
      const inode = inodeOf(device, from)
      return change(names => {
        if (names.get(from) === inode) names.delete(from)
        names.set(to, inode)
      })
    },
    remove: name =>
      change(names => {
        names.delete(name)
      }),
    syncDirectory: () =>
      mayChange(mounted())
        ? afterTicks(mounted(), 0, () => {
            syncNames(device)
          })
        : never()
  }
}

/** Let time pass: finish the syncs that are due, in order. */
export function advance(mounted: MountedDisk, tick: number): void {
  const { pending } = mounted
  mounted.now = tick
  if (tick < mounted.hangsUntil) return
  while (mounted.isUp && pending[0] !== undefined && pending[0].dueAt <= tick) pending.shift()?.done()
}

function fileOf(mounted: MountedDisk, inode: Inode): DiskFile {
  const readNow = (target: Uint8Array, position: number): number =>
    inode.bytes.copy(target, 0, position, Math.min(inode.bytes.length, position + target.length))
  return {
    readSync: readNow,
    read: (target, position) => (mounted.isUp ? Promise.resolve(readNow(target, position)) : never()),
    write: (source, at) => (mayChange(mounted) ? writeFile(mounted, inode, source, at) : never()),
    sync: () => (mayChange(mounted) ? syncFile(mounted, inode) : never()),
    close: () => Promise.resolve()
  }
}

function writeFile(mounted: MountedDisk, inode: Inode, source: Uint8Array, at: number): Promise<void> {
  const { device, faults, faultyWrite } = mounted
  const more = at + source.length - inode.bytes.length
  if (more > 0 && isFull(device, more)) return Promise.reject(ioError('ENOSPC'))
  if (faultyWrite?.batch === 'synced') faultyWrite.batch = 'the next'
  const stray = more > 0 ? null : faults.writeFault()
  if (stray !== null) mounted.faultyWrite = { inode, at, bytes: Buffer.from(source), batch: 'its own' }
  if (stray === null) writeBytes(inode, at, source)
  else if (stray === 'elsewhere') misdirectWrite(faults.chance, inode, source)
  return Promise.resolve()
}

function syncFile(mounted: MountedDisk, inode: Inode): Promise<void> {
  const { faults, faultyWrite } = mounted
  if (faults.syncFails()) {
    failSync(faults.chance, inode)
    return Promise.reject(ioError('EIO'))
  }
  const count = inode.unsynced.length
  const shows = faultyWrite?.batch === 'the next'
  if (faultyWrite?.batch === 'its own') faultyWrite.batch = 'synced'
  return afterTicks(mounted, faults.syncTicks(), () => {
    syncWrites(inode, count)
    if (shows) mounted.faultyWrite = null
  })
}

/** At the end of a mount, store a faulty write that no log could have noticed. */
export function completeFaultyWrite(mounted: MountedDisk): void {
  const { faultyWrite } = mounted
  if (faultyWrite === null) return
  writeBytes(faultyWrite.inode, faultyWrite.at, faultyWrite.bytes)
  syncWrites(faultyWrite.inode, faultyWrite.inode.unsynced.length)
}

/** Finish at once if the operation takes no time and no other is pending; otherwise in `advance`. */
function afterTicks(mounted: MountedDisk, ticks: number, act: () => void): Promise<void> {
  const { now, hangsUntil, pending, slowTicks } = mounted
  if (ticks + slowTicks === 0 && now >= hangsUntil && pending.length === 0) {
    act()
    return Promise.resolve()
  }
  return new Promise(resolve =>
    pending.push({
      dueAt: now + ticks + slowTicks,
      done: () => {
        act()
        if (slowTicks > 0) mounted.faults.onSlowSync()
        resolve()
      }
    })
  )
}

/** Whether a change is still possible: the power may go before it. */
function mayChange(mounted: MountedDisk): boolean {
  if (mounted.isUp && !mounted.faults.hasPower()) mounted.isUp = false
  return mounted.isUp
}

function changeNames(mounted: MountedDisk, change: (names: Names) => void): boolean {
  if (!mayChange(mounted)) return false
  change(mounted.device.names)
  mounted.device.nameChanges.push(change)
  return true
}

function inodeOf(device: SimulatedDisk, name: string): Inode {
  const inode = device.names.get(name)
  if (inode === undefined) throw ioError('ENOENT')
  return inode
}

const isFull = (device: SimulatedDisk, more: number): boolean =>
  device.capacityBytes !== Number.POSITIVE_INFINITY && usedBytes(device) + more > device.capacityBytes

const usedBytes = ({ names }: SimulatedDisk): number =>
  [...names.values()].reduce((sum, { bytes }) => sum + bytes.length, 0)
