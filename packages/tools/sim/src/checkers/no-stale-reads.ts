/** A linearizable read sees everything that was known to be committed when it began. Raft thesis 6.4. Pure. */
import type { Checker } from '../history.ts'

export function noStaleReads (): Checker {
  const floors = new Map<number, number>()
  let committed = 0
  return {
    name: 'no-stale-reads',
    check (seen) {
      if (seen.type === 'committed') committed = Math.max(committed, seen.index)
      if (seen.type === 'asked') floors.set(seen.read, committed)
      if (seen.type !== 'served') return null
      const floor = floors.get(seen.read) ?? 0
      if (seen.index >= floor) return null
      return `reads are not stale; read ${seen.read} began at commit index ${floor} and is served at ${seen.index}`
    }
  }
}
