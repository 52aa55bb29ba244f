/**
 * Keeps the last part of the cluster's registry, tasks, cron jobs and disk space for admins. The leader guards the disk
 * too (kernel/src/consensus/disk-space.ts), but knows neither the caller of a write nor what a role is doing. Pure.
 */
import { type ErrorDetails, HivemindError, LIMITS, type Stock, stockRefusal } from '@hivemind/base'
import {
  type ConsumerSpec,
  type Control,
  type Draft,
  type EntryBodies,
  errorFromCode,
  isShippedRole,
  type Role
} from '@hivemind/control'
import { isRemoval, lowSpaceError, refusedFrom, type Shortage } from '@hivemind/kernel'

type Applied = Readonly<Pick<Control, 'resources' | 'definitionBytes' | 'keys' | 'jobs' | 'pending'>>
type Content = Pick<Draft, 'type' | 'body'>

interface Demand extends Stock {
  readonly code: string
}

const sizeOf = (definition: unknown): number => JSON.stringify(definition)?.length ?? 0

/** The amounts that an entry raises. */
function demandsOf(control: Applied, { type, body }: Content): Demand[] {
  const more = (added: number, present: number, all: number, unit: string, code: string): Demand[] =>
    added > 0 ? [{ used: present + added, all, unit, code }] : []
  const moreKeys = (added: number): Demand[] =>
    more(added, control.keys.size, LIMITS.keysMax, 'unique keys', 'HIVE_KEY_LIMIT')
  switch (type) {
    case 'key-claimed':
      return moreKeys(1)
    case 'cron-added':
      return more(1, control.jobs.size, LIMITS.jobsMax, 'cron jobs', 'HIVE_CRON_LIMIT')
    case 'task-added':
      return more(1, control.pending.size, LIMITS.tasksMax, 'unfinished tasks', 'HIVE_TASK_LIMIT')
    case 'resource-created':
    case 'resource-changed': {
      const { id, definition, keys } = body as EntryBodies[typeof type]
      const before = control.resources.get(id)
      const count = before === undefined ? 1 : 0
      const bytes = sizeOf(definition) - sizeOf(before?.definition)
      const code = 'HIVE_RESOURCE_LIMIT'
      return [
        ...more(count, control.resources.size, LIMITS.resourcesMax, 'resources', code),
        ...more(bytes, control.definitionBytes, LIMITS.definitionBytesSumMax, 'bytes of definitions', code),
        ...moreKeys(count + keys.length - (before?.keys.length ?? 0)) // Its name is a key too.
      ]
    }
    default:
      return []
  }
}

/** Check the entry of a caller who is no admin. @throws {HivemindError} with the code that the limit itself has */
export function checkReserves(control: Applied, draft: Content): void {
  for (const demand of demandsOf(control, draft)) {
    const message = stockRefusal(demand, { isAdmin: false })
    if (message !== null) throw new HivemindError(errorFromCode(demand.code, message))
  }
}

/** What an operator can write any number of times. The leader refuses events itself, but does not know the caller. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'resource-created',
  'resource-changed',
  'key-claimed',
  'task-added',
  'cron-added'
])

export interface SpaceSource {
  /** The voters whose disks are nearly full, if every quorum needs one of them; otherwise none. */
  votersShortOfSpace(level?: Shortage): readonly string[]
}

/** Check the entry of a caller who is no admin. @throws {HivemindError} HIVE_LOW_SPACE */
export function checkDiskReserve(node: SpaceSource, { type }: Draft): void {
  const voters = isRemoval(type) ? [] : node.votersShortOfSpace(REPEATABLE.has(type) ? 'low' : 'last')
  if (voters.length > 0) throw new HivemindError(lowSpaceError(voters))
}

/** Why a role cannot write this while it applies no events; null if it can. */
export function roleSpaceError(node: SpaceSource, control: Control, drafts: readonly Draft[]): ErrorDetails | null {
  const isGuarded = drafts.some(draft => refusedFrom(control, draft, { isVoter: true, mayBeInBatch: false }) === 'low')
  const voters = isGuarded ? node.votersShortOfSpace() : []
  return voters.length > 0 ? lowSpaceError(voters) : null
}

/**
 * The voters for whose space a consumer must wait before it gets another batch. Its backlog could otherwise use up the
 * reserve with its writes, and `each` repeats its effects if its checkpoints cannot be written.
 */
export function votersAwaitedBy(node: SpaceSource, role: Role, { each }: ConsumerSpec): readonly string[] {
  const mayWrite = Object.values(role.proposes).some(names => names.length > 0)
  return each === true || (mayWrite && !isShippedRole(role)) ? node.votersShortOfSpace() : []
}
