/**
 * The list of *provisional* totals, in resources of the kind `ssh-usage`: users who have an event for a month, while
 * the log has saved none of their traffic in that month. Pure.
 *
 * Such traffic can be lost with its proxy, and the user may be removed too. The next holder would then not know that
 * it has a total to correct. So a total is listed before it is announced, until it is saved or corrected to zero.
 */
import type { ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { removalOf, USAGE_KIND, writeOf } from '../usage/usage-log.ts'

const PREFIX = 'provisional.'
/** With names of 63 characters, this keeps a definition below 16 KiB. */
const USERS_MAX = 240

/** `names` is a text such as `ada bob`, because every node holds it in memory, where a list takes far more. */
const definition = z.object({ month: z.string(), names: z.string() })

interface Page {
  readonly month: string
  readonly users: readonly string[]
  readonly row: ResourceRow
}

export class ProvisionalTotals {
  /** By the id of the resource. */
  readonly #pages = new Map<string, Page>()

  /** @returns the users of the pages that have changed */
  apply({ resources: { put, drop } }: StateChanges): readonly string[] {
    for (const id of drop) this.#pages.delete(id)
    for (const row of put.filter(({ kind, name }) => kind === USAGE_KIND && name.startsWith(PREFIX))) {
      const { data } = definition.safeParse(row.definition)
      if (data !== undefined) this.#pages.set(row.id, { month: data.month, users: data.names.split(' '), row })
    }
    return put.flatMap(({ id }) => this.#pages.get(id)?.users ?? [])
  }

  usersIn(month: string): readonly string[] {
    return this.#pagesOf(month).flatMap(({ users }) => users)
  }

  /**
   * The writes after which the list of a month has these users. To save writes, a user who is no longer needed stays
   * until the page is written anyway, or until none of its users is needed.
   */
  plan(month: string, needed: ReadonlySet<string>): readonly RoleFact[] {
    const pages = this.#pagesOf(month)
    const listed = new Set(this.usersIn(month))
    const unlisted = [...needed].filter(user => !listed.has(user))
    const writes: RoleFact[] = []
    for (const page of pages) {
      const kept = page.users.filter(user => needed.has(user))
      const added = unlisted.splice(0, USERS_MAX - kept.length)
      if (added.length > 0) writes.push(writeOf(page.row, page.row.name, contentOf(month, [...kept, ...added])))
      else if (kept.length === 0) writes.push(removalOf(page))
    }
    for (let number = 0; unlisted.length > 0; number++) {
      const name = `${PREFIX}${month}.${number}`
      if (!pages.some(({ row }) => row.name === name))
        writes.push(writeOf(undefined, name, contentOf(month, unlisted.splice(0, USERS_MAX))))
    }
    return writes
  }

  #pagesOf(month: string): readonly Page[] {
    return [...this.#pages.values()].filter(page => page.month === month)
  }
}

const contentOf = (month: string, users: readonly string[]): z.output<typeof definition> => ({
  month,
  names: users.join(' ')
})
