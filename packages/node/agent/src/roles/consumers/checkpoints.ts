/**
 * Where and when checkpoints are written: into the log, under the fence, for a role with one holder, and into a file of
 * this node for a role on every node. A checkpoint that is late or missing only makes events come again.
 */
import { mkdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { type Checkpoint, type Consumer, type EntryBodies, type HighWaterMark, isCheckpoint } from '@hivemind/control'
import { replaceFile } from '@hivemind/system'
import { draftOf, proposeDraft } from '../../calls/drafts.ts'
import type { Events } from '../../events/event-reader.ts'
import { readPosition } from '../../history/position.ts'
import { type NodeServices, roleDirectory } from '../process/node-services.ts'
import { checkpointDelayMs, type PositionStatus, retryDelayMs } from './decisions.ts'

const PROPOSAL_MS = 10_000
/** An election or a busy disk delays a checkpoint by less. */
const OVERDUE_MS = 60_000

export interface CheckpointStore {
  readonly read: (record: Consumer) => Promise<Checkpoint>
  readonly write: (record: Consumer, checkpoint: Checkpoint) => Promise<void>
}

/** @throws {HivemindError} if the log cannot tell at present */
export async function positionStatusOf(events: Pick<Events, 'check'>, position: string): Promise<PositionStatus> {
  try {
    return { state: 'kept', index: await events.check(position) }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    const found = { index: readPosition(position)?.index ?? null, error: error.message }
    if (error.code === 'HIVE_LOG_COMPACTED') return { state: 'compacted', ...found }
    if (error.code === 'HIVE_LOG_HISTORY_LOST' || found.index === null) return { state: 'lost', ...found }
    throw error
  }
}

export const loggedCheckpoints = (
  { self, request, control, catchUp }: Pick<NodeServices, 'self' | 'request' | 'control' | 'catchUp'>,
  fence: Index
): CheckpointStore => ({
  async read(record) {
    if (record.formerHolder === undefined) return record.checkpoint
    await catchUp(PROPOSAL_MS) // The former holder may have written its last checkpoint just now.
    return (control().consumers.get(record.id) ?? record).checkpoint
  },
  async write({ role, name: consumer }, checkpoint) {
    await proposeAsHolder({ self, request }, 'consumer-checkpointed', {
      role,
      consumer,
      member: self.id,
      fence,
      ...checkpoint
    })
  }
})

/** @throws {HivemindError} if the entry is refused, or if its outcome is unknown */
export async function proposeAsHolder<Type extends 'consumer-checkpointed' | 'consumer-succeeded'>(
  { self, request }: Pick<NodeServices, 'self' | 'request'>,
  type: Type,
  body: EntryBodies[Type]
): Promise<void> {
  const draft = draftOf(type, body, { actor: `role:${body.role}@${self.name}`, reason: '' })
  const result = await proposeDraft(request, draft, PROPOSAL_MS)
  if (result.type === 'refused') throw new HivemindError(result.error)
}

export const checkpointPath = (
  node: Pick<NodeServices, 'dataDirectory'>,
  { role, name }: Pick<Consumer, 'role' | 'name'>
): string => join(roleDirectory(node, '.checkpoints'), `${role}.${name}`)

interface CheckpointFile {
  /** The ID of the record. A node that was reset has another one. */
  readonly id: string
  /** The position of the newest entry that the checkpoint vouches for. A file can outlive that entry. */
  readonly anchor: string
  readonly checkpoint: Checkpoint
  /** The index of its last follow-up; absent for none. */
  readonly followUp?: number
}

export interface FollowUpState {
  /** The last event that the consumer has appended. */
  readonly mark: () => HighWaterMark | undefined
  /** Whether it has no store, so that events may be delivered again. */
  readonly mayRepeat: () => boolean
}

export const localCheckpoints = (
  path: string,
  events: Pick<Events, 'check' | 'positionAt'>,
  followUps?: FollowUpState
): CheckpointStore => ({
  async read(record) {
    const saved = await readCheckpointFile(path)
    if (saved?.id !== record.id) return record.checkpoint
    const { anchor, checkpoint } = saved
    const { succeededIndex = 0 } = record
    if (checkpoint.movedIndex < succeededIndex) return record.checkpoint
    if ((await positionStatusOf(events, anchor)).state !== 'lost') return checkpoint
    // The indexes are those of a lost history, but the last applied event may have survived.
    const movedIndex = toIndex(Math.min(checkpoint.movedIndex, record.recoveries.at(-1) ?? 0))
    if (movedIndex < succeededIndex) return record.checkpoint
    const mark = followUps?.mark()
    const hasLostFollowUps = followUps?.mayRepeat() === true && (saved.followUp ?? 0) > (mark?.index ?? 0)
    if (!hasLostFollowUps) return { applied: checkpoint.applied, scanned: null, movedIndex }
    return { applied: null, scanned: mark === undefined ? record.start : toIndex(mark.ordinal[0] - 1), movedIndex }
  },
  async write({ id }, checkpoint) {
    const followUp = followUps?.mark()?.index
    const newest = Math.max(checkpoint.scanned ?? 0, checkpoint.movedIndex, checkpoint.stoppedAt ?? 0, followUp ?? 0)
    const anchor = await events.positionAt(toIndex(newest))
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await replaceFile(path, JSON.stringify({ id, anchor, checkpoint, followUp }))
  }
})

/** The last checkpoint of any record that this node can know: a shared one, or one of its own. */
export const readCheckpoint = async (
  node: Pick<NodeServices, 'dataDirectory' | 'events'>,
  record: Consumer
): Promise<Checkpoint> =>
  record.member === ''
    ? record.checkpoint
    : await localCheckpoints(checkpointPath(node, record), node.events).read(record)

/** @returns undefined if the file is missing or damaged, so that the consumer begins again at its start */
async function readCheckpointFile(path: string): Promise<CheckpointFile | undefined> {
  try {
    const saved = Object(JSON.parse(await readFile(path, 'utf8'))) as CheckpointFile
    return typeof saved.anchor === 'string' && isCheckpoint(saved.checkpoint) ? saved : undefined
  } catch (error) {
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

/** Writes the checkpoints of one consumer, one at a time, while the delivery goes on. */
export class CheckpointWriter {
  readonly #store: CheckpointStore
  readonly #warn: (message: string) => void
  #written: Checkpoint | null = null
  #writing: Promise<void> | null = null
  #dueAtMs = Infinity
  #retryAtMs = 0
  #failures = 0
  /** When the first write since the last success began, and what has become of the latest. */
  #pending: { readonly sinceMs: number; readonly error: string } | null = null

  constructor(store: CheckpointStore, warn: (message: string) => void) {
    this.#store = store
    this.#warn = warn
  }

  async load(record: Consumer): Promise<Checkpoint> {
    this.#written = await this.#store.read(record)
    return this.#written
  }

  /** The checkpoint that the next holder would get; null until it is loaded. */
  get written(): Checkpoint | null {
    return this.#written
  }

  /** Begin a write if one is due. */
  update(record: Consumer, present: Checkpoint, nowMs: number): void {
    const delayMs = this.#delayMs(record, present)
    if (delayMs === null) this.#pending = null
    if (delayMs === null || this.#writing !== null) return
    this.#dueAtMs = Math.min(this.#dueAtMs, nowMs + delayMs)
    if (nowMs < Math.max(this.#dueAtMs, this.#retryAtMs)) return
    this.#pending ??= { sinceMs: nowMs, error: 'the write has not completed' }
    this.#writing = this.#write(record, present).then(() => {
      this.#writing = null
      this.#dueAtMs = Infinity
      this.#retryAtMs = this.#failures === 0 ? 0 : nowMs + retryDelayMs(this.#failures)
    })
  }

  /** Why writes have failed or hung for long; otherwise empty. */
  lastingError(nowMs: number): string {
    return this.#pending !== null && nowMs - this.#pending.sinceMs >= OVERDUE_MS ? this.#pending.error : ''
  }

  /** Try once to write what is not due yet. Never rejects. */
  async flush(record: Consumer, present: Checkpoint): Promise<void> {
    while (this.#writing !== null) await this.#writing
    // The last checkpoint of a retired consumer shows that it has left nothing unread.
    const isLast = record.retirement !== undefined && (present.scanned ?? 0) > (this.#written?.scanned ?? Infinity)
    if (this.#delayMs(record, present) === null && !isLast) return
    this.#writing = this.#write(record, present).then(() => {
      this.#writing = null
    })
    await this.#writing
  }

  #delayMs(record: Consumer, present: Checkpoint): number | null {
    const isOutdated = present.movedIndex < record.movedIndex
    return this.#written === null || isOutdated ? null : checkpointDelayMs(this.#written, present)
  }

  async #write(record: Consumer, checkpoint: Checkpoint): Promise<void> {
    try {
      await this.#store.write(record, checkpoint)
      this.#written = checkpoint
      this.#failures = 0
      this.#pending = null
    } catch (error) {
      this.#failures++
      this.#pending &&= { ...this.#pending, error: (error as Error).message }
      if (this.#failures === 1) this.#warn(`its checkpoint was not written: ${(error as Error).message}`)
    }
  }
}
