/**
 * The holder: sends what is due on each channel, and then records it in the log. So a crash in between sends a notice
 * twice, with the same id, and none is lost. Without a quorum it remembers what it has sent until it can write.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Context, Problem } from '@hivemind/role'
import { backoffMs } from '@hivemind/system'
import { openChannel, type Sender } from './channels.ts'
import { CHANNELS, type Channel, type Config } from './config.ts'
import { type Faults, faultRows, type Outage, readFaults } from './faults.ts'
import { Heartbeat } from './heartbeat.ts'
import {
  type ClusterHealth,
  Delay,
  digestOf,
  incidentsOf,
  keyOf,
  type Message,
  messageOf,
  type Notice,
  unsent
} from './notices.ts'
import { channelProblems } from './problems.ts'
import { NOTICE, type NotifierView, type Sent } from './view.ts'

export type NotifierContext = Context<Config, NotifierView>

const RETRY_MS = 5_000
const RETRY_MS_MAX = 60_000
/** A channel that has sent nothing for so long is checked. */
const IDLE_MS = 3_600_000
/** After all channels have failed for so long, only the monitor of the heartbeat can still tell somebody. */
const CUT_OFF_MS = 600_000

interface Failure {
  readonly cause: string
  readonly tries: number
  readonly sinceMs: number
  readonly retryAtMs: number
  /** Null if the channel cannot even be opened, which the next holder finds at once. */
  readonly outage: Outage | null
  /** Whether it began under an earlier holder. Only a message or a check ends it then. */
  readonly isInherited: boolean
}

/** The state of one channel: what it has sent, and whether it works. */
class Outbox {
  readonly sent: Map<string, Sent>
  readonly delay = new Delay()
  /** Null if the channel is not set up; undefined while that is unknown. */
  sender: Sender | null | undefined
  mustReadSecret = true
  /** Recipients that did not get the last message, while others did. */
  refused: readonly string[]
  failure: Failure | null = null
  #checkAtMs: number | undefined

  constructor(sent: readonly Sent[], { outage, refused }: Faults, nowMs: number) {
    this.sent = new Map(sent.map(one => [keyOf(one), one]))
    this.refused = refused
    if (outage === null) return
    const sinceMs = nowMs - Math.max(0, Date.now() - outage.since)
    this.failure = { cause: outage.cause, tries: 0, sinceMs, retryAtMs: 0, outage, isInherited: true }
    // A check proves less than a message, so the notice about this failure gets time to come first.
    this.#checkAtMs = nowMs + RETRY_MS_MAX
  }

  get faults(): Faults {
    return { outage: this.failure?.outage ?? null, refused: this.sender === null ? [] : this.refused }
  }

  /**
   * Send a message. Without one, check the channel if it has been idle for long.
   *
   * @returns whether it has done one of these
   */
  async use(sender: Sender, message: Message | null, nowMs: number): Promise<boolean> {
    this.#checkAtMs ??= nowMs + IDLE_MS
    if (message === null && nowMs < this.#checkAtMs) return false
    if (message === null) await sender.check()
    else this.refused = await sender.send(message)
    this.#checkAtMs = nowMs + IDLE_MS
    return true
  }
}

export class NotifierHolder {
  readonly #now: () => number
  readonly #heartbeat = new Heartbeat()
  #held: { readonly fence: number; readonly outboxes: ReadonlyMap<Channel, Outbox> } | null = null

  /** @param now - a monotonic clock */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** A secret may have changed. Read the secrets again, and retry a failed channel at once. */
  reconcile({ degraded }: NotifierContext): void {
    if (degraded) return // No secret can have changed, and there may be no voter to read them from.
    this.#heartbeat.rereadSecret()
    for (const outbox of this.#held?.outboxes.values() ?? []) {
      outbox.mustReadSecret = true
      outbox.failure &&= { ...outbox.failure, retryAtMs: 0 }
    }
  }

