/**
 * Kept counts: what a proxy has reported earlier, and lacks in its present report. Pure.
 *
 * A proxy publishes a count before it saves it. After a crash on a full disk, a power cut or a restore, its ledger is
 * therefore older than its last report. The role `accounts` then keeps the higher count, and publishes it until the
 * proxy has added the difference to its ledger. Only the proxy can tell that difference, because it alone knows with
 * which count it has started. A broadcast would not do, since any operator can send one.
 */
import type { FeedRow } from '@hivemind/role'
import { previousMonth } from '@hivemind/system'
import * as z from 'zod'
import { sumsSince, type UserBytes } from './accounting.ts'
import type { Period } from './quota.ts'

export const KEPT_COUNTS = 'hivemind-ssh-kept-counts'
/** A topic has 32 KiB. The counts that do not fit follow when the proxies have taken the first ones. */
const PUBLISHED_BYTES_MAX = 30_000

const amount = z.number().min(0)
const schema = z.array(
  z.object({ node: z.string(), user: z.string(), bytes: amount, days: z.record(z.iso.date(), amount) })
)
export type KeptCount = z.output<typeof schema>[number]

const recentSums = ({ bytes, days }: UserBytes, now: number, own?: Period): UserBytes => ({
  bytes,
  days: sumsSince(previousMonth(now), now)(days, own)
})

/**
 * The traffic of this month and the previous one that a count lacks, compared with an earlier count of the same node.
 * Days are summed up and dropped over time, so only a lower total shows that something is missing.
 *
 * @returns null if nothing is missing
 */
export function lostSince(
  earlier: UserBytes,
  count: UserBytes | undefined,
  now: number,
  own?: Period
): UserBytes | null {
  const bytes = earlier.bytes - (count?.bytes ?? 0)
  if (bytes <= 0) return null
  const present = count === undefined ? {} : recentSums(count, now, own).days
  const before = recentSums(earlier, now, own).days
  const days: Record<string, number> = {}
  let left = bytes
  for (const day of Object.keys(before).sort().reverse()) {
    const lost = Math.min(left, (before[day] ?? 0) - (present[day] ?? 0))
    if (lost <= 0) continue
    days[day] = lost
    left -= lost
  }
  return left === bytes ? null : { bytes, days }
}

/** What counts until the proxy has taken a kept count. Traffic of later months cannot be a part of that count. */
export function withLaterMonths({ bytes, days }: UserBytes, reported: UserBytes | undefined): UserBytes {
  const lastMonth = Object.keys(days).sort().at(-1)?.slice(0, 7) ?? ''
  const later = Object.entries(reported?.days ?? {}).filter(([day]) => day.slice(0, 7) > lastMonth)
  return { bytes, days: { ...days, ...Object.fromEntries(later) } }
}

/** Each node gets an equal share of the topic, so that a node that never takes its counts holds up no other. */
export function keptFacts(byNode: ReadonlyArray<readonly KeptCount[]>): { readonly counts: readonly KeptCount[] } {
  const counts: KeptCount[] = []
  let bytes = 0
  for (let turn = 0; byNode.some(own => turn < own.length); turn++) {
    for (const count of byNode.flatMap(own => own[turn] ?? [])) {
      bytes += Buffer.byteLength(JSON.stringify(count)) + 1
      if (bytes > PUBLISHED_BYTES_MAX) return { counts }
      counts.push(count)
    }
  }
  return { counts }
}

export const keptIn = ({ facts }: FeedRow): readonly KeptCount[] => schema.safeParse(facts['counts']).data ?? []
