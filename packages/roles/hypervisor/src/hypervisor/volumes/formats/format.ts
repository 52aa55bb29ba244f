/**
 * What differs between the formats of a file system in a file. A *size* is the space that users see, and may be less
 * than the length of the file.
 */

import type { StatsFs } from 'node:fs'
import type { Readable } from 'node:stream'
import type { VolumePlace } from '../btrfs.ts'
import type { VolumeSnapshot } from '../protected/snapshots.ts'

export interface Fill {
  readonly sizeMiB: number
  /** That of its blocks or of its inodes, whichever is higher. */
  readonly usedPercent: number
  /** Whether it is that of the inodes. */
  readonly isByInodes?: boolean
  /** Whether it can grow while it is in use, so that a step costs no restart. */
  readonly growsInUse?: boolean
}

export interface Snapshots {
  /** Prepare a snapshot. @param find - throws unless the volume is still on this node */
  readonly open: (find: () => VolumePlace, purpose: VolumeSnapshot['purpose']) => Promise<VolumeSnapshot>
  /** Remove the snapshots that a crash has left. */
  readonly sweep: (volume: VolumePlace) => Promise<void>
}

export type SendFiles = (stream: AsyncGenerator<Buffer, void, void>) => Promise<void>

export interface Format {
  /** Make an empty file system in a reserved file, and mount it. @returns the directory that will be its root */
  readonly make: (file: string, point: string) => Promise<string>
  readonly mount: (file: string, point: string) => Promise<void>

  /** The length that a file needs for a size. */
  readonly fileMiBFor: (sizeMiB: number) => number
  /** The size that a file of this length provides. */
  readonly sizeMiBFor: (fileMiB: number) => number
  /** A file system that has grown as far as it can may be this much smaller than that size. */
  readonly unusedMiBMax: number

  /** Measure by the superblock, whose usage lags behind while the file is mounted. */
  readonly measureFile: (file: string) => Promise<Fill>
  readonly measureMount: (stats: StatsFs, unwrittenBytes?: number) => Fill
  /** The writes to a mounted file system that have taken their space, and that statfs(2) does not count yet. */
  readonly unwrittenBytes?: (point: string) => number

  /** If true, it grows only while it is mounted; if false, only while it is not. */
  readonly growsInUse: () => boolean
  /** Extend the file system to the end of its file. @param device - its loop device, if it is mounted */
  readonly grow: (file: string, device: string | null) => Promise<void>

  /** Turn the files into a stream for another node. Call this inside `withFileLock`. */
  readonly pack: (volume: VolumePlace, signal: AbortSignal, send: SendFiles) => Promise<void>
  /** Write such a stream, which is untrusted, into the root that `make` has returned. */
  readonly unpack: (stream: Readable, root: string, signal: AbortSignal) => Promise<void>

  /** Null if the format has none. Writes must then wait for as long as a copy takes. */
  readonly snapshots: Snapshots | null
}
