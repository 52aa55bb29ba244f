/**
 * Clients that append numbered events and record which were acknowledged, refused, or have an unknown outcome.
 *
 * Only uses the API of the given agents.
 */

import { setTimeout } from 'node:timers/promises'
import type { AppendOptions, Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Row } from './logs.ts'

export interface Ledger {
  /** Index of each acknowledged event, by its number. */
  readonly acknowledged: Map<number, number>
  /** Refused events: they must never appear in the log. */
  readonly refused: Set<number>
  /** Events with an unknown outcome: they may appear once. */
  readonly unknown: Set<number>
}

export const newLedger = (): Ledger => ({ acknowledged: new Map(), refused: new Set(), unknown: new Set() })

/**
 * Append the events first..first+count-1, several at a time.
 *
 * @param clients - used in turn; each retries until the deadline of a call
 * @param between - called after each acknowledgement with their total
 */
export async function appendNumbers(
  clients: readonly Client[],
  ledger: Ledger,
  choice: {
    readonly first: number
    readonly count: number
    readonly inFlight: number
    readonly deadlineMs: number
    readonly whileDegraded?: 'wait'
    readonly pad?: string
    readonly between?: (acknowledged: number) => void
  }
): Promise<void> {
  let next = choice.first
  const end = choice.first + choice.count
  const options = { deadlineMs: choice.deadlineMs, whileDegraded: choice.whileDegraded ?? 'fail' } as const
  const one = async (lane: number): Promise<void> => {
    while (next < end) {
      const number = next++
      const client = clients[lane % clients.length]
      if (client === undefined) throw new Error('no client was given')
      await appendOne(client, ledger, number, options, choice.pad ?? '')
      choice.between?.(ledger.acknowledged.size)
    }
  }
  await Promise.all(Array.from({ length: choice.inFlight }, (_, lane) => one(lane)))
}

async function appendOne(
  client: Client,
  ledger: Ledger,
  number: number,
  options: AppendOptions,
  pad: string
): Promise<void> {
  try {
    const { index } = await client.log.append({ type: 'test.numbered', payload: { number, pad } }, options)
    ledger.acknowledged.set(number, index)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    const fate = error.details.changed === 'no' ? ledger.refused : ledger.unknown
    fate.add(number)
  }
}

/** Enough to notice a pause, and few enough that the log stays quick to export. */
const WRITE_EVERY_MS = 100

/**
 * Append ten events a second through every client until it is stopped.
 *
 * @returns a function that stops it; its result is the longest time without any acknowledgement, in milliseconds
 */
export function keepAppending(clients: readonly Client[], ledger: Ledger, deadlineMs: number): () => Promise<number> {
  let number = 0
  let stopped = false
  let longestMs = 0
  let last = performance.now()
  const notice = (): void => {
    longestMs = Math.max(longestMs, performance.now() - last)
    last = performance.now()
  }
  const writing = clients.map(async client => {
    while (!stopped) {
      const before = ledger.acknowledged.size
      await appendOne(client, ledger, ++number, { deadlineMs }, '')
      if (ledger.acknowledged.size > before) notice()
      await setTimeout(WRITE_EVERY_MS)
    }
  })
  return async () => {
    stopped = true
    await Promise.all(writing)
    return longestMs
  }
}

/**
 * Check an exported log against the ledger. @returns violations, one sentence each
 *
 * @param places - index of each event that was found before these rows; this call adds the new ones
 */
export function logErrors(ledger: Ledger, rows: readonly Row[], places = new Map<number, number>()): readonly string[] {
  const broken: string[] = []
  for (const [at, row] of rows.entries()) {
    if (at > 0 && row.index !== (rows[at - 1]?.index ?? 0) + 1)
      broken.push(`index ${row.index} follows ${rows[at - 1]?.index}`)
    if (row.type !== 'test.numbered') continue
    const { number } = row.payload as { number: number }
    const place = places.get(number) ?? row.index
    if (place !== row.index) broken.push(`event ${number} is at ${place} and again at ${row.index}`)
    places.set(number, row.index)
  }
  for (const [number, index] of ledger.acknowledged) {
    if (places.get(number) !== index)
      broken.push(`event ${number} was acknowledged at ${index}, but is at ${places.get(number) ?? 'no index'}`)
  }
  for (const number of ledger.refused)
    if (places.has(number)) broken.push(`event ${number} was refused, but is at ${places.get(number)}`)
  return broken
}

/** The first difference of two exports, or null. Compares the hash chain, which covers all earlier entries. */
export function firstDifference(left: readonly Row[], right: readonly Row[]): string | null {
  if (left.length !== right.length) return `${left.length} rows and ${right.length} rows`
  const at = left.findIndex((row, place) => row.hash !== right[place]?.hash)
  return at === -1 ? null : `index ${left[at]?.index}: ${left[at]?.hash} and ${right[at]?.hash}`
}