  async run(context: NotifierContext): Promise<void> {
    const outboxes = await this.#outboxes(context)
    const { problems, complete } = await context.problems()
    const {
      degraded,
      view: { down }
    } = context
    const health = { problems: complete || degraded ? problems : null, down, degraded }
    await Promise.all(
      [...outboxes].map(async ([channel, outbox]) => await this.#deliver(channel, outbox, health, context))
    )
    if (!degraded) await record(outboxes, context)
  }

  async beat(context: NotifierContext): Promise<void> {
    const nowMs = this.#now()
    const used = [...(this.#held?.outboxes.values() ?? [])].filter(({ sender }) => sender !== null)
    const isCutOff = used.length > 0 && used.every(({ failure }) => nowMs - (failure?.sinceMs ?? nowMs) >= CUT_OFF_MS)
    if (!isCutOff) await this.#heartbeat.run(context, nowMs)
  }

  /** A new holder first reads what the previous holder has recorded. */
  async #outboxes(context: NotifierContext): Promise<ReadonlyMap<Channel, Outbox>> {
    const { fence, degraded } = context
    if (this.#held?.fence === fence) return this.#held.outboxes
    if (!degraded) await context.refresh()
    const logged = context.view.logged.map(({ definition }) => definition)
    const outboxes = new Map(
      CHANNELS.map(channel => {
        const faults = readFaults(channel, context.view, context.config)
        return [
          channel,
          new Outbox(
            logged.filter(one => one.channel === channel),
            faults,
            this.#now()
          )
        ]
      })
    )
    this.#held = { fence, outboxes }
    return outboxes
  }

  async #deliver(channel: Channel, outbox: Outbox, health: ClusterHealth, context: NotifierContext): Promise<void> {
    const { config, cluster, signal } = context
    const changes = unsent(health, outbox.sent, config)
    const { isInherited = false } = outbox.failure ?? {}
    // What the earlier holder could not send has waited long enough.
    const afterMs = isInherited ? 0 : config.afterSeconds * 1_000
    const lasting = outbox.delay.lasting(changes, this.#now(), afterMs)
    const due = incidentsOf(lasting, changes, health.problems ?? [])
    if (this.#now() < (outbox.failure?.retryAtMs ?? 0)) return
    try {
      if (outbox.mustReadSecret || outbox.sender === undefined) {
        ;[outbox.mustReadSecret, outbox.sender] = [false, undefined]
        outbox.sender = await openChannel(channel, context)
      }
      const { sender } = outbox
      // The end of a problem with the severity `info` is not worth a message.
      const told = due.filter(([{ state, problem }]) => state === 'began' || problem.severity !== 'info')
      const message = told.length > 0 ? messageOf(cluster, told) : null
      const isUntried = sender !== null && !(await outbox.use(sender, message, this.#now()))
      if (sender === null) outbox.sent.clear()
      else for (const notice of due.flat()) remember(channel, outbox, notice)
      if (!(isUntried && isInherited)) outbox.failure = null
    } catch (error) {
      signal.throwIfAborted()
      const tries = (outbox.failure?.tries ?? 0) + 1
      const retryAtMs = this.#now() + backoffMs(tries, RETRY_MS, RETRY_MS_MAX)
      const sinceMs = outbox.failure?.sinceMs ?? this.#now()
      const { message: cause } = error as Error
      const outage = outbox.sender === undefined ? null : (outbox.failure?.outage ?? { cause, since: Date.now() })
      outbox.failure = { cause, tries, sinceMs, retryAtMs, outage, isInherited }
    }
  }

  problems(): readonly Problem[] {
    return [...channelProblems([...(this.#held?.outboxes ?? [])]), ...this.#heartbeat.problems()]
  }
}

function remember(channel: Channel, { sent }: Outbox, { state, problem }: Notice): void {
  const { role, type, object, severity, cause, since, nodes } = problem
  if (state === 'ended') sent.delete(keyOf(problem))
  else sent.set(keyOf(problem), { channel, role, type, object, severity, cause, since, nodes: [...nodes] })
}

/** Make the log equal to what was sent, and to the faults of the channels. */
async function record(outboxes: ReadonlyMap<Channel, Outbox>, context: NotifierContext): Promise<void> {
  const { logged, faults } = context.view
  const sent = [...outboxes.values()]
    .flatMap(({ sent }) => [...sent.values()])
    .map(one => [`${one.channel}-${digestOf(keyOf(one))}`, one] as const)
  await write(new Map(sent), logged, 'a notice about a problem was sent', context)
  const found = [...outboxes].flatMap(([channel, outbox]) => faultRows(channel, outbox.faults))
  await write(new Map(found), faults, 'a channel has a fault', context)
}

async function write(
  wanted: Map<string, Sent>,
  rows: NotifierView['logged'],
  reason: string,
  { resources }: NotifierContext
): Promise<void> {
  for (const { row, definition: logged } of rows) {
    const definition = wanted.get(row.name)
    wanted.delete(row.name)
    if (definition === undefined) await resources.remove(row, { reason: 'its problem has ended' })
    else if (!isDeepStrictEqual(definition, logged)) await resources.change(row, { definition }, { reason })
  }
  for (const [name, definition] of wanted) await resources.create(NOTICE.name, name, { definition }, { reason })
}
