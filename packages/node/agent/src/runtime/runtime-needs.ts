/** What the runtime needs from the agent: the opened storage, the kernel, and whom to tell. */
import type { Db } from '@hivemind/db'
import type { Effect, Kernel } from '@hivemind/kernel'
import type { Identity, Net, NetEvents } from '@hivemind/net'
import type { Wal } from '@hivemind/wal'
import type { Logger } from '../logging.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import type { TraceFile } from './trace-file.ts'

export interface RuntimeNeeds {
  readonly kernel: Kernel
  readonly identity: Identity
  readonly wal: Wal
  readonly db: Db
  readonly log: Logger
  readonly tickMs: number
  readonly retainEntries: number
  readonly makeNet: (events: Omit<NetEvents, 'onCall'>) => Net
  readonly directory: DataDirectory
  /** The cluster does not accept this node any more. */
  readonly onFenced: (effect: Effect & { type: 'fence' }) => void
  /** The disk failed; the process must stop at once. */
  readonly onDiskFailure: (error: unknown) => void
  /** The kernel threw an error, so its state cannot be trusted; the process must stop at once. */
  readonly onInternalError: (error: unknown) => void
  /** Leadership is transferred, or there was none. */
  readonly onHandedOver: () => void
  /** Takes the Raft trace, while the kernel traces. */
  readonly trace: Pick<TraceFile, 'write'>
}
