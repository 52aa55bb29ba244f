/**
 * Moves replicas from a node on which they have piled up, one at a time. Pure.
 *
 * A tag names the node for the replica's successor, and the replica leaves like one of a drained node.
 */
import { memoryMiBOf } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import type { Replica } from '../cluster.ts'
import { TAGS } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'
import { isLookedAfter, isMovable } from './healing.ts'

const countOn = ({ id }: MemberRow, replicas: readonly Replica[]): number =>
  replicas.filter(({ row }) => row.parent === id).length

/** The nodes with room for another replica, the emptiest first. A guest would keep a pool's machine from ending. */
export const homesOf = (
  { spec }: Version,
  replicas: readonly Replica[],
  { cluster }: Situation
): readonly MemberRow[] =>
  cluster
    .nodesFor([spec], memoryMiBOf(spec))
    .filter(node => !cluster.isOfPool(node))
    .sort((one, other) => countOn(one, replicas) - countOn(other, replicas) || (one.name < other.name ? -1 : 1))

/** @param own - all of the revision; nothing moves unless they are as many as wanted, and all work */
export function spread (version: Version, own: readonly Replica[], at: Situation): void {
  const isSettled = at.phase === 'done' && own.length === version.replicas &&
    own.every(({ isLive, phase, health = 'healthy' }) => isLive && phase === 'running' && health === 'healthy')
  if (!isSettled || !isLookedAfter(version, at) || version.spec.pool !== undefined) return
  const [crowd = []] = [...Map.groupBy(own, ({ row }) => row.parent).values()]
    .sort((one, other) => other.length - one.length)
  const replica = crowd.at(-1)
  if (replica === undefined || crowd.length < 2 || !isMovable(replica, version)) return
  // `placement` knows more reasons against a node, and then puts the successor elsewhere.
  const refusing = own.flatMap(({ row: { id, parent, definition: { hint } } }) =>
    hint === undefined || hint === parent || at.timers.hasLasted(`refused ${id}`, LIMITS_MS.refused) ? [] : [hint])
  const home = homesOf(version, own, at).find(({ id }) => !refusing.includes(id))
  if (home === undefined || countOn(home, own) + 1 >= crowd.length) return
  if (!at.timers.hasLasted(`piled ${version.revision} ${home.id}`, LIMITS_MS.piled)) return
  const { row } = replica
  at.write({ type: 'change', row, fields: { tags: { ...row.tags, [TAGS.movesTo]: home.id } } },
    `its node has ${crowd.length} replicas of its service, so it makes way for one on ${home.name}`, null)
}
