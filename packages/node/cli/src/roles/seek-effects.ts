/** What `role seek` makes a consumer repeat or skip. */
import type { Client, RoleConsumer } from '@hivemind/api'
import { type EventSpan, eventSpanText } from '@hivemind/base'
import { asEmpty } from './forecast.ts'
import { backlogsOf } from './handovers.ts'

export type Destination = 'next' | 'oldest' | 'end' | number

interface Seek {
  readonly consumer: string
  readonly to: Destination
  readonly node: string | undefined
}

/** A consumer on one of its holders. */
export interface Reader extends Pick<RoleConsumer, 'position' | 'entry'> {
  /** Such as "mail on a". */
  readonly subject: string
  /** A store refuses a repetition itself. */
  readonly hasStore: boolean
  readonly unread: EventSpan | null
}

/** The effect in general terms, for a question, and for a holder that does not tell its position. */
export function generalEffect(to: Destination): string {
  if (to === 'next') return 'skip what blocks it'
  if (to === 'end') return 'skip all events so far'
  return `continue from ${to === 'oldest' ? 'the oldest event' : `entry ${to}`}, which can repeat or skip events`
}

/** @returns a line that completes "this ..."; null if no event is repeated or skipped. Pure. */
export function effectOn({ subject, hasStore, position, entry, unread }: Reader, to: Destination): string | null {
  if (to === 'next') return `makes ${subject} ${entry === null ? generalEffect(to) : `skip entry ${entry}`}`
  if (to === 'end') return unread && `makes ${subject} skip ${eventSpanText(unread)}`
  const last = Number.parseInt(position ?? '0', 10)
  if (to === 'oldest')
    return hasStore || last === 0 ? null : `makes ${subject} apply all its events up to entry ${last} a second time`
  if (to <= last) return hasStore ? null : `makes ${subject} apply the events in entries ${to} to ${last} a second time`
  return unread === null || to <= unread.first
    ? null
    : `makes ${subject} skip the events in entries ${unread.first} to ${to - 1}`
}

/** The lines are for `announce`. */
export async function effectsOfSeeking(client: Client, name: string, { consumer, to, node }: Seek): Promise<string[]> {
  const [roles, holders, backlogs] = await Promise.all([
    client.call('role-list', {}),
    client.call('role-nodes', { params: { name }, query: node === undefined ? {} : { on: node } }).catch(asEmpty),
    backlogsOf(client, name, true)
  ])
  const spec = roles.items.find(role => role.name === name)?.consumes?.find(one => one.name === consumer)
  if (spec === undefined) return []
  const effects = holders.items.flatMap(({ node: holder, here }) => {
    const status = here?.consumers?.find(one => one.name === consumer)
    // What a replaced consumer has not read includes the work of its successors.
    if (status === undefined || status.state === 'replaced') return []
    const { unread = null } = backlogs.find(one => one.consumer === consumer && (one.node ?? holder) === holder) ?? {}
    return [effectOn({ ...status, subject: `${consumer} on ${holder}`, hasStore: spec.resumes, unread }, to)]
  })
  return effects.length === 0 ? [`makes ${consumer} ${generalEffect(to)}`] : effects.filter(effect => effect !== null)
}
