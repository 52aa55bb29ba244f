/** Says where the consumers of a changed role begin. */
import type { Client, ConsumerBacklog } from '@hivemind/api'
import { HivemindError, isNodeEventType } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { NextVersion } from './version-forecast.ts'

/** An agent of an earlier release knows none. */
export async function backlogsOf(client: Client, name: string, unread = false): Promise<readonly ConsumerBacklog[]> {
  try {
    return (await client.call('role-backlogs', { params: { name }, query: unread ? { unread: 'true' } : {} })).items
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}

export function reportSuccessors(context: Context, { consumers = [] }: Pick<NextVersion, 'consumers'>): void {
  for (const { name, continues } of consumers)
    if (continues !== undefined) context.progress.hint(`(the consumer ${name} takes over from ${continues.join(', ')})`)
}

/** Events that are further back were hardly meant for a new role. */
const RECENT_ENTRIES = 1_000

/** Name a recent event that each consumer of a new role skips, as when its producer was started first. */
export async function reportEarlierEvents(
  context: Context,
  { name: role, consumers = [] }: Pick<NextVersion, 'name' | 'consumers'>,
  enabledIndex: number
): Promise<void> {
  const client = await context.client()
  const { items: roles } = await client.call('role-list', {})
  const { consumes = [] } = roles.find(({ name }) => name === role) ?? {}
  const range = { from: Math.max(1, enabledIndex - RECENT_ENTRIES), through: enabledIndex, limit: 1 }
  const search = async (event: string) =>
    (await client.call('log-search', { query: { ...range, event, preview: 'true' } }).catch(() => null))?.items ?? []
  for (const { name, events } of consumes.filter(({ from, resumes }) => from === 'now' && !resumes)) {
    if (consumers.some(one => one.name === name && one.continues !== undefined)) continue
    const appended = events.filter(type => !isNodeEventType(type))
    const [latest] = (await Promise.all(appended.map(search))).flat().filter(({ outcome }) => outcome !== 'refused')
    if (latest !== undefined)
      context.progress.hint(
        `(the consumer ${name} gets only new events, and not earlier ones such as the ${latest.type} in entry ` +
          `${latest.index}. To apply the events from that entry on: hivemind role seek ${role} ${name} ` +
          `--to ${latest.index}; or all that the log has, with --to oldest)`
      )
  }
}
