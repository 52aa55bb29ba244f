/**
 * A damaged log counts as repaired only when its disk has all committed entries that it had lost. Protocol-aware
 * recovery, Alagappan et al. 2018.
 *
 * Pure.
 */
import type { Checker, Mark } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

export function repairsComplete (): Checker {
  const written: Logs = new Map()
  const durable: Logs = new Map()
  const committed: Mark[] = []
  return {
    name: 'repairs-complete',
    check (seen) {
      updateLogs(written, seen, 'wrote')
      updateLogs(durable, seen, 'synced')
      if (seen.type === 'committed')
        for (const mark of written.get(seen.node)?.slice(committed.length, seen.index) ?? []) committed.push(mark)
      if (seen.type !== 'repaired') return null
      const { node, lost } = seen
      const lacks = committed.slice(0, lost.index).find((mark, at) =>
        mark.term <= lost.term && !same(mark, durable.get(node)?.[at]))
      if (lacks === undefined) return null
      return `a repair restores all committed entries; ${node} had lost entries up to ${lost.index}:${lost.term} ` +
        `and lacks ${shown(lacks)}`
    }
  }
}
