/**
 * The roster: a resource of the kind `ssh-usage` for each proxy, until the log has its last counts. Pure.
 *
 * A holder knows only the reports that it has received itself. The roster tells it of a proxy that was removed while
 * no holder ran, or whose last report the previous holder could not save any more.
 */
import type { ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { removalOf, USAGE_KIND, writeOf } from './usage-log.ts'

/** `isFinal` tells that the proxy is drained and empty, and that all its counts are saved. */
const entry = z.object({ proxy: z.string(), name: z.string(), isFinal: z.boolean() })
export type RosterEntry = z.output<typeof entry>

export class Roster {
  /** By the id of the node. */
  readonly #entries = new Map<string, RosterEntry & { readonly row: ResourceRow }>()

  apply({ put, drop }: StateChanges['resources']): void {
    const dropped = new Set(drop)
    for (const { proxy, row } of this.#entries.values()) if (dropped.has(row.id)) this.#entries.delete(proxy)
    for (const row of put.filter(({ kind }) => kind === USAGE_KIND)) {
      const { data } = entry.safeParse(row.definition)
      if (data !== undefined) this.#entries.set(data.proxy, { ...data, row })
    }
  }

  get(node: string): RosterEntry | undefined {
    return this.#entries.get(node)
  }

  entries(): readonly RosterEntry[] {
    return [...this.#entries.values()]
  }

  /** The write that gives the roster this entry, unless it has it. */
  enter(wanted: RosterEntry): readonly RoleFact[] {
    const before = this.#entries.get(wanted.proxy)
    const isSame = before?.name === wanted.name && before.isFinal === wanted.isFinal
    return isSame ? [] : [writeOf(before?.row, `proxy.${wanted.proxy}`, wanted)]
  }

  strike(node: string): readonly RoleFact[] {
    const before = this.#entries.get(node)
    return before === undefined ? [] : [removalOf(before)]
  }
}
