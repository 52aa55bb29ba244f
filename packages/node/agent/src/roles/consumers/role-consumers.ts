/**
 * The consumers of one role on this node. It keeps a `Delivery` for each, carries their calls to the role's process,
 * and notices a call that hangs. The supervisor loads this file only for a role that consumes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { followUpSeries, type Index } from '@hivemind/base'
import {
  awaits,
  type Checkpoint,
  type Consumer,
  type ConsumerSpec,
  consumerAt,
  fenceOf,
  highWaterMark,
  isLatecomer,
  isOnHold,
  isShippedRole,
  type Role,
  roleAt
} from '@hivemind/control'
import { shortageText } from '@hivemind/kernel'
import {
  type ConsumerCall,
  EACH_GRACE_MS,
  type FromAgent,
  type FromRole,
  type Restriction
} from '@hivemind/role/protocol'
import { votersAwaitedBy } from '../../admission/reserves.ts'
import { failureFields } from '../process/failure-fields.ts'
import { type ConsumerStatus, STALLED_MS } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import { BacklogReader } from './backlog.ts'
import { checkpointPath, localCheckpoints, loggedCheckpoints, proposeAsHolder, readCheckpoint } from './checkpoints.ts'
import { type CallOutcome, onlyEntryOf } from './decisions.ts'
import { type ConsumingRole, Delivery, type DeliveryOptions } from './delivery.ts'
import { findInheritance } from './takeover.ts'

/** What the consumers use of the role's supervisor. */
export interface ConsumerHost extends Pick<ConsumingRole, 'session' | 'isAsleep' | 'wake'> {
  readonly nowMs: () => number
  readonly send: (message: FromAgent) => void
  readonly kill: (reason: string) => void
  readonly keepAwake: (work: () => Promise<CallOutcome>) => Promise<CallOutcome>
}

export interface ConsumerTerms {
  /** The version that this node runs. */
  readonly role: Role
  readonly fence: Index
  /** Whether the role may be waiting for a quorum or for its debugger. */
  readonly mayWait: boolean
  /** The role's `stallMs`. */
  readonly limitMs: number
}

interface RunningCall {
  readonly type: ConsumerCall['type']
  /** The event, if the batch has only one. */
  readonly entry: number | null
  readonly movedIndex: Index | undefined
  readonly end: (outcome: CallOutcome) => void
  progressedAtMs: number
}

/** An agent that stops waits no longer for the last events and checkpoints, because its disk or its leader may hang. */
const FLUSH_MS = EACH_GRACE_MS + 2_000

const stallText = ({ type }: RunningCall, ms: number): string =>
  `${type} has made no progress for over ${Math.round(ms / 1_000)} s`

const pauseText = (voters: readonly string[]): string =>
  voters.length === 0 ? '' : `it waits for space, because ${shortageText(voters)}`

export class RoleConsumers {
  readonly #node: NodeServices
  readonly #host: ConsumerHost
  readonly #deliveries = new Map<string, Delivery>()
  readonly #calls = new Map<string, RunningCall>()
  readonly #unsubscribe: () => void
  #terms: ConsumerTerms
  /** Ends when the consumers that a new version has removed have written their last checkpoints. */
  #removals: Promise<unknown> = Promise.resolve()
  #hasStopped = false

