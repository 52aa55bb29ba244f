/**
 * Leadership is only transferred to a voter with the leader's whole log. Raft thesis 3.10.
 *
 * Pure. A leader that was removed may name any voter, because it is no longer leader when it does.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker, Observation } from '../history.ts'
import { type Logs, lastConfiguration, same, shown, updateLogs } from './logs.ts'

export function transferTarget (): Checker {
  const written: Logs = new Map()
  const durable: Logs = new Map()
  const leaders = new Set<NodeId>()
  /** Nodes whose disks lost acknowledged entries. */
  const damaged = new Set<NodeId>()

  function unfit ({ node, to }: Observation & { type: 'sent' }): string | null {
    const log = written.get(node) ?? []
    if (lastConfiguration(log)?.voters?.[0].includes(to) !== true)
      return `leadership goes to a voter; ${node} sends TimeoutNow to ${to}`
    const held = durable.get(to)?.[log.length - 1]
    if (same(held, log.at(-1)) || damaged.has(to)) return null
    return `leadership goes to a voter with the whole log; ${node} sends TimeoutNow to ${to}, which has ${shown(held)} ` +
      `where ${node} has ${shown(log.at(-1))}`
  }

  return {
    name: 'transfer-target',
    check (seen) {
      updateLogs(written, seen, 'wrote')
      updateLogs(durable, seen, 'synced')
      if (seen.type === 'started') leaders.delete(seen.node)
      if (seen.type === 'wiped' || (seen.type === 'started' && seen.lost)) damaged.add(seen.node)
      if (seen.type === 'role-changed' && seen.role === 'leader') leaders.add(seen.node)
      if (seen.type === 'role-changed' && seen.role !== 'leader') leaders.delete(seen.node)
      return seen.type === 'sent' && seen.message.type === 'timeout-now' && leaders.has(seen.node) ? unfit(seen) : null
    }
  }
}
