/**
 * Encodes snapshots of the applied state and saves them in the database: the node's own, and those from a peer.
 * Encoding runs in slices, because a state of 100,000 records would block the event loop for a second.
 *
 * The node's own snapshot waits for the log, so a received one may be newer. If the older one were saved last, it would
 * end before the log begins, and the next start would find the state lost.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { HivemindError, type Index } from '@hivemind/base'
import type { ControlSnapshot } from '@hivemind/control'
import type { Db, Snapshot } from '@hivemind/db'
import { concatStateSteps, encodeStateSlices } from '@hivemind/wire'
import { runInSlices } from '../os/slices.ts'

/** Retry interval when the disk is full. */
const RETRY_MS = 5_000

export class SnapshotStore {
  readonly #db: Db
  /** Index of the last snapshot from a peer, set before it is written; 0 without one. */
  #installed: Index | 0 = 0
  readonly #onDiskFull: (full: HivemindError) => void
  readonly #stopping = new AbortController()

  /** @param onDiskFull - called each time a snapshot does not fit on the disk */
  constructor(db: Db, onDiskFull: (full: HivemindError) => void = () => {}) {
    this.#db = db
    this.#onDiskFull = onDiskFull
  }

  /** Stop retrying. */
  stop(): void {
    this.#stopping.abort()
  }

  /**
   * Save a snapshot from a peer. It replaces any other one, even a newer one.
   *
   * @throws {HivemindError} HIVE_DB_FAILED, HIVE_DB_TOO_LARGE
   */
  async install(snapshot: Snapshot): Promise<void> {
    this.#installed = snapshot.index
    await this.#db.saveSnapshot(snapshot)
  }

  /**
   * Save a snapshot of this node, unless a newer one from a peer was installed. Retries while the disk is full.
   *
   * @param saveFirst - writes what must be durable before the snapshot
   * @returns whether it was saved
   * @throws {HivemindError} HIVE_DB_FAILED, HIVE_DB_TOO_LARGE
   */
  async save(snapshot: Snapshot, saveFirst?: () => Promise<void>): Promise<boolean> {
    const { signal } = this.#stopping
    while (snapshot.index >= this.#installed && !signal.aborted) {
      try {
        if (saveFirst !== undefined) await saveFirst()
        if (snapshot.index < this.#installed) return false
        await this.#db.saveSnapshot(snapshot)
        return true
      } catch (error) {
        if (!(error instanceof HivemindError) || error.code !== 'HIVE_DB_FULL') throw error
        this.#onDiskFull(error)
        await pause(RETRY_MS, undefined, { signal }).catch(() => undefined)
      }
    }
    return false
  }
}

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export async function encodeSnapshot(snapshot: ControlSnapshot): Promise<Uint8Array> {
  const slices: Uint8Array[] = []
  await runInSlices(encodeStateSlices(snapshot).map(slice => slices.push(slice)))
  return await runInSlices(concatStateSteps(slices))
}