  constructor(node: NodeServices, host: ConsumerHost, terms: ConsumerTerms) {
    this.#node = node
    this.#host = host
    this.#terms = terms
    this.#unsubscribe = node.appliedIndex.subscribe(() => {
      for (const delivery of this.#deliveries.values()) delivery.work()
    })
  }

  /** Whether the role has a call that it has not answered. */
  get isBusy(): boolean {
    return this.#calls.size > 0
  }

  update(terms: ConsumerTerms): void {
    if (this.#hasStopped) return
    const {
      role: { consumes = [], holders },
      fence
    } = terms
    // Under a new grant, another holder may have worked in between, so the position comes from the log again.
    const isSameGrant = holders === this.#terms.role.holders && (holders === 0 || fence === this.#terms.fence)
    this.#terms = terms
    for (const [name, delivery] of this.#deliveries) {
      if (isSameGrant && consumes.some(spec => spec.name === name)) continue
      this.#deliveries.delete(name)
      delivery.close()
      if (isSameGrant) this.#removals = Promise.all([this.#removals, delivery.finish()]).then(() => null)
    }
    for (const spec of consumes) (this.#deliveries.get(spec.name) ?? this.#addDelivery(spec)).update(spec)
    for (const [name, call] of this.#calls) this.#checkProgress(name, call)
  }

  receive(message: FromRole & { readonly type: 'consumed' | 'consuming' }): void {
    const call = this.#calls.get(message.consumer)
    if (call === undefined) return
    if (message.type === 'consumed') call.end(message.outcome)
    else call.progressedAtMs = this.#host.nowMs()
  }

  /** The role's process has exited. After a crash or a stall, the event that it was applying may be to blame. */
  exited(reason: string, isCrash: boolean): void {
    const error = `the role's process has ended: ${reason}`
    for (const call of this.#calls.values())
      call.end(isCrash || this.#hasStalled(call) ? { type: 'crashed', error } : { type: 'interrupted' })
  }

  status(): readonly ConsumerStatus[] {
    return [...this.#deliveries].map(([name, delivery]) => {
      const call = this.#calls.get(name)
      if (call === undefined) return delivery.status()
      if (!this.#hasStalled(call)) {
        const status = delivery.status()
        return { ...status, error: status.error || pauseText(this.#node.votersShortOfSpace('tight')) }
      }
      const { entry } = call
      return { ...delivery.status(), state: 'stalled', entry, skipTo: entry, error: stallText(call, STALLED_MS) }
    })
  }

  /** Deliver nothing more, and write the last checkpoints. Never rejects. */
  async stop(): Promise<void> {
    if (this.#hasStopped) return
    this.#hasStopped = true
    this.#unsubscribe()
    for (const delivery of this.#deliveries.values()) delivery.close()
    await Promise.race([
      Promise.all([this.#removals, ...this.#writable().map(([, delivery]) => delivery.finish())]),
      delay(FLUSH_MS, null, { ref: false })
    ])
  }

  /** The role was told to stop working. A slow `each` may outlast the lease, so its checkpoint does not wait for it. */
  interrupt(): void {
    for (const [name, delivery] of this.#writable()) if (this.#specOf(name)?.each) void delivery.flush()
  }

  /** The deliveries whose checkpoints can be written now. */
  #writable(): Array<[string, Delivery]> {
    const { self, control, degraded } = this.#node
    const { role, fence } = this.#terms
    const mayLog = (name: string): boolean =>
      fenceOf(control(), role.id, self.id) === fence || this.#recordOf(name)?.formerHolder?.fence === fence
    return [...this.#deliveries].filter(([name]) => role.holders === 0 || (!degraded() && mayLog(name)))
  }

  #addDelivery(spec: ConsumerSpec): Delivery {
    const { control, events, appliedIndex, log, self } = this.#node
    const { role, fence } = this.#terms
    const { name } = spec
    const about = () => ({ consumer: name, lineage: String(control().lineage) })
    const file = checkpointPath(this.#node, { role: role.id, name })
    const followUps = {
      mark: () => highWaterMark(control(), role.id, self.id, followUpSeries(name)),
      mayRepeat: () => this.#specOf(name)?.resumes === false
    }
    const delivery = new Delivery(
      {
        events,
        tenure: () => ({ fence, isOutdated: this.#isOutdated() }),
        pause: present => pauseText(votersAwaitedBy(this.#node, this.#terms.role, present)),
        nowMs: this.#host.nowMs,
        end: () => appliedIndex.value,
        record: () => consumerAt(control(), role, name, self.id),
        isLatecomer: record => isLatecomer(control(), record),
        isOnHold: () => isOnHold(control()) && !isShippedRole(role),
        heirOf: ({ id }) =>
          this.#terms.role.consumes
            ?.map(one => this.#recordOf(one.name))
            .find(one => one !== undefined && awaits(one, id)),
        takeOver: async terms => await this.#takeOver(terms),
        waitOf: async (...question) => {
          await this.#removals
          return await new BacklogReader(this.#node, role).waitOf(...question)
        },
        checkpoints:
          role.holders === 0 ? localCheckpoints(file, events, followUps) : loggedCheckpoints(this.#node, fence),
        warn: (message, stack) =>
          log.warn({ role: role.id, ...failureFields({ stack }) }, `consumer ${name}: ${message}`),
        role: {
          ...this.#host,
          resume: async terms => await this.#call({ type: 'resume', ...about(), ...terms }, null),
          apply: async (batch, previous) =>
            await this.#call(
              { type: 'apply', ...about(), events: batch, previous, restrictions: this.#restrictionsOf(name) },
              onlyEntryOf(batch)
            )
        }
      },
      spec
    )
    this.#deliveries.set(name, delivery)
    return delivery
  }

  async #takeOver(terms: Parameters<DeliveryOptions['takeOver']>[0]): ReturnType<DeliveryOptions['takeOver']> {
    const { control, events, self } = this.#node
    const { fence } = this.#terms
    const checkpointOf = async (record: Consumer): Promise<Checkpoint> => await readCheckpoint(this.#node, record)
    const found = await findInheritance({ ...terms, control: control(), events, checkpointOf })
    if ('state' in found || 'type' in found) return found
    const { heir, succession } = terms
    const about = { role: heir.role, consumer: heir.name, member: self.id, fence, changedIndex: succession.index }
    await proposeAsHolder(this.#node, 'consumer-succeeded', { ...about, ...found })
    return null
  }

  #isOutdated(): boolean {
    const { id, revision } = this.#terms.role
    const role = this.#node.control().roles.get(id)
    return role !== undefined && roleAt(role, this.#node.self.id).revision !== revision
  }

  #specOf(name: string): ConsumerSpec | undefined {
    return this.#terms.role.consumes?.find(spec => spec.name === name)
  }

  #restrictionsOf(name: string): Restriction[] {
    const { events = [] } = this.#specOf(name) ?? {}
    return events.flatMap(type => {
      const restriction = this.#node.control().eventTypes.get(type)?.restriction
      return restriction === undefined ? [] : [{ type, ...restriction }]
    })
  }

  #hasStalled({ progressedAtMs }: RunningCall): boolean {
    return this.#host.nowMs() - progressedAtMs >= STALLED_MS
  }

  #recordOf(name: string): Consumer | undefined {
    return consumerAt(this.#node.control(), this.#terms.role, name, this.#node.self.id)
  }

  async #call(call: ConsumerCall, entry: number | null): Promise<CallOutcome> {
    const { type, consumer } = call
    if (this.#host.session() === null || this.#calls.has(consumer)) return { type: 'interrupted' }
    const { promise, resolve: end } = Promise.withResolvers<CallOutcome>()
    const movedIndex = this.#recordOf(consumer)?.movedIndex
    this.#calls.set(consumer, { type, entry, movedIndex, end, progressedAtMs: this.#host.nowMs() })
    this.#host.send({ type: 'consume', call })
    const outcome = await this.#host.keepAwake(() => promise)
    this.#calls.delete(consumer)
    return outcome
  }

  /** A move cannot be followed while a call runs, so it also ends a stall of a role that declares no limit. */
  #checkProgress(name: string, call: RunningCall): void {
    const nowMs = this.#host.nowMs()
    if (this.#terms.mayWait) call.progressedAtMs = nowMs
    const isMoved = this.#recordOf(name)?.movedIndex !== call.movedIndex
    const limitMs = Math.min(this.#terms.limitMs, isMoved ? STALLED_MS : Infinity)
    if (nowMs - call.progressedAtMs >= limitMs) this.#host.kill(`consumer ${name}: ${stallText(call, limitMs)}`)
  }
}
