/**
 * Checks that all running members agree on who is running, both by the log and by their own probes.
 *
 * Pure.
 */
import type { SwimSimulation } from './simulation.ts'

/** @returns the first disagreement, or null */
export function disagreement(sim: SwimSimulation): string | null {
  const { members, log, failures, byId } = sim
  for (const member of members) {
    if (member.status === 'away') continue
    if (member.status !== 'up') {
      if (failures.has(member.id)) continue
      return `${member.id} is ${member.status}, and the log does not mark it as failed`
    }
    if (failures.has(member.id)) return `${member.id} is up, and the log marks it as failed`
    if (member.applied < log.length) return `${member.id} has applied ${member.applied} of ${log.length} entries`
    for (const { id, condition } of member.swim.peers.values()) {
      if (byId.get(id)?.status === 'up' && condition !== 'alive') return `${member.id} considers ${id} ${condition}`
    }
  }
  return null
}
