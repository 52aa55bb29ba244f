/**
 * Keeps the last space on the voters' disks for admins. A voter whose disk is nearly full says so in a host fact. While
 * no majority has space, the leader refuses the writes that anybody can send without end, so that an admin can still
 * revoke a token or remove a node.
 *
 * Pure. The fact is absent while there is space, and so a voter of 0.1.6 counts as having some.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import { type Control, type Draft, type EntryBodies, isShippedRole, isUnreachable } from '@hivemind/control'
import type { Publication } from '@hivemind/feed'
import { hasQuorum, stalledMembers } from '@hivemind/raft'
import { errorOf } from '../errors.ts'
import type { Kernel, Requester } from '../state.ts'
import { appliedConfiguration, appliedVoters } from './applied-configuration.ts'
import { isKnownCommand } from './in-flight-commands.ts'

const KEY = 'low-space'

export const spaceFact = (isLow: boolean): Publication => ({ key: KEY, value: isLow ? Uint8Array.of(1) : null })

const isLow = ({ feed }: Kernel, id: NodeId): boolean =>
  feed.stored.get(id)?.contents.facts.some(({ key, value }) => key === KEY && value !== null) === true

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
export function votersShortOfSpace(kernel: Kernel): readonly string[] {
  const { control } = kernel
  const low = lowVoters(kernel)
  if (low.length === 0) return []
  const stalled = stalledMembers(kernel.raft)
  const hasSpace = (id: NodeId): boolean => !isLow(kernel, id) && !isUnreachable(control, id) && !stalled.includes(id)
  return hasQuorum(appliedConfiguration(control), hasSpace) ? [] : low
}

/** What a node that does not vote can write any number of times. Removals are limited by what exists. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'resource-created',
  'resource-changed',
  'key-claimed',
  'member-drained'
])
/** Its other writes are far smaller, unless a modified agent has padded them. */
const REPORT_CHARACTERS_MAX = 8 * 1024

/** @param draft - it may be malformed */
function needsSpace(control: Control, isVoter: boolean, { type, body }: Draft): boolean {
  const { role = '', fact } = Object(body) as Partial<EntryBodies['role-wrote']>
  if (type === 'role-wrote' && isShippedRole(control.roles.get(role))) return false
  const written = type === 'role-wrote' ? (fact?.type ?? '') : type
  if (written === 'event-appended') return true
  return !isVoter && (REPEATABLE.has(written) || (JSON.stringify(body)?.length ?? 0) > REPORT_CHARACTERS_MAX)
}

/** Why the leader refuses a whole request; null if it has the space. What is in the log already is never refused. */
export function spaceError(kernel: Kernel, requester: Requester, drafts: readonly Draft[]): ErrorDetails | null {
  const short = requester.type === 'own' ? [] : votersShortOfSpace(kernel)
  if (short.length === 0) return null
  const isVoter = requester.type !== 'peer' || kernel.control.voters.includes(requester.peer)
  if (!drafts.some(draft => needsSpace(kernel.control, isVoter, draft) && !isKnownCommand(kernel, draft))) return null
  return lowSpaceError(short)
}

export const lowSpaceError = (voters: readonly string[]): ErrorDetails =>
  errorOf('HIVE_LOW_SPACE', `${shortageText(voters)}, so the remaining space is kept for the changes of admins`)

export const shortageText = (voters: readonly string[]): string =>
  voters.length === 1
    ? `the disk of voter ${voters[0]} is nearly full`
    : `the disks of voters ${voters.toSorted().join(', ')} are nearly full`
