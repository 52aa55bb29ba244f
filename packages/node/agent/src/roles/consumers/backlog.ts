/**
 * What the consumers of a role have not read, as one node knows it: before a change, to say what is at stake, and after
 * a handover (control/src/roles/handovers.ts), to name the entries that were skipped.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type EventSpan, eventSpanText, HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { type Checkpoint, type Consumer, consumerAt, lastOwnEntry, type Retirement, type Role } from '@hivemind/control'
import type { EventBatch } from '../../events/local-events.ts'
import { readPosition } from '../../history/position.ts'
import type { ConsumerStatus } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import { checkpointPath, localCheckpoints } from './checkpoints.ts'
import { BATCH, type Obstacle, skippedEntry } from './decisions.ts'

export type BacklogNode = Pick<NodeServices, 'self' | 'control' | 'events' | 'appliedIndex' | 'dataDirectory'>

export interface BacklogQuestion {
  readonly role: string
  readonly holders: number
  /** `events` has the types to count as unread, and is empty if only handovers matter. The most urgent is first. */
  readonly consumers: ReadonlyArray<{ readonly name: string; readonly events: readonly string[] }>
}

export interface Backlog {
  readonly name: string
  /** The events after its position. */
  readonly unread: EventSpan | null
  /** The events between its position and the start of its successor. */
  readonly skipped: EventSpan | null
  /** Why it waits for an admin, and the entry at which it can go on. */
  readonly wait: Pick<Obstacle, 'error' | 'offer' | 'unreadFrom'> | null
}

/** How far a consumer has come with some types of events. */
interface Progress {
  readonly record: Consumer
  readonly types: readonly string[]
  readonly applied: number
  readonly scanned: number
}

const namesOf = (consumers: readonly Progress[], within: string): string =>
  consumers.map(({ record: { role, name } }) => (role === within ? name : `${role}/${name}`)).join(', ')

/** A count is only a lower bound, so a long backlog need not be read to its end. */
const READS_MAX = 16
const QUESTION_MS = 1_000

/** @param running - the consumers that work on this node, which are further than their checkpoints */
export async function findBacklogs(
  node: BacklogNode,
  { role, holders, consumers }: BacklogQuestion,
  running: readonly ConsumerStatus[]
): Promise<Backlog[]> {
  const reader = new BacklogReader(node, { id: role, holders })
  const backlogs: Backlog[] = []
  for (const { name, events } of consumers) {
    const record = reader.recordOf(name)
    if (record === undefined) continue
    const { retirement } = record
    const after = running.find(one => one.name === name)?.index ?? (await reader.checkpointOf(record)).scanned ?? 0
    const isFinishing = retirement?.isFinishing && after < retirement.index
    const wait = retirement?.isWaiting && !isFinishing ? await reader.waitOf(record, retirement, after) : null
    backlogs.push({
      name,
      unread: await reader.count(record, events, after, node.appliedIndex.value),
      skipped: await reader.count(
        record,
        retirement?.successors.length && !isFinishing ? retirement.events : [],
        after,
        retirement?.takenOverAfter ?? 0
      ),
      wait: wait && { error: wait.error, offer: wait.offer, ...(wait.unreadFrom && { unreadFrom: wait.unreadFrom }) }
    })
  }
  return backlogs
}

/** Reads the checkpoints and the events of one role, for a limited time. */
export class BacklogReader {
  readonly #node: BacklogNode
  readonly #role: Pick<Role, 'id' | 'holders'>
  readonly #untilMs = performance.now() + QUESTION_MS

  constructor(node: BacklogNode, role: Pick<Role, 'id' | 'holders'>) {
    this.#node = node
    this.#role = role
  }

