/** What the proxies say about the users that they have applied. Pure. */
import type { FeedRow, MemberRow, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import type { TargetSettings } from '../shared/access.ts'
import { USERS } from '../shared/user.ts'

const groupsWithTargets = z.array(z.string()).nullable()
const applied = z.object({ index: z.number() })
const ANY_TARGET = ['*:*']

/** A proxy that has not applied an entry of the log. It `isAwaited` if it works, and so may be about to. */
export interface LaggingProxy {
  readonly name: string
  readonly isReachable: boolean
  readonly isAwaited: boolean
}

export class Proxies {
  readonly #members = new Map<string, MemberRow>()
  readonly #published = new Map<string, FeedRow>()
  #targets: { readonly text: string; readonly settings: TargetSettings } | null = null

  apply({ members, feeds }: StateChanges): void {
    for (const id of members.drop) this.#members.delete(id)
    for (const row of members.put) this.#members.set(row.id, row)
    for (const { topic, origin } of feeds.drop) if (topic === USERS) this.#published.delete(origin)
    for (const row of feeds.put) if (row.topic === USERS) this.#published.set(row.origin, row)
  }

  get count(): number {
    return this.#published.size
  }

  /** The proxies that have not said that they have applied the users up to an index of the log. */
  lagging(index: number): readonly LaggingProxy[] {
    const proxies = [...this.#members.values()].filter(({ publishes }) => publishes?.includes(USERS) ?? true)
    return proxies.flatMap(({ id, name, reachable }) => {
      const known = applied.safeParse(this.#published.get(id)?.facts['users']).data?.index
      const isAwaited = reachable && known !== undefined
      return known !== undefined && known >= index ? [] : [{ name, isReachable: reachable, isAwaited }]
    })
  }

  /** A stand-in for the proxies' settings, which is only good for telling which users have any target. */
  targets(): TargetSettings {
    const groups =
      [...this.#published.values()]
        .map(({ facts }) => groupsWithTargets.safeParse(facts['targets']).data)
        .find(found => found !== undefined) ?? null
    const text = JSON.stringify(groups)
    if (this.#targets?.text !== text) {
      const settings =
        groups === null
          ? { targets: ANY_TARGET, groups: {} }
          : { targets: [], groups: Object.fromEntries(groups.map(group => [group, ANY_TARGET])) }
      this.#targets = { text, settings }
    }
    return this.#targets.settings
  }
}
