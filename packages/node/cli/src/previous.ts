/** What the commands do only for agents of the previous release. */
import type { Client, Role } from '@hivemind/api'
import { isActor } from '@hivemind/api/internal'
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

const PARALLEL_READS = 32

/** An agent of 0.1.8 cannot search a list of entries, so each is read. @returns those that the actor wrote */
export async function writtenAtOlderAgent(
  client: Client,
  actor: string,
  indexes: readonly number[]
): Promise<number[]> {
  const ifWritten = async (index: number): Promise<number[]> => {
    try {
      return isActor((await client.call('log-show', { params: { index } })).item.actor ?? '', actor) ? [index] : []
    } catch (error) {
      if (error instanceof HivemindError && ['HIVE_LOG_COMPACTED', 'HIVE_NOT_FOUND'].includes(error.code)) return []
      throw error
    }
  }
  const written: number[] = []
  for (let at = 0; at < indexes.length; at += PARALLEL_READS)
    written.push(...(await Promise.all(indexes.slice(at, at + PARALLEL_READS).map(ifWritten))).flat())
  return written
}
