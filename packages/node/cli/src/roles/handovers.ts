/** What has become of the consumers that a change of a role has removed, replaced or brought back. */
import type { Client, ConsumerBacklog, Role } from '@hivemind/api'
import { eventSpanText, HivemindError, shellWord } from '@hivemind/base'
import type { Context } from '@hivemind/command'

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
export function skippedText(backlog: ConsumerBacklog): string[] {
  const { consumer, skipped, successors, wait } = backlog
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
    lines.push(`  Unless you have made up for the events that it had left, apply them first: ${seek(wait.unreadFrom)}`)
  return [[...lines, `  To continue, run: ${seek(wait.offer ?? 'next')}`].join('\n')]
}

/** @param sinceIndex - entries that were skipped by an earlier change have been reported already */
export async function reportHandovers(context: Context, role: string, sinceIndex: number): Promise<void> {
  for (const backlog of await backlogsOf(await context.client(), role)) {
    const isNews = (backlog.changedIndex ?? 0) > sinceIndex
    for (const line of [...(isNews ? skippedText(backlog) : []), ...waitText(role, backlog)])
      context.progress.print(`warning: ${line}`)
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
