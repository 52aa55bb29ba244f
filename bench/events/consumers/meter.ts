/** The events of the bench, and the handler that measures them. The readers of both products use it. */
import { writeFileSync } from 'node:fs'
import { z } from 'zod'

/** The monotonic clock, which all processes of a machine share. */
export const nowMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000

export const order = z.object({ number: z.int(), customer: z.string(), cents: z.int(), sentAtMs: z.number() })
export type Order = z.output<typeof order>

/** About 100 bytes of JSON. */
export const orderOf = (number: number): Order => ({
  number,
  customer: `customer-${number % 1_000}@orders.shop.example`,
  cents: number % 10_000,
  sentAtMs: nowMs()
})

/** A reader starts with the oldest event of a backlog, and with the next one of live events. */
export type Topic = 'backlog' | 'live'

export interface Reading {
  readonly name: string
  readonly topic: Topic
  readonly count: number
  /** Gets the result. */
  readonly file: string
}

export interface ReadingResult {
  /** From the first batch to the last, so the start of the process does not count. */
  readonly perSecond: number
  readonly largestBatch: number
  /** For each live event, the time since its append began. */
  readonly delaysMs: readonly number[]
  readonly pid: number
  readonly isInOrder: boolean
}

export class Meter {
  readonly #reading: Reading
  readonly #delaysMs: number[] = []
  #first: { readonly atMs: number; readonly count: number } | null = null
  #count = 0
  #largestBatch = 0
  #isInOrder = true

  constructor(reading: Reading) {
    this.#reading = reading
  }

  take(batch: ReadonlyArray<{ readonly payload: Order }>): void {
    const { topic, count, file } = this.#reading
    const atMs = nowMs()
    for (const { payload } of batch) {
      if (payload.number !== this.#count++) this.#isInOrder = false
      if (topic === 'live') this.#delaysMs.push(atMs - payload.sentAtMs)
    }
    this.#first ??= { atMs, count: this.#count }
    this.#largestBatch = Math.max(this.#largestBatch, batch.length)
    if (this.#count < count) return
    const result: ReadingResult = {
      perSecond: ((this.#count - this.#first.count) / (atMs - this.#first.atMs)) * 1_000,
      largestBatch: this.#largestBatch,
      delaysMs: this.#delaysMs,
      pid: process.pid,
      isInOrder: this.#isInOrder
    }
    writeFileSync(file, JSON.stringify(result))
  }
}
