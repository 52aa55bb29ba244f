/**
 * Combines the appends of different clients that arrive in the same turn of the event loop into one request to the
 * leader. They then share a step of the kernel, a message to each follower, and a write to each disk.
 *
 * The leader decides about each event by itself, so combining changes no result. Only a refusal of the whole request
 * could hit an append that would have passed alone, such as the repetition of one that is already in the log. After
 * such a refusal each append is sent again by itself.
 */
import type { Draft } from '@hivemind/control'
import type { Answer } from '@hivemind/kernel'
import type { Submit } from '../calls/drafts.ts'

/** Even with the longest metadata and escapes, this fits into the frame in which a follower forwards a request. */
const BATCH = { eventsMax: 256, bytesMax: 256 * 1024 } as const

export interface Append {
  readonly drafts: readonly Draft[]
  /** The size of their payloads. */
  readonly bytes: number
  readonly deadlineMs: number
}

interface Waiting extends Append {
  readonly resolve: (answer: Answer | Promise<Answer>) => void
}

interface Batch {
  readonly appends: Waiting[]
  readonly deadlineTicks: number
  events: number
  bytes: number
}

export class AppendBatcher {
  readonly #submit: Submit
  readonly #tickMs: number
  /** The batch that further appends may join. */
  #open: Batch | null = null
  #inFlight = 0

  constructor(submit: Submit, tickMs: number) {
    this.#submit = submit
    this.#tickMs = tickMs
  }

  /** Appends reach the leader in the order of these calls. One that finds no other in flight leaves at once. */
  append({ drafts, bytes, deadlineMs }: Append): Promise<Answer> {
    const isAlone = this.#inFlight === 0 && this.#open === null
    const batch = this.#batchFor(drafts.length, bytes, Math.ceil(deadlineMs / this.#tickMs))
    return new Promise(resolve => {
      batch.appends.push({ drafts, bytes, deadlineMs, resolve })
      batch.events += drafts.length
      batch.bytes += bytes
      if (isAlone) this.#send()
      else if (batch.appends.length === 1) setImmediate(() => this.#send())
    })
  }

  /** The kernel counts deadlines in ticks, so only appends with the same number of them can share a request. */
  #batchFor(events: number, bytes: number, deadlineTicks: number): Batch {
    const open = this.#open
    if (
      open?.deadlineTicks === deadlineTicks &&
      open.events + events <= BATCH.eventsMax &&
      open.bytes + bytes <= BATCH.bytesMax
    )
      return open
    this.#send()
    this.#open = { appends: [], deadlineTicks, events: 0, bytes: 0 }
    return this.#open
  }

  #send(): void {
    if (this.#open === null) return
    const { appends, deadlineTicks } = this.#open
    const deadlineMs = deadlineTicks * this.#tickMs
    const endMs = performance.now() + deadlineMs
    this.#open = null
    this.#inFlight++
    const answered = this.#submit({ type: 'propose', drafts: appends.flatMap(({ drafts }) => drafts) }, deadlineMs)
    answered.then(
      answer => {
        this.#inFlight--
        this.#distribute(answer, appends, endMs - performance.now())
      },
      () => {
        this.#inFlight--
        for (const { resolve } of appends) resolve(answered)
      }
    )
  }

  #distribute(answer: Answer, appends: readonly Waiting[], leftMs: number): void {
    // An unknown outcome is shared, because an event without a session could be appended twice.
    const sendsAgain = answer.type === 'refused' && answer.error.changed === 'no' && appends.length > 1 && leftMs > 0
    let from = 0
    for (const { drafts, resolve } of appends) {
      if (sendsAgain) resolve(this.#submit({ type: 'propose', drafts }, leftMs))
      else if (answer.type !== 'proposed') resolve(answer)
      else resolve({ type: 'proposed', results: answer.results.slice(from, from + drafts.length) })
      from += drafts.length
    }
  }
}
