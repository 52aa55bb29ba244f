/**
 * Gives Raft its inputs and turns its outputs into effects of the node.
 *
 * Pure. Writes and messages leave as effects. Everything else that Raft decides (commits, changes of leadership,
 * refused requests) is handed back as data, in its place among the effects, and raft-decisions.ts carries it out: so
 * this file depends on nothing that depends on Raft.
 */
import {
  initialRow,
  type Message,
  type Input as RaftInput,
  status,
  step,
  type TraceRow,
  traceRows,
  traceStateOf
} from '@hivemind/raft'
import type { Effects } from '../effect.ts'
import type { Kernel } from '../state.ts'
import { trackProposal } from './in-flight-commands.ts'
import { isLater, provenEntry } from './proven-entry.ts'

export function stepRaft(kernel: Kernel, input: RaftInput, effects: Effects): void {
  const before = kernel.tracing ? traceStateOf(kernel.raft) : null
  const decided = step(kernel.raft, input)
  if (before !== null) trace(traceRows(before, kernel.raft, input, decided), effects)
  for (const effect of decided) {
    switch (effect.type) {
      case 'persist':
        effects.push({
          type: 'persist',
          lane: 'log',
          hard: effect.hard,
          truncateFrom: effect.truncateFrom,
          entries: effect.entries,
          commit: status(kernel.raft).commit
        })
        break
      case 'send':
        recordProof(kernel, effect.message)
        effects.push({
          type: 'send',
          lane: effect.lane,
          to: effect.to,
          framed: { protocol: 'raft', message: effect.message }
        })
        break
      // At once: the next proposal may repeat one of these commands, and must find it.
      case 'accepted':
        trackProposal(kernel, effect.id, effect.firstIndex, effect.term)
        break
      default:
        effects.push({ type: 'raft-decision', decision: effect })
    }
  }
}

function recordProof(kernel: Kernel, message: Message): void {
  const sent = provenEntry(message)
  if (sent !== null && (kernel.proven === null || isLater(sent, kernel.proven))) kernel.proven = sent
}

/** Trace the state that a Raft instance starts with. */
export function traceStart(kernel: Kernel, effects: Effects): void {
  if (kernel.tracing) trace([initialRow(kernel.raft)], effects)
}

/** A node that only follows the log begins its trace when it takes part in Raft. */
export function switchTrace(kernel: Kernel, on: boolean, effects: Effects): void {
  kernel.tracing = on
  if (kernel.mode === 'raft') traceStart(kernel, effects)
}

function trace(rows: readonly TraceRow[], effects: Effects): void {
  if (rows.length > 0) effects.push({ type: 'trace', lane: 'early', rows })
}

/** Whether this node leads and has applied everything that earlier leaders may have left in its log. */
export const isEstablishedLeader = (kernel: Kernel): boolean =>
  kernel.leadsFrom > 0 && kernel.control.appliedIndex >= kernel.leadsFrom
