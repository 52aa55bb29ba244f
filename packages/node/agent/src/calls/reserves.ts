/** Keeps the last part of the cluster's registry, tasks, cron jobs and disk space for admins and roles. Pure. */
import { HivemindError, LIMITS, type Stock, stockRefusal } from '@hivemind/base'
import { type Control, type Draft, type EntryBodies, errorFromCode } from '@hivemind/control'
import { lowSpaceError } from '@hivemind/kernel'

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

/** Check the entry of a caller who is no admin. @throws {HivemindError} HIVE_LOW_SPACE */
export function checkDiskReserve(node: { votersShortOfSpace(): readonly string[] }, { type }: Draft): void {
  const voters = REPEATABLE.has(type) ? node.votersShortOfSpace() : []
  if (voters.length > 0) throw new HivemindError(lowSpaceError(voters))
}
