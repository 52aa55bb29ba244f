/**
 * Tells the leader when the disk of the log is nearly full (kernel/src/consensus/disk-space.ts). Events can fill a disk
 * within seconds, so the space is read each time that the log has taken some, and not only by the monitor's timer.
 */
import { statfs } from 'node:fs/promises'
import { type SpaceLevel, spaceFact } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { AgentContext } from '../../runtime/runtime.ts'

/** The log allocates whole segments, and only while another one would fit. Both figures are several segments. */
const RESERVE = { bytesMax: 128 * 1024 * 1024, share: 1 / 4 } as const
const RESERVE_INODES = 64
/** The last part of the reserve holds some hundred writes of admins. A new log begins with four times as much. */
const LAST_BYTES = 256 * 1024
/** The batches of consumers stop earlier, because megabytes of their events can pass before the leader knows. */
const TIGHT_BYTES = 8 * 1024 * 1024

type Space = Readonly<Record<'bavail' | 'bsize' | 'blocks' | 'ffree' | 'files', number>>

/** Pure. A file system without a fixed number of blocks or inodes reports none. */
export const isNearlyFull = ({ bavail, bsize, blocks, ffree, files }: Space): boolean =>
  bavail * bsize < Math.min(RESERVE.bytesMax, RESERVE.share * blocks * bsize) || (files > 0 && ffree < RESERVE_INODES)

interface SpaceWatchOptions extends Pick<AgentContext, 'kernel' | 'runtime' | 'dataDirectory'> {
  readonly wal: Pick<Wal, 'full' | 'sizeBytes' | 'roomBytes'>
}

export class SpaceWatch {
  readonly #options: SpaceWatchOptions
  /** The size of the log at the last reading. */
  #logBytes = 0
  #level: SpaceLevel = 'enough'
  #isReading = false

  constructor(options: SpaceWatchOptions) {
    this.#options = options
  }

  get isShort(): boolean {
    return this.#level !== 'enough'
  }

  /** Call it after entries were applied. The log uses its last part without growing. */
  checkIfGrown(): void {
    if (this.#level !== 'enough' || this.#options.wal.sizeBytes() !== this.#logBytes) void this.check()
  }

  /** Never rejects: the host watch reports a directory that cannot be read. */
  async check(): Promise<void> {
    if (this.#isReading) return
    const { kernel, runtime, wal, dataDirectory } = this.#options
    this.#isReading = true
    this.#logBytes = wal.sizeBytes()
    const space = await statfs(dataDirectory).catch(() => null)
    this.#isReading = false
    this.#level = levelOf(space, wal)
    if (kernel.phase === 'member') runtime.feed({ type: 'publish', facts: [spaceFact(this.#level)] })
  }
}

/** A quota does not show in the figures of the file system. */
function levelOf(space: Space | null, wal: SpaceWatchOptions['wal']): SpaceLevel {
  if (wal.full() !== null) return 'last'
  if (space === null || !isNearlyFull(space)) return 'enough'
  const hasInodes = space.files === 0 || space.ffree > 0
  const roomBytes = wal.roomBytes(hasInodes ? space.bavail * space.bsize : 0)
  if (roomBytes < LAST_BYTES) return 'last'
  return roomBytes < TIGHT_BYTES ? 'tight' : 'low'
}
