/**
 * A client command has one entry and takes effect once, at the same index on all nodes, however often it was sent. Raft
 * thesis 6.3.
 *
 * Pure.
 */
import type { Index } from '@hivemind/base'
import type { Checker } from '../history.ts'

export function exactlyOnce (): Checker {
  const effects = new Map<string, Index>()
  return {
    name: 'exactly-once',
    check (seen) {
      if (seen.type === 'repeated') return `a command has one entry; "${seen.command}" has another one at ${seen.index}`
      if (seen.type !== 'effect') return null
      const first = effects.get(seen.command)
      if (first === undefined) effects.set(seen.command, seen.index)
      if (first === undefined || first === seen.index) return null
      return `a command takes effect once; "${seen.command}" did at ${first} and, on ${seen.node}, at ${seen.index}`
    }
  }
}
