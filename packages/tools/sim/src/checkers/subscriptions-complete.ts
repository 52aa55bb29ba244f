/**
 * A subscriber gets every entry once and in order, also when it resumes on another node (bug class C2).
 *
 * Pure.
 */
import type { Index } from '@hivemind/base'
import type { Checker, Mark } from '../history.ts'
import { same, shown } from './logs.ts'

export function subscriptionsComplete (): Checker {
  const last = new Map<string, number>()
  const entries = new Map<Index, { readonly mark: Mark, readonly subscriber: string }>()
  let committed = 0
  return {
    name: 'subscriptions-complete',
    check (seen) {
      if (seen.type === 'committed' || seen.type === 'installed') committed = Math.max(committed, seen.index)
      if (seen.type === 'applied') committed = Math.max(committed, seen.mark.index)
      if (seen.type !== 'notified') return null
      const { subscriber, mark } = seen
      const before = last.get(subscriber) ?? 0
      last.set(subscriber, mark.index)
      if (mark.index !== before + 1)
        return `subscribers get all entries in order; ${subscriber} gets ${mark.index} after ${before}`
      if (mark.index > committed)
        return `subscribers only get committed entries; ${subscriber} gets ${mark.index}, with commit index ${committed}`
      const first = entries.get(mark.index)
      if (first === undefined) entries.set(mark.index, { mark, subscriber })
      if (first === undefined || same(first.mark, mark)) return null
      return `all subscribers get the same entries; ${first.subscriber} got ${shown(first.mark)}, ` +
        `${subscriber} gets ${shown(mark)}`
    }
  }
}
