/**
 * Disks that went back in time may cost entries, which nobody can help, but never silently: members that follow the
 * same leader at the end have the same history. The others have stopped, or say that they have no quorum.
 *
 * Pure. The simulation `restores` uses no other checker, because the properties of Raft do not hold for such disks.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

export function historiesAgree(): Checker {
  const logs: Logs = new Map()
  const applied = new Map<NodeId, number>()

  function difference(members: readonly NodeId[]): string | null {
    const [first, ...others] = members
    if (first === undefined) return null
    for (const other of others) {
      const through = Math.min(applied.get(first) ?? 0, applied.get(other) ?? 0)
      const [one = [], another = []] = [logs.get(first), logs.get(other)]
      const at = one.slice(0, through).findIndex((mark, place) => !same(mark, another[place]))
      if (at !== -1)
        return `members with a leader have one history; ${first} has ${shown(one[at])}, ${other} has ${shown(another[at])}`
    }
    return null
  }

  return {
    name: 'histories-agree',
    check(seen) {
      updateLogs(logs, seen, 'synced')
      if (seen.type === 'started') applied.delete(seen.node)
      if (seen.type === 'applied') applied.set(seen.node, seen.mark.index)
      if (seen.type === 'installed') applied.set(seen.node, seen.index)
      return seen.type === 'ended' ? difference(seen.members) : null
    }
  }
}
