/** Checkers that the answer to a client's command is true. Pure. */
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

/**
 * An acknowledged command stays in the log of all members, at the index that its client was told.
 *
 * Commands without an answer may or may not be applied; for refused ones see `refusedNeverApplied`.
 */
export function acknowledgedCommandsKept(): Checker {
  const known: Known = {
    acknowledged: new Map(),
    effects: new Map(),
    applied: new Map(),
    entries: new Map(),
    logs: new Map(),
    committed: 0
  }
  return { name: 'acknowledged-commands-kept', check: seen => see(known, seen) }
}

function see(known: Known, seen: Observation): string | null {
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

function acknowledged(known: Known, command: string, index: Index): string | null {
  known.acknowledged.set(command, index)
  if (index <= known.committed) return wrong(known, command, false)
  return `only committed commands are acknowledged; "${command}" was at ${index}, with commit index ${known.committed}`
}

function wrong({ effects, acknowledged }: Known, command: string, ended: boolean): string | null {
  const at = effects.get(command)
  const told = acknowledged.get(command)
  if (told === undefined || at === told || (at === undefined && !ended)) return null
  return `an acknowledged command keeps its index; "${command}" was acknowledged at ${told} and applied at ${at ?? 'none'}`
}

function ended(known: Known, members: readonly NodeId[]): string | null {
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

/**
 * A client command has one entry and takes effect once, at the same index on all nodes, however often it was sent. Raft
 * thesis 6.3.
 */
export function exactlyOnce(): Checker {
  const effects = new Map<string, Index>()
  return {
    name: 'exactly-once',
    check(seen) {
      if (seen.type === 'repeated') return `a command has one entry; "${seen.command}" has another one at ${seen.index}`
      if (seen.type !== 'effect') return null
      const first = effects.get(seen.command)
      if (first === undefined) effects.set(seen.command, seen.index)
      if (first === undefined || first === seen.index) return null
      return `a command takes effect once; "${seen.command}" did at ${first} and, on ${seen.node}, at ${seen.index}`
    }
  }
}

/** A command that was refused with `changed: no` never takes effect (bug class RF27). */
export function refusedNeverApplied(): Checker {
  const effects = new Set<string>()
  const refused = new Set<string>()
  return {
    name: 'refused-never-applied',
    check(seen) {
      if (seen.type === 'effect') effects.add(seen.command)
      if (seen.type === 'refused') refused.add(seen.command)
      if (seen.type !== 'effect' && seen.type !== 'refused') return null
      const { command } = seen
      if (!effects.has(command) || !refused.has(command)) return null
      return `a refused command never takes effect; "${command}" did`
    }
  }
}
