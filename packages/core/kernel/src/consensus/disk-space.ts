/**
 * Keeps the last space on the voters' disks for admins. A voter whose disk is nearly full says so in a host fact. While
 * no majority has space, the leader refuses the writes that anybody can send without end, so that an admin can still
 * revoke a token or remove a node. When the log has almost no room left, it also refuses what the cluster writes by
 * itself. The agent adds what only it can know, in agent/src/admission/reserves.ts.
 *
 * Pure. The fact is absent while there is space.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import {
  type Control,
  type Draft,
  type EntryBodies,
  isAdminActor,
  isShippedRole,
  isUnreachable
} from '@hivemind/control'
import type { Publication } from '@hivemind/feed'
import { hasQuorum, stalledMembers } from '@hivemind/raft'
import { errorOf } from '../errors.ts'
import type { Kernel, Requester } from '../state.ts'
import { appliedConfiguration, appliedVoters } from './applied-configuration.ts'
import { isKnownCommand } from './in-flight-commands.ts'

const KEY = 'low-space'

/** Each is worse than the one before. `last` means that the log has reached the last part of the reserve. */
export type SpaceLevel = 'enough' | 'low' | 'tight' | 'last'
export type Shortage = Exclude<SpaceLevel, 'enough'>
const FACT_VALUES = { low: 1, tight: 2, last: 3 } as const

export const spaceFact = (level: SpaceLevel): Publication => ({
  key: KEY,
  value: level === 'enough' ? null : Uint8Array.of(FACT_VALUES[level])
})

const isLow = ({ feed }: Kernel, id: NodeId, level: Shortage = 'low'): boolean =>
  feed.stored
    .get(id)
    ?.contents.facts.some(({ key, value }) => key === KEY && (value?.[0] ?? 0) >= FACT_VALUES[level]) === true

const nameOf = ({ control }: Kernel, id: NodeId): string => control.members.get(id)?.name ?? id

/** The names of all voters that are low on space. */
export const lowVoters = (kernel: Kernel): readonly string[] =>
  appliedVoters(kernel.control)
    .filter(id => isLow(kernel, id))
    .map(id => nameOf(kernel, id))

/**
 * The names of the voters that are low on space, if every quorum needs one of them; otherwise none. The space of an
 * unreachable or stalled voter helps nobody.
 */
export function votersShortOfSpace(kernel: Kernel, level: Shortage = 'low'): readonly string[] {
  const { control } = kernel
  const low = lowVoters(kernel)
  if (low.length === 0) return []
  const stalled = stalledMembers(kernel.raft)
  const hasSpace = (id: NodeId): boolean =>
    !isLow(kernel, id, level) && !isUnreachable(control, id) && !stalled.includes(id)
  return hasQuorum(appliedConfiguration(control), hasSpace) ? [] : low
}

/** What a node that does not vote, or a role, can write any number of times. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'resource-created',
  'resource-changed',
  'key-claimed',
  'member-drained',
  'member-leaving'
])
/** Its other writes are far smaller, unless a modified agent has padded them. */
const REPORT_CHARACTERS_MAX = 8 * 1024
/** What agents write by themselves for as long as the cluster runs. They try again when it is refused. */
const ROUTINE: ReadonlySet<string> = new Set([
  'consumer-checkpointed',
  'consumer-succeeded',
  'member-torn-down',
  'task-begun',
  'task-reported',
  'cron-ticked'
])

/** Removals are limited by what exists. */
export const isRemoval = (type: string): boolean => /-(removed|released|revoked|cancelled|disabled|left)$/.test(type)

/**
 * The shortage from which a write is refused; null for none.
 *
 * @param draft - it may be malformed
 * @param mayBeInBatch - whether a role with consumers may be applying events. It must be able to finish them, because
 *   a handler that fails would send its mail again. Only the role's own agent knows that for sure.
 */
export function refusedFrom(
  control: Control,
  { type, body, actor }: Draft,
  { isVoter, mayBeInBatch }: { readonly isVoter: boolean; readonly mayBeInBatch: boolean }
): Shortage | null {
  const { role: name = '', fact } = Object(body) as Partial<EntryBodies['role-wrote']>
  const isOfRole = type === 'role-wrote'
  const written = isOfRole ? (fact?.type ?? '') : type
  const role = isOfRole ? control.roles.get(name) : undefined
  const isForAdmin = isAdminActor(control, actor)
  if (isShippedRole(role)) return isRemoval(written) || isForAdmin ? null : 'last'
  const isRepeatable = REPEATABLE.has(written) && (!isVoter || (isOfRole && !isForAdmin))
  const isPadded = !isVoter && (JSON.stringify(body)?.length ?? 0) > REPORT_CHARACTERS_MAX
  if (written === 'event-appended' || isRepeatable || isPadded)
    return mayBeInBatch && role?.consumes !== undefined ? 'tight' : 'low'
  return ROUTINE.has(type) ? 'last' : null
}

/** Why the leader refuses a whole request; null if it has the space. What is in the log already is never refused. */
export function spaceError(kernel: Kernel, requester: Requester, drafts: readonly Draft[]): ErrorDetails | null {
  const short = requester.type === 'own' ? [] : votersShortOfSpace(kernel)
  if (short.length === 0) return null
  const isVoter = requester.type !== 'peer' || kernel.control.voters.includes(requester.peer)
  const reached = (['low', 'tight', 'last'] as const).filter(level => votersShortOfSpace(kernel, level).length > 0)
  const isRefused = (draft: Draft): boolean => {
    const from = refusedFrom(kernel.control, draft, { isVoter, mayBeInBatch: true })
    return from !== null && reached.includes(from) && !isKnownCommand(kernel, draft)
  }
  return drafts.some(isRefused) ? lowSpaceError(short) : null
}

export const lowSpaceError = (voters: readonly string[]): ErrorDetails =>
  errorOf('HIVE_LOW_SPACE', `${shortageText(voters)}, so the remaining space is kept for the changes of admins`)

export const shortageText = (voters: readonly string[]): string =>
  voters.length === 1
    ? `the disk of voter ${voters[0]} is nearly full`
    : `the disks of voters ${voters.toSorted().join(', ')} are nearly full`
