/**
 * A simulated disk under the real log (@hivemind/wal): its contents, what of it is durable, torn and misdirected
 * writes, flipped bits.
 *
 * Pure. simulated-file-system.ts has the file operations.
 */
import { draw, type RandomSource } from '@hivemind/base'

const SECTOR_BYTES = 512

interface UnsyncedWrite {
  readonly at: number
  readonly bytes: Buffer
}

export interface Inode {
  /** What a read returns. */
  bytes: Buffer
  /** What certainly survives a power cut. */
  durable: Buffer
  unsynced: UnsyncedWrite[]
}

export type Names = Map<string, Inode>

export interface SimulatedDisk {
  readonly names: Names
  durableNames: Names
  nameChanges: Array<(names: Names) => void>
  /** Capacity of all files together. */
  capacityBytes: number
}

export const newDisk = (): SimulatedDisk => ({
  names: new Map(),
  durableNames: new Map(),
  nameChanges: [],
  capacityBytes: Number.POSITIVE_INFINITY
})

/** The disk as it is after a power cut that loses everything unsynced. */
export function copyDisk({ durableNames }: SimulatedDisk): SimulatedDisk {
  const names: Names = new Map()
  for (const [name, { durable }] of durableNames)
    names.set(name, { bytes: Buffer.from(durable), durable: Buffer.from(durable), unsynced: [] })
  return { ...newDisk(), names, durableNames: new Map(names) }
}

export function writeBytes(inode: Inode, at: number, source: Uint8Array): void {
  const bytes = Buffer.from(source)
  inode.bytes = overwrite(inode.bytes, at, bytes)
  inode.unsynced.push({ at, bytes })
}

/** Write to another place of the file, if there is one. */
export function misdirectWrite(chance: RandomSource, inode: Inode, source: Uint8Array): void {
  const at = otherOffset(chance, inode, source.length)
  if (at !== null) writeBytes(inode, at, source)
}

/** Write in place; the buffer grows if necessary. */
function overwrite(buffer: Buffer, at: number, bytes: Buffer): Buffer {
  const end = at + bytes.length
  const into = end <= buffer.length ? buffer : Buffer.concat([buffer], end)
  bytes.copy(into, at)
  return into
}

/** Make the oldest writes durable. */
export function syncWrites(inode: Inode, count: number): void {
  for (const { at, bytes } of inode.unsynced.splice(0, count)) inode.durable = overwrite(inode.durable, at, bytes)
}

export function syncNames(device: SimulatedDisk): void {
  for (const change of device.nameChanges.splice(0)) change(device.durableNames)
}

/** A failed sync: the kernel marks all pages clean, although only some reached the disk (Rebello et al., ATC 2020). */
export function failSync(chance: RandomSource, inode: Inode): void {
  for (const { at, bytes } of inode.unsynced.splice(0))
    if (draw(chance, 2) === 0) inode.durable = overwrite(inode.durable, at, bytes)
}

/**
 * Another place in the file, but none that is waiting for the same sync: one fault never destroys both copies of a
 * header.
 *
 * @returns null if none was found
 */
function otherOffset(chance: RandomSource, { bytes: { length }, unsynced }: Inode, bytes: number): number | null {
  for (let tries = 0; tries < 8; tries++) {
    const at = draw(chance, Math.max(1, Math.floor((length - bytes) / SECTOR_BYTES))) * SECTOR_BYTES
    if (unsynced.every(piece => at + bytes <= piece.at || piece.at + piece.bytes.length <= at)) return at
  }
  return null
}

/**
 * Cut the power: each unsynced sector and each unsynced file name survives or not, at random.
 *
 * @returns the number of lost sectors
 */
export function powerCut(chance: RandomSource, device: SimulatedDisk): number {
  let gone = 0
  const kept = (): boolean => draw(chance, 2) === 0
  const names: Names = new Map(device.durableNames)
  for (const change of device.nameChanges) if (kept()) change(names)
  for (const inode of names.values()) {
    for (const { at, bytes } of inode.unsynced) gone += tear(inode, at, bytes, kept)
    inode.unsynced = []
    inode.bytes = Buffer.from(inode.durable)
  }
  device.nameChanges = []
  device.durableNames = new Map(names)
  device.names.clear()
  for (const [name, inode] of names) device.names.set(name, inode)
  return gone
}

/** Write each sector, or not. */
function tear(inode: Inode, start: number, bytes: Buffer, kept: () => boolean): number {
  let gone = 0
  for (let from = 0; from < bytes.length;) {
    const end = Math.min(bytes.length, from + SECTOR_BYTES - ((start + from) % SECTOR_BYTES))
    if (kept()) inode.durable = overwrite(inode.durable, start + from, bytes.subarray(from, end))
    else gone++
    from = end
  }
  return gone
}

/** Flip one written bit, in the cache and on disk. @returns false if the disk is empty */
export function flipBit(chance: RandomSource, device: SimulatedDisk): boolean {
  const files = [...device.names.values()].filter(({ bytes }) => bytes.length > 0)
  const inode = files[draw(chance, Math.max(1, files.length))]
  if (inode === undefined) return false
  let end = inode.durable.length
  while (end > 0 && inode.durable[end - 1] === 0) end--
  if (end === 0) return false
  const at = draw(chance, end)
  const bit = 1 << draw(chance, 8)
  for (const image of [inode.bytes, inode.durable]) image[at] = (image[at] ?? 0) ^ bit
  return true
}
