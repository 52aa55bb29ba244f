/** Who an entry names when a role writes it for a caller: `person:ann@b via role:accounts@a`. */
import type { Index } from '@hivemind/base'
import type { Control, Task } from '@hivemind/control'
import type { Origin } from '@hivemind/role/protocol'
import { decodeEnvelope } from '@hivemind/wire'
import type { EventHistoryNeeds } from './event-history.ts'

const VIA = ' via '
/** Bytes of the actor of an entry. */
const ACTOR_MAX = 256
/** Longest caller before the name of its node. */
const WHO_MAX = 128

/** A caller with the node that it came from, which is known for certain. Its name cannot pose as another node. */
export const authorAt = (who: string, node: string): string =>
  `${who.replace(/[^\x21-\x7e]|@/g, '_').slice(0, WHO_MAX)}@${node}`

/** The two parts of `authorAt`, as the audit log has them. */
export function callerIn (author: string): { readonly actor: string, readonly from: string } {
  const [actor = '', from = ''] = author.split('@')
  return { actor, from }
}

/** The actor of an entry that `writer` writes, for an author or by itself. */
export const actorFor = (author: string | undefined, writer: string): string => author === undefined || author === ''
  ? writer
  : author.replace(/[^\x20-\x7e]/g, '_').slice(0, ACTOR_MAX - VIA.length - writer.length) + VIA + writer

/** Who ordered a task, and why: for a tick, who added its cron job. The reason is unknown once the log is cut. */
export async function originOfTask (
  { storage: { wal } }: EventHistoryNeeds, { jobs }: Pick<Control, 'jobs'>, task: Task
): Promise<Origin> {
  const isTick = /^leader(@|$)/.test(task.actor) && task.cause.startsWith('cron ')
  const { actor: author, addedIndex } = (isTick ? jobs.get(task.cause.slice('cron '.length)) : undefined) ?? task
  const reasonAt = async (index: Index): Promise<string | undefined> => {
    const [entry] = index < wal.first() ? [] : await wal.read(index, index, 1)
    return entry === undefined ? undefined : decodeEnvelope(entry.payload)?.reason
  }
  return { author: author || undefined, reason: await reasonAt(addedIndex).catch(() => undefined) }
}
