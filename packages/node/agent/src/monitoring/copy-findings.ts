/** Findings about copies of a node's disk: one that was refused, and one that has replaced a newer disk. Pure. */
import type { Control } from '@hivemind/control'
import type { RefusedCopy } from '../copies/copy-guard.ts'
import type { Rollback } from '../copies/disk-stamp.ts'
import type { Finding } from './finding.ts'

/** A refused copy is silent, so nobody learns that its machine was deleted. */
const LISTED_MS = 3_600_000
const NAMES_MAX = 12

export const copyFindings = (
  { members }: Pick<Control, 'members'>, refused: readonly RefusedCopy[], nowMs: number
): readonly Finding[] => refused.flatMap(({ member, copy: [copy = ''], original: [original], atMs }) => {
  const name = members.get(member)?.name
  if (name === undefined || nowMs - atMs > LISTED_MS) return []
  const hasJoined = copy !== original && [...members.values()].some(({ addresses }) => addresses.includes(copy))
  return hasJoined ? [] : [{
    role: '', type: 'node-copied', object: `node/${name}`, severity: 'warning', afterMs: 0,
    cause: `a copy of ${name} started at ${copy}, and was refused because ${name} still answers at ${original}`,
    remedy: 'Delete the machine of the copy, or reset its agent and join it as a new node. This problem ends when it ' +
      'has joined, or after an hour'
  }]
})

export function rollbackFindings (node: string, rollback: Rollback | null): readonly Finding[] {
  if (rollback === null || rollback.names.length === 0) return []
  const { names, period, record } = rollback
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return [{
    role: '', type: 'disk-rolled-back', object: `node/${node}`, severity: 'critical', afterMs: 0,
    cause: `the disk of ${node} went back in time, so what was written ${period} may be missing from ` +
      `${names.toSorted().slice(0, NAMES_MAX).join(', ')}${more}`,
    remedy: 'If the newer disk or a newer backup exists, restore the data from there. Then, or to accept the older ' +
      `data, delete ${record} on ${node}`
  }]
}
