/** What has become of the consumers that a change of a role has removed, replaced or brought back. */
import type { Client, ConsumerBacklog, Role } from '@hivemind/api'
import { eventSpanText, HivemindError, isNodeEventType, shellWord } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { lacksRoute } from '../compat.ts'

/** An agent of an earlier release knows none. */
export async function backlogsOf(client: Client, name: string, unread = false): Promise<readonly ConsumerBacklog[]> {
  try {
    return (await client.call('role-backlogs', { params: { name }, query: unread ? { unread: 'true' } : {} })).items
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}

const subjectOf = ({ consumer, node }: ConsumerBacklog): string =>
  `the consumer ${consumer}${node === null ? '' : ` on ${node}`}`

/** A consumer that waits has these events in its own text. */
function skippedText(backlog: ConsumerBacklog): string[] {
  const { consumer, skipped, successors, wait } = backlog
  if (backlog.isUnknown)
    return [`${subjectOf(backlog)} may have skipped events. Once that node answers, hivemind role show lists them.`]
  if (skipped === null || wait !== null) return []
  return [
    `${subjectOf(backlog)} stopped before ${eventSpanText(skipped)}, and ${successors[0]} began after them. They ` +
      'were skipped, unless it applied them just before a crash. To apply them, update the role so that the ' +
      `consumer is called ${consumer} again, and follow the advice of that update.`
  ]
}

function waitText(role: string, backlog: ConsumerBacklog): string[] {
  const { consumer, node, wait } = backlog
  if (wait === null) return []
  const seek = (to: number | string): string =>
    `hivemind role seek ${role} ${consumer} --to ${to}${node === null ? '' : ` --node ${shellWord(node)}`}`
  const lines = [`${subjectOf(backlog)} waits for an admin: ${wait.reason}.`]
  if (wait.unreadFrom !== null)
    lines.push(`  Unless you have already handled its unread events, apply them first: ${seek(wait.unreadFrom)}`)
  return [[...lines, `  To continue, run: ${seek(wait.offer ?? 'next')}`].join('\n')]
}

/** For `role show`. Events that the log has dropped are left out, because they cannot be applied any more. */
export const handoverNotes = (role: string, backlogs: readonly ConsumerBacklog[]): string[] =>
  backlogs.flatMap(backlog => [
    ...(backlog.skipped?.count === 0 ? [] : skippedText(backlog)),
    ...waitText(role, backlog)
  ])

/** @param sinceIndex - entries that were skipped by an earlier change have been reported already */
export async function reportHandovers(context: Context, role: string, sinceIndex: number): Promise<void> {
  const client = await context.client()
  const { items } = await client
    .call('role-backlogs', { params: { name: role }, query: {} })
    .catch((error: unknown) => {
      if (!(error instanceof HivemindError)) throw error
      if (!lacksRoute(error))
        context.progress.print(`warning: skipped events could not be listed; see them with: hivemind role show ${role}`)
      return { items: [] }
    })
  for (const backlog of items) {
    const isNews = (backlog.changedIndex ?? 0) > sinceIndex
    for (const line of [...(isNews ? skippedText(backlog) : []), ...waitText(role, backlog)])
      context.progress.print(`warning: ${line}`)
  }
}

/** Events that are further back were hardly meant for a new role. */
const RECENT_ENTRIES = 1_000

/** Name a recent event that each consumer of a new role skips, as when its producer was started first. */
export async function reportEarlierEvents(context: Context, role: string, enabledIndex: number): Promise<void> {
  const client = await context.client()
  const { items: roles } = await client.call('role-list', {})
  const { consumes = [] } = roles.find(({ name }) => name === role) ?? {}
  const range = { from: Math.max(1, enabledIndex - RECENT_ENTRIES), through: enabledIndex, limit: 1 }
  const search = async (event: string) =>
    (await client.call('log-search', { query: { ...range, event, preview: 'true' } }).catch(() => null))?.items ?? []
  // A role that has been renamed is told about the events of its predecessor.
  if ((await backlogsOf(client, role)).some(backlog => skippedText(backlog).length > 0)) return
  for (const { name, events } of consumes.filter(({ from, resumes }) => from === 'now' && !resumes)) {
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

/** What `role disable` leaves unread. The lines are for `announce`. */
export async function unreadByDisabling(client: Client, { name, consumes }: Role): Promise<string[]> {
  if (consumes === undefined) return []
  return (await backlogsOf(client, name, true)).flatMap(backlog =>
    backlog.unread === null
      ? []
      : `stops ${subjectOf(backlog)} while it still has ${eventSpanText(backlog.unread)} to read`
  )
}