  recordOf(name: string): Consumer | undefined {
    return consumerAt(this.#node.control(), this.#role, name, this.#node.self.id)
  }

  /** @param successor - its name, or `role/name` if it belongs to another role, which may have other holders */
  #successorOf(successor: string): Consumer | undefined {
    const [id = '', name] = successor.split('/')
    if (name === undefined) return this.recordOf(successor)
    const recordWith = (holders: number) => consumerAt(this.#node.control(), { id, holders }, name, this.#node.self.id)
    return recordWith(0) ?? recordWith(1)
  }

  async checkpointOf(record: Consumer): Promise<Checkpoint> {
    if (record.member === '') return record.checkpoint
    return await localCheckpoints(checkpointPath(this.#node, record), this.#node.events).read(record)
  }

  /** @returns null if there are none */
  async count(record: Consumer, types: readonly string[], after: number, through: number): Promise<EventSpan | null> {
    if (types.length === 0) return null
    const indexes: number[] = []
    let scanned: Index = toIndex(after)
    for (let reads = 0; scanned < through && reads < READS_MAX; reads++) {
      const batch = await this.#read(scanned, types, through)
      if (batch === null) break
      indexes.push(...batch.events.map(({ index }) => index).filter(index => index !== skippedEntry(record)))
      scanned = batch.scanned.index
    }
    const last = scanned < through ? through : indexes.at(-1)
    return last === undefined ? null : { count: indexes.length, first: indexes[0] ?? scanned + 1, last }
  }

  /** @returns null if the entries are compacted, or if the time is up, as when only a silent voter may have them */
  async #read(after: Index, types: readonly string[], through: number): Promise<EventBatch | null> {
    const leftMs = this.#untilMs - performance.now()
    if (leftMs <= 0) return null
    const query = { after, types, limit: BATCH.eventsMax, bytesMax: BATCH.bytesMax }
    const reading = this.#node.events.read(query, { isForRole: true, through }).catch((error: unknown) => {
      if (error instanceof HivemindError) return null
      throw error
    })
    return await Promise.race([reading, delay(leftMs, null, { ref: false })])
  }

  /**
   * Where a consumer that is back can go on, so that it repeats nothing that its successors have applied.
   *
   * @param reached - how far it is, if that may be further than its checkpoint
   */
  async waitOf(record: Consumer, { events, successors, takenOverAfter }: Retirement, reached = 0): Promise<Obstacle> {
    const own = Math.max(reached, (await this.checkpointOf(record)).scanned ?? 0)
    const records = successors.flatMap(name => this.#successorOf(name) ?? [])
    const others = await Promise.all(records.map(async one => await this.#progressOf(one, events)))
    const worked = others.filter(({ applied }) => applied > own)
    const skipTo = Math.max(own, ...worked.map(({ scanned }) => scanned))
    // A checkpoint is behind if its consumer was stuck, but also if its node has failed.
    const repeated = await this.#countAll(others, skipTo, ({ index }) => index)
    const left = await this.count(record, events, own, Math.min(takenOverAfter ?? 0, skipTo))
    const skipped = await this.#countAll(others, 0, retirement => Math.min(skipTo, lastOwnEntry(retirement)))
    const uncovered = events.filter(type => worked.length > 0 && !others.some(({ types }) => types.includes(type)))
    const error = [
      worked.length > 0
        ? `${namesOf(worked, record.role)} has replaced it up to entry ${skipTo}`
        : `${successors.join(', ')} has replaced it, but has recorded no work`,
      ...(left === null ? [] : [`it had itself left ${eventSpanText(left)} unread`]),
      ...(repeated === null ? [] : [`${eventSpanText(repeated)} may be repeated, if that work was interrupted`]),
      ...(skipped === null ? [] : [`${eventSpanText(skipped)} before that stay unread`]),
      ...(uncovered.length === 0 ? [] : [`nobody has read ${uncovered.join(', ')} since entry ${own}`])
    ].join('; ')
    // Without a counted event, the log has most likely dropped those entries.
    const offers = {
      ...(worked.length > 0 && { offer: skipTo + 1 }),
      ...(left !== null && left.count > 0 && { unreadFrom: left.first })
    }
    return { state: 'replaced', entry: null, error, skipTo, ...offers }
  }

  async #progressOf(record: Consumer, wanted: readonly string[]): Promise<Progress> {
    const { applied, scanned } = await this.checkpointOf(record)
    const types = this.#typesOf(record).filter(type => wanted.includes(type))
    return { record, types, applied: readPosition(applied ?? '')?.index ?? 0, scanned: scanned ?? 0 }
  }

  /** The events in a range that consumers have not passed before they retired. */
  async #countAll(
    consumers: readonly Progress[],
    after: number,
    lastOf: (retirement: Retirement) => number
  ): Promise<EventSpan | null> {
    const spans: EventSpan[] = []
    for (const { record, types, scanned } of consumers) {
      const last = record.retirement === undefined ? 0 : lastOf(record.retirement)
      const span = await this.count(record, types, Math.max(after, scanned), last)
      if (span !== null) spans.push(span)
    }
    if (spans.length === 0) return null
    return {
      count: Math.max(...spans.map(({ count }) => count)),
      first: Math.min(...spans.map(({ first }) => first)),
      last: Math.max(...spans.map(({ last }) => last))
    }
  }

  #typesOf({ role, name, retirement }: Consumer): readonly string[] {
    const { consumes = [], update } = this.#node.control().roles.get(role) ?? {}
    const running = [...(update?.to.consumes ?? []), ...consumes].find(spec => spec.name === name)
    return retirement?.events ?? running?.events ?? []
  }
}
