/** A log in memory, with the real state machine, in which the role `ledger` has the consumer `orders`. */
import { errorOf } from '@hivemind/api/internal'
import { clusterId, HivemindError, type Index, index, nodeId, term, wallMs } from '@hivemind/base'
import {
  type Consumer,
  type ConsumerSpec,
  type EntryBodies,
  type EntryType,
  type Outcome,
  start,
  step
} from '@hivemind/control'
import { draftOf } from '../../../src/calls/drafts.ts'
import type { EventBatch, EventQuery, LoggedEvent, ReadOptions } from '../../../src/events/local-events.ts'
import { type Place, positionOf, readPosition } from '../../../src/history/position.ts'
import { AppliedIndex } from '../../../src/storage/applied-index.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'

const placeAt = (at: number): Place => ({ index: index(at), position: positionOf(at, 'a'.repeat(64)) })

export class MemoryLog {
  readonly control = start()
  readonly applied = new AppliedIndex(this.control.appliedIndex)
  readonly events: LoggedEvent[] = []
  readonly spec: ConsumerSpec
  compactedThrough = 0
  reads = 0

  constructor(resumes: boolean, more: Partial<ConsumerSpec> = {}) {
    this.spec = { name: 'orders', events: ['sold'], from: 'now', resumes, ...more }
    const founder = { id: nodeId('a'), name: 'a', addresses: [], version: '0.1.6' }
    this.write('cluster-created', { cluster: clusterId('c1'), name: 'test', founder })
    this.enable()
  }

  enable(): Outcome {
    return this.write('role-enabled', {
      ...MANIFEST,
      role: 'ledger',
      source: { type: 'path', at: '/r' },
      members: [],
      from: 0,
      consumes: [this.spec]
    })
  }

  get record(): Consumer {
    return [...this.control.consumers.values()][0] as Consumer
  }

  write<Type extends EntryType>(type: Type, body: EntryBodies[Type]): Outcome {
    const envelope = { ...draftOf(type, body, { reason: '' }), at: wallMs(0) }
    const next = index(this.control.appliedIndex + 1)
    const outcome = step(this.control, { index: next, term: term(1), kind: 'command', envelope })
    this.applied.advance(outcome.index)
    return outcome
  }

  append(type: string, payload: unknown = null): Index {
    this.events.push({ ...placeAt(this.applied.value + 1), type, payload, at: 0, actor: '' })
    return this.write('event-appended', { event: type, payload }).index
  }

  move(target: number): void {
    const skips = this.spec.rechecks && { skips: true as const }
    this.write('consumer-moved', { role: 'ledger', consumer: 'orders', member: '', target: index(target), ...skips })
  }

  async first(): Promise<Place> {
    return placeAt(this.compactedThrough)
  }

  async positionAt(at: Index): Promise<string> {
    return placeAt(at).position
  }

  outcomeOf(): null {
    return null
  }

  async check(position: string): Promise<Index> {
    const place = readPosition(position)
    if (place !== null && place.index <= this.applied.value) return place.index
    throw new HivemindError(errorOf('HIVE_LOG_HISTORY_LOST', `${position} is lost`))
  }

  async read({ after, types, limit }: EventQuery, { through = Infinity }: ReadOptions = {}): Promise<EventBatch> {
    this.reads++
    if (after < this.compactedThrough) throw new HivemindError(errorOf('HIVE_LOG_COMPACTED', 'it is compacted'))
    const events = this.events
      .filter(event => event.index > after && event.index <= through && types.includes(event.type))
      .slice(0, limit)
    return { events, scanned: placeAt(events[limit - 1]?.index ?? Math.min(through, this.applied.value)) }
  }
}
