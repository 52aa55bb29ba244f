/**
 * Remembers the groups, quotas and expiry dates that commands have taken from users. A file that brings back exactly
 * one of these is outdated. Any other value was put there on purpose.
 *
 * Each user's record is a resource of the kind `ssh-usage`, and ends with the user. Release 0.1.8 skips it.
 */
import type { UserDefinition } from '@hivemind/contracts'
import type { Loss, ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { expiryTime } from '../shared/expiry.ts'
import { parseQuota } from '../shared/quota.ts'
import type { User } from '../shared/user.ts'
import { lossName } from './losses.ts'
import { removalOf, USAGE_KIND, writeOf } from './usage/usage-log.ts'

const PREFIX = 'former-limits.'
/** Beyond this many values of one user, the oldest are forgotten. */
const VALUES_MAX = 64

const grant = z.object({ field: z.enum(['groups', 'quota', 'expires']), value: z.union([z.string(), z.number()]) })
type Grant = z.output<typeof grant>
const record = z.object({ former: z.array(grant) })

type Limits = Pick<UserDefinition, Grant['field']>

/** Makes quotas of different periods and spellings comparable. NaN for an invalid one. */
function bytesPerDay(text: string): number {
  try {
    const quota = parseQuota(text)
    return quota === null ? Infinity : quota.bytes / (quota.period === 'day' ? 1 : quota.period === 'week' ? 7 : 30)
  } catch {
    return NaN
  }
}

/** What `wider` allows and `other` does not. The removal of a limit is left out, because it is always a loss. */
function grantsBeyond(wider: Limits, other: Limits): Grant[] {
  const limits = [
    ['quota', bytesPerDay],
    ['expires', expiryTime]
  ] as const
  return [
    ...wider.groups.filter(value => !other.groups.includes(value)).map(value => ({ field: 'groups' as const, value })),
    ...limits.flatMap(([field, measure]) => {
      const value = measure(wider[field])
      return Number.isFinite(value) && value > measure(other[field]) ? { field, value } : []
    })
  ]
}

const isAmong = (grants: readonly Grant[], { field, value }: Grant): boolean =>
  grants.some(one => one.field === field && one.value === value)

export class FormerLimits {
  /** By the id of the user. */
  readonly #records = new Map<string, z.output<typeof record> & { readonly row: ResourceRow }>()

  apply({ resources: { put, drop } }: StateChanges): void {
    const dropped = new Set(drop)
    if (dropped.size > 0) for (const [id, { row }] of this.#records) if (dropped.has(row.id)) this.#records.delete(id)
    for (const row of put.filter(({ kind, name }) => kind === USAGE_KIND && name.startsWith(PREFIX))) {
      const { data } = record.safeParse(row.definition)
      if (data !== undefined) this.#records.set(row.name.slice(PREFIX.length), { ...data, row })
    }
  }

  lossesOf(user: User, after: Limits): readonly Loss[] {
    const former = this.#records.get(user.id.toLowerCase())?.former
    if (former === undefined) return []
    return grantsBeyond(after, user)
      .filter(one => isAmong(former, one))
      .map(({ field, value }) => ({
        kind: field === 'groups' ? 'opens' : 'unprotects',
        name: lossName(user.name),
        text: {
          groups: `returns the user ${user.name} to the group ${value}, which a command has removed`,
          quota: `restores the quota ${after.quota} of the user ${user.name}, which a command has lowered`,
          expires: `restores the expiry ${after.expires} of the user ${user.name}, which a command has brought forward`
        }[field],
        remedy: `Copy the present value of "${field}" into the file.`
      }))
  }

  /** The write that records what a command takes, and forgets what it gives back. */
  afterCommand(user: User, after: Limits): readonly RoleFact[] {
    const taken = grantsBeyond(user, after)
    const changed = [...taken, ...grantsBeyond(after, user)]
    return this.#write(user, one => !isAmong(changed, one), taken)
  }

  /** The write that forgets the fields which a file has changed, because it is no longer outdated in those. */
  afterFile(user: User, after: Limits): readonly RoleFact[] {
    if (!this.#records.has(user.id.toLowerCase())) return []
    const changed = [...grantsBeyond(user, after), ...grantsBeyond(after, user)]
    return this.#write(user, ({ field }) => changed.every(one => one.field !== field), [])
  }

  /** The removals of the records whose users are gone. */
  surplus(users: readonly User[]): readonly RoleFact[] {
    if (this.#records.size === 0) return []
    const ids = new Set(users.map(({ id }) => id.toLowerCase()))
    return [...this.#records].flatMap(([id, found]) => (ids.has(id) ? [] : removalOf(found)))
  }

  #write(user: User, isKept: (grant: Grant) => boolean, added: readonly Grant[]): readonly RoleFact[] {
    const id = user.id.toLowerCase()
    const before = this.#records.get(id)
    const kept = before?.former.filter(isKept) ?? []
    if (added.length === 0 && kept.length === (before?.former.length ?? 0)) return []
    const former = [...kept, ...added].slice(-VALUES_MAX)
    return [before && former.length === 0 ? removalOf(before) : writeOf(before?.row, PREFIX + id, { former })]
  }
}
