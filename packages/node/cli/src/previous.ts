/** What the commands do only for agents of the previous release. */
import type { Client, Role } from '@hivemind/api'
import { HivemindError, isOlder, type Loss } from '@hivemind/base'

/** Whether the agent refuses a newer field. Release 0.1.8 knows neither `reset`, `rollback` nor `accept` for roles. */
export const lacksField = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_API_BAD_REQUEST'

/** An agent of 0.1.8 knows no successors, and does not refuse a version that leaves events without a reader. */
export async function skipsOfOlderAgent(
  client: Client,
  { name: role, consumes = [] }: Role,
  next: ReadonlyArray<{ readonly name: string; readonly events: readonly string[] }>
): Promise<Loss[]> {
  const losses = consumes.flatMap(({ name, events }): Loss[] => {
    const skipped = events.filter(type => !next.some(one => one.name === name && one.events.includes(type)))
    const text = `stops the consumer ${name} of ${role} from reading ${skipped.join(', ')}`
    const remedy = 'To rename a consumer, upgrade the cluster first.'
    return skipped.length === 0 ? [] : [{ kind: 'skips', name: `${role}/${name}`, text, remedy }]
  })
  return losses.length > 0 && isOlder((await client.call('status')).item.agent.version, '0.1.9') ? losses : []
}
