/** Findings about copies of a node's disk: one that was refused, and one that has replaced a newer disk. Pure. */
import type { Control } from '@hivemind/control'
import type { RefusedCopy } from '../copies/copy-guard.ts'
import type { Rollback } from '../copies/disk-stamp.ts'
import type { Finding } from './finding.ts'
import { finding } from './problem-types/index.ts'

/** A refused copy is silent, so nobody learns that its machine was deleted. */
const LISTED_MS = 3_600_000

export const copyFindings = (
  { members }: Pick<Control, 'members'>,
  refused: readonly RefusedCopy[],
  nowMs: number
): readonly Finding[] =>
  refused.flatMap(({ member, copy: [copy = ''], original: [original], atMs }) => {
    const name = members.get(member)?.name
    if (name === undefined || nowMs - atMs > LISTED_MS) return []
    const hasJoined = copy !== original && [...members.values()].some(({ addresses }) => addresses.includes(copy))
    return hasJoined ? [] : [finding('node-copied', `node/${name}`, { node: name, copy, original })]
  })

export function rollbackFindings(node: string, rollback: Rollback | null): readonly Finding[] {
  if (rollback === null || rollback.names.length === 0) return []
  return [finding('disk-rolled-back', `node/${node}`, { ...rollback, node })]
}
