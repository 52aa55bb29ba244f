/**
 * An acknowledged command stays in the log of all members, at the index that its client was told.
 *
 * Pure. Commands without an answer may or may not be applied; for refused ones see refused-never-applied.ts.
 */
import type { Index, NodeId } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, updateLogs } from './logs.ts'

interface Known {
  readonly acknowledged: Map<string, Index>
  /** Index at which each command took effect. */
  readonly effects: Map<string, Index>
  readonly applied: Map<NodeId, number>
  readonly entries: Map<Index, Mark>
  readonly logs: Logs
  committed: number
}

export function acknowledgedCommandsKept (): Checker {
  const known: Known = {
    acknowledged: new Map(), effects: new Map(), applied: new Map(), entries: new Map(), logs: new Map(), committed: 0
  }
  return { name: 'acknowledged-commands-kept', check: seen => see(known, seen) }
}

function see (known: Known, seen: Observation): string | null {
  updateLogs(known.logs, seen, 'synced')
  switch (seen.type) {
    case 'effect':
      if (!known.effects.has(seen.command)) known.effects.set(seen.command, seen.index)
      return wrong(known, seen.command, false)
    case 'committed':
      known.committed = Math.max(known.committed, seen.index)
      return null
    case 'acknowledged':
      return acknowledged(known, seen.command, seen.index)
    case 'applied':
      known.applied.set(seen.node, seen.mark.index)
      if (!known.entries.has(seen.mark.index)) known.entries.set(seen.mark.index, seen.mark)
      return null
    case 'installed':
      known.applied.set(seen.node, seen.index)
      return null
    case 'ended':
      return ended(known, seen.members)
    default:
      return null
  }
}

function acknowledged (known: Known, command: string, index: Index): string | null {
  known.acknowledged.set(command, index)
  if (index <= known.committed) return wrong(known, command, false)
  return `only committed commands are acknowledged; "${command}" was at ${index}, with commit index ${known.committed}`
}

function wrong ({ effects, acknowledged }: Known, command: string, ended: boolean): string | null {
  const at = effects.get(command)
  const told = acknowledged.get(command)
  if (told === undefined || at === told || (at === undefined && !ended)) return null
  return `an acknowledged command keeps its index; "${command}" was acknowledged at ${told} and applied at ${at ?? 'none'}`
}

function ended (known: Known, members: readonly NodeId[]): string | null {
  for (const [command, index] of known.acknowledged) {
    const sentence = wrong(known, command, true)
    if (sentence !== null) return sentence
    const lost = members.find(id => {
      const mark = known.logs.get(id)?.[index - 1]
      return (known.applied.get(id) ?? 0) < index || mark?.term !== known.entries.get(index)?.term
    })
    if (lost !== undefined) return `all members have all acknowledged commands; ${lost} lacks "${command}" at ${index}`
  }
  return null
}
