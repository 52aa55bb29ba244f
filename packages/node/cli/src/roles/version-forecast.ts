/** What a role loses with another version of its code. The lines are for `announce`. */

import type { Client, Role } from '@hivemind/api'
import { canonical, type DeclaredImpact, LIMITS, type Warning } from '@hivemind/base'
import { isRow } from '@hivemind/command/roles'
import { skipsOfOlderAgent } from '../previous.ts'
import { warningOf } from '../warning-types.ts'
import { jobsLosingAction } from './cron-forecast.ts'
import { asEmpty } from './forecast.ts'

type Settings = Role['config']

/** A role as the agent has tried or written it. Agents of earlier releases leave out some fields. */
export interface NextVersion {
  readonly name: string
  readonly version: string
  readonly config?: Settings | undefined
  /** What the agent has found about its events. */
  readonly warnings?: readonly string[] | undefined
  readonly actions?: readonly string[] | undefined
  readonly consumers?:
    | ReadonlyArray<{
        readonly name: string
        readonly events: readonly string[]
        readonly continues?: readonly string[] | undefined
      }>
    | undefined
}

/** The cron jobs, open tasks and consumers for which the next version has no code. */
export const workLosingCode = async (
  client: Client,
  role: Role,
  { version, actions, consumers }: NextVersion
): Promise<readonly DeclaredImpact[]> => [
  ...(actions === undefined ? [] : await jobsLosingAction(client, role.name, actions)),
  ...(actions === undefined ? [] : await tasksLosingAction(client, role, version, actions)),
  ...(consumers === undefined ? [] : await skipsOfOlderAgent(client, role, consumers))
]

async function tasksLosingAction(
  client: Client,
  role: Role,
  version: string,
  actions: readonly string[]
): Promise<readonly Warning[]> {
  if (role.actions.every(({ name }) => actions.includes(name))) return []
  const query = { state: 'open', role: role.name, limit: LIMITS.tasksMax } as const
  const { items } = await client.call('task-list', { query }).catch(asEmpty)
  const lost = Map.groupBy(
    items.filter(({ action }) => !actions.includes(action)),
    ({ action }) => action
  )
  return [...lost].map(([action, tasks]) => {
    const which = tasks.length === 1 ? `the open task ${tasks[0]?.id}` : `${tasks.length} open tasks`
    return warningOf('work-stops', `breaks ${which}, because ${role.name} ${version} has no action ${action}`)
  })
}

/**
 * The settings that lose their value without the user's order.
 *
 * @param asked - the settings that the user wants; those that differ from the present ones are changed on purpose
 */
export function settingsLosingValue(
  { name, config }: Role,
  asked: Settings,
  { version, config: next }: NextVersion
): Warning[] {
  if (next === undefined) return []
  return lostValues([], config, asked, next).map(({ key, before, after }) =>
    warningOf(
      'setting-dropped',
      after === undefined
        ? `drops the setting ${key}=${JSON.stringify(before)}, which ${name} ${version} will not have`
        : `changes the setting ${key} of ${name} from ${JSON.stringify(before)} to ${JSON.stringify(after)}`
    )
  )
}

interface LostValue {
  readonly key: string
  readonly before: unknown
  readonly after: unknown
}

const fieldOf = (value: unknown, name: string): unknown =>
  isRow(value) && Object.hasOwn(value, name) ? value[name] : undefined

function lostValues(path: readonly string[], before: unknown, asked: unknown, after: unknown): LostValue[] {
  if (isRow(before) && isRow(after)) {
    return Object.entries(before).flatMap(([name, value]) =>
      lostValues([...path, name], value, fieldOf(asked, name), fieldOf(after, name))
    )
  }
  const isNamed = asked === undefined || canonical(asked) !== canonical(before)
  return isNamed || isKept(before, after) ? [] : [{ key: path.join('.'), before, after }]
}

/** New defaults take nothing away, also in the items of a list. */
function isKept(before: unknown, after: unknown): boolean {
  if (Array.isArray(before) && Array.isArray(after))
    return before.length === after.length && before.every((item, at) => isKept(item, after[at]))
  if (!isRow(before) || !isRow(after)) return before === after
  return Object.entries(before).every(([name, value]) => isKept(value, fieldOf(after, name)))
}
