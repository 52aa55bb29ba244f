/**
 * The leader writes an addition to the log (stored.ts) only when every member understands it, as one of 0.1.8 may not.
 *
 * A member that does not know an entry type keeps the entry and counts it, so its state lacks the effect for good, also
 * after its upgrade, and differs from that of all others. That holds for plain members as for voters: they serve the
 * state to roles, and to nodes that join. So one member of an older release holds an addition back, reachable or not.
 *
 * Pure.
 */
import { type ErrorDetails, isOlder } from '@hivemind/base'
import { errorOf } from './errors.ts'
import type { Control } from './state.ts'
import { ADDITIONS, additionsIn, type Content, NEW_CAPABILITIES, type Owners, TASK_FAILOVER } from './stored.ts'

/** An addition that is not written yet, and the names of the members that must be upgraded first. */
export interface HeldBack {
  readonly name: string
  readonly since: string
  readonly behind: readonly string[]
}

type Members = Pick<Control, 'members'>

const namesBehind = ({ members }: Members, since: string): string[] =>
  [...members.values()]
    .filter(({ version }) => isOlder(version, since))
    .map(({ name }) => name)
    .sort()

/** Whether no member runs an older release. */
export const everyoneRuns = (control: Members, release: string): boolean => namesBehind(control, release).length === 0

export const supportsTaskFailover = (control: Members): boolean => everyoneRuns(control, TASK_FAILOVER.since)

/** The capabilities that a manifest must not have until every member is upgraded. */
export const heldBackCapabilities = (control: Members): readonly string[] =>
  NEW_CAPABILITIES.flatMap(({ since, capabilities }) => (everyoneRuns(control, since) ? [] : capabilities))

export const heldBack = (control: Members, additions = ADDITIONS): readonly HeldBack[] =>
  additions
    .map(({ name, since }) => ({ name, since, behind: namesBehind(control, since) }))
    .filter(({ behind }) => behind.length > 0)

const NAMES_SHOWN = 5

/** Leader: the error for an entry that some member would not understand. */
export function checkUnderstood(control: Members & Owners, entry: Content, additions = ADDITIONS): ErrorDetails | null {
  const [first] = heldBack(control, additionsIn(control, entry, additions))
  if (first === undefined) return null
  const { name, since, behind } = first
  const more = behind.length > NAMES_SHOWN ? ` and ${behind.length - NAMES_SHOWN} more` : ''
  const names = `${behind.slice(0, NAMES_SHOWN).join(', ')}${more}`
  return errorOf(
    'HIVE_UPGRADE_PENDING',
    `${name} needs release ${since} on every node, and an older one runs on ${names}`
  )
}
