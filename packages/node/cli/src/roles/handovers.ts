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

export function skippedText({ consumer, node, skipped, successors }: ConsumerBacklog): string[] {
  if (skipped === null) return []
  return [
    `the consumer ${consumer} on ${node} stopped before ${eventSpanText(skipped)}, and ${successors[0]} began after ` +
      'them. Check which of these events lack their effects, and append those again.'
  ]
}

function waitText(role: string, { consumer, node, wait }: ConsumerBacklog): string[] {
  if (wait === null) return []
  return [
    `the consumer ${consumer} on ${node} waits for an admin: ${wait.reason}. To continue, run: ` +
      `hivemind role seek ${role} ${consumer} --to ${wait.offer ?? 'next'} --node ${shellWord(node)}`
  ]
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
  return (await backlogsOf(client, name, true)).flatMap(({ consumer, node, unread }) =>
    unread === null
      ? []
      : `stops the consumer ${consumer} on ${node} while it still has ${eventSpanText(unread)} to read`
  )
}
