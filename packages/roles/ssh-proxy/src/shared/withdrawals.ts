/**
 * Broadcasts that end the access of users at once, before the log has reached a node.
 *
 * A broadcast can only take access away. The log stays the truth: it counts as soon as it contains the change.
 */
import type { Context, ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import type { User } from './user.ts'

/** Topic of the broadcasts. */
export const WITHDRAWN = 'ssh-user-withdrawn'
/** Users in one broadcast: it has at most 16 KiB. */
const USERS_MAX = 200
/** A broadcast that the log has not confirmed expires after this time, unless the log cannot arrive. */
const HINT_MS = 60_000

const hints = z.array(z.object({ id: z.string().max(64), version: z.int().min(1) })).max(USERS_MAX)

/** Tell all nodes about users who were disabled or removed. It may be lost, and the log follows. */
export async function announceWithdrawn(
  users: readonly Pick<ResourceRow, 'id' | 'version'>[],
  { broadcast, log }: Pick<Context<unknown>, 'broadcast' | 'log'>
): Promise<void> {
  for (let from = 0; from < users.length; from += USERS_MAX) {
    try {
      await broadcast(
        WITHDRAWN,
        users.slice(from, from + USERS_MAX).map(({ id, version }) => ({ id, version }))
      )
    } catch (error) {
      return log(
        'debug',
        `cannot broadcast disabled users; other nodes will learn of them from the log: ${(error as Error).message}`
      )
    }
  }
}

export class Withdrawals {
  /** By the id of the user: the version of the resource that withdraws the access, and when this was heard. */
  readonly #heard = new Map<string, { readonly version: number; readonly at: number }>()

  /** @returns names of users that must lose access now. @throws {ZodError} for an invalid value */
  receive(value: unknown, rows: ReadonlyMap<string, ResourceRow>, now: number): ReadonlySet<string> {
    const news = hints.parse(value).filter(({ id, version }) => (rows.get(id)?.version ?? Infinity) < version)
    for (const { id, version } of news) this.#heard.set(id, { version, at: now })
    return new Set(news.flatMap(({ id }) => rows.get(id)?.name ?? []))
  }

  /** The users as they are with the changes that the log does not contain yet. */
  apply(
    users: readonly User[],
    rows: ReadonlyMap<string, ResourceRow>,
    { degraded, behind = false }: { readonly degraded: boolean; readonly behind?: boolean },
    now: number
  ): readonly User[] {
    for (const [id, { version, at }] of this.#heard)
      if ((rows.get(id)?.version ?? Infinity) >= version || (!degraded && !behind && Math.abs(now - at) > HINT_MS))
        this.#heard.delete(id)
    if (this.#heard.size === 0) return users
    return users.map(user => (this.#heard.has(user.id) ? { ...user, enabled: false, reason: 'a moment ago' } : user))
  }
}
