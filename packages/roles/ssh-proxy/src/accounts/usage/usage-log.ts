/**
 * Plans the writes that keep the users' traffic in the log, so that it outlives the nodes that counted it. Pure.
 *
 * Resources of the kind `ssh-usage` have these forms, besides those of `month-log.ts` and `roster.ts`:
 * - Saved usage copies what one node has published, in parts of 72 users. `save-schedule.ts` decides when.
 * - A sum replaces the saved usage of many nodes that are gone (`planCompaction`).
 * - A reset records a user's traffic up to some time. The counters of nodes only grow, so this is subtracted from them.
 *   Releases that do not know resets skip them.
 *
 * Saved usage and sums cover this month and the previous one, so a count that arrives late still finds its month.
 * What a proxy with an early clock has booked in any later month is saved in the next one.
 */
import { createHash } from 'node:crypto'
import type { ResourceFields, ResourceRow, RoleFact } from '@hivemind/role'
import { addMonths, monthOf, previousMonth } from '@hivemind/system'
import * as z from 'zod'
import {
  bytesInMonth,
  mayAffectQuota,
  sumOfDays,
  sumsByPeriod,
  sumsSince,
  type UserBytes
} from '../../shared/accounting.ts'
import type { DailyBytes, OwnPeriods, Period } from '../../shared/quota.ts'

/** Resources that each have the usage of up to 72 users, so that a definition stays below 16 KiB. */
export const USAGE_KIND = 'ssh-usage'
const USERS_MAX = 72
/** Compaction begins when nodes that are gone have more resources than this. */
const GONE_MAX = 64

const amount = z.number().min(0)
const definition = z.object({
  /** The node that counted it; empty for a sum of nodes that are gone. */
  node: z.string(),
  /** Its name, for the time after its removal. */
  nodeName: z.string().optional(),
  /** For a sum: the nodes that it includes. Their own resources are ignored from then on, until they are removed. */
  added: z.array(z.string()).default([]),
  /** When it was written, in milliseconds. */
  at: z.number(),
  /** For each user: the name, the total bytes, and bytes by day. It is a list, because not every name is a safe key. */
  users: z.array(z.tuple([z.string(), amount, z.record(z.string(), amount)]))
})
type UsageDefinition = z.output<typeof definition>

export type NodeUsage = ReadonlyMap<string, UserBytes>

/** The saved usage of a node, or a sum. */
export interface SavedUsage extends Pick<UsageDefinition, 'node' | 'nodeName' | 'added' | 'at'> {
  readonly row: ResourceRow
  readonly users: NodeUsage
}

/** Whether a resource adds up several nodes that are gone, and so names no node. */
const isSum = ({ node }: SavedUsage): boolean => node === ''

/** @returns null for a resource of another form, such as a reset */
export function readUsage(row: ResourceRow): SavedUsage | null {
  const { data } = definition.safeParse(row.definition)
  if (data === undefined) return null
  return { ...data, row, users: new Map(data.users.map(([name, bytes, days]) => [name, { bytes, days }])) }
}

/** A resource whose users have moved more through a node than the log says. */
export interface UnsavedPart {
  readonly names: readonly string[]
  /** The traffic that the log lacks. */
  readonly bytes: number
  /** Whether some of it belongs to the previous month. */
  readonly hasPreviousMonth: boolean
  /** Whether the resource has yet to be created. */
  readonly isNew: boolean
  /** The log has what was reported before this time. */
  readonly since: number
  readonly write: (now: number, periods?: OwnPeriods) => RoleFact
}

/**
 * Compare what a node has published with the log.
 *
 * @param saved - the existing resources of that node
 */
export function unsavedParts(
  origin: { readonly node: string; readonly nodeName?: string },
  usage: NodeUsage,
  saved: readonly SavedUsage[],
  now: number
): readonly UnsavedPart[] {
  const month = previousMonth(now)
  const growthOf = growthByMonth(now)
  const recent = new Map([...usage].filter(([, { days }]) => isKept(days, month)))
  const taken = new Set(saved.map(({ row }) => row.name))
  return partsOf(recent, saved).flatMap(({ before, names }): UnsavedPart[] => {
    const users = names.map(name => [name, keepingMonth(month, recent.get(name), before?.users.get(name))] as const)
    let bytes = 0
    let hasPreviousMonth = false
    let hasGrown = false
    for (const [name, counted] of users) {
      const { previous, present, later } = growthOf(before?.users.get(name)?.days ?? {}, counted.days)
      bytes += Math.max(0, previous) + Math.max(0, present + later)
      hasPreviousMonth ||= previous > 0
      hasGrown ||= previous > 0 || present > 0 || later > 0
    }
    if (!hasGrown) return []
    const name = before?.row.name ?? freeName(origin.node, taken)
    return [
      {
        names,
        bytes,
        hasPreviousMonth,
        isNew: before === null,
        since: before?.at ?? firstDayOf(users),
        write: (at, periods) => usageWriteOf(before, name, { ...origin, added: [] }, users, at, periods)
      }
    ]
  })
}

type Growth = Record<'previous' | 'present' | 'later', number>

/**
 * Compare the days of two counts. Their totals are not compared, because `ReportLimit` does not check those.
 *
 * @returns the function that does it for one user
 */
function growthByMonth(now: number): (logged: DailyBytes, counted: DailyBytes) => Growth {
  const previous = previousMonth(now)
  const present = monthOf(now)
  const next = nextMonth(now)
  return (logged, counted) => {
    const growth = { previous: 0, present: 0, later: 0 }
    for (const [days, sign] of [
      [counted, 1],
      [logged, -1]
    ] as const) {
      for (const [day, bytes] of Object.entries(days))
        if (day >= previous) growth[day >= next ? 'later' : day >= present ? 'present' : 'previous'] += sign * bytes
    }
    return growth
  }
}

const nextMonth = (now: number): string => addMonths(monthOf(now), 1)

/**
 * Users never change their resource, so that nobody is missing if only some of the writes succeed. New ones are placed
 * by their traffic, so that a few writes save most of it.
 */
function partsOf(usage: NodeUsage, saved: readonly SavedUsage[]) {
  const parts = saved.map(one => ({ before: one as SavedUsage | null, names: [...one.users.keys()] }))
  const placed = new Set(parts.flatMap(({ names }) => names))
  const unplaced = [...usage]
    .filter(([name]) => !placed.has(name))
    .sort(([, one], [, other]) => other.bytes - one.bytes)
    .map(([name]) => name)
  for (const { names } of parts) names.push(...unplaced.splice(0, Math.max(0, USERS_MAX - names.length)))
  while (unplaced.length > 0) parts.push({ before: null, names: unplaced.splice(0, USERS_MAX) })
  return parts
}

const firstDayOf = (users: ReadonlyArray<readonly [string, UserBytes]>): number =>
  Date.parse(users.flatMap(([, { days }]) => Object.keys(days)).sort()[0] ?? '') || 0

function freeName(node: string, taken: Set<string>): string {
  let part = 0
  while (taken.has(`${node}.${part}`)) part++
  taken.add(`${node}.${part}`)
  return `${node}.${part}`
}

const isKept = (days: DailyBytes, firstMonth: string): boolean => Object.keys(days).some(day => day >= firstMonth)

const lastMonthIn = (days: DailyBytes): string => Object.keys(days).sort().at(-1)?.slice(0, 7) ?? ''

/**
 * The traffic of a user by the id of the node. The empty id stands for the sum of nodes that are gone.
 *
 * @param saved - the resources that contain the user
 * @param published - what nodes have published about the user
 * @param combine - makes one of two counts of the same node
 */
export function usageByNode(
  user: string,
  saved: readonly SavedUsage[],
  published: ReadonlyArray<readonly [node: string, UserBytes]>,
  combine: typeof newer = newer
): NodeUsage {
  const added = new Set(saved.find(isSum)?.added)
  const byNode = new Map<string, UserBytes>()
  for (const [node, usage] of [...saved.map(({ node, users }) => [node, users.get(user)] as const), ...published])
    if (!added.has(node)) byNode.set(node, combine(usage, byNode.get(node)))
  return byNode
}

/** The same for all nodes together, by day. */
export const addUp = (...given: Parameters<typeof usageByNode>): DailyBytes =>
  sumOfDays([...usageByNode(...given).values()].map(({ days }) => days))

/** The same for one month, in bytes by node. Of two counts of a node, either may have dropped that month. */
export function monthByNode(
  month: string,
  ...[user, saved, published]: Parameters<typeof usageByNode>
): ReadonlyMap<string, number> {
  const bytesOf = ({ days }: UserBytes): number => bytesInMonth(month, days)
  const larger: typeof newer = (one = NOTHING, other) => (other && bytesOf(other) > bytesOf(one) ? other : one)
  return new Map(Array.from(usageByNode(user, saved, published, larger), ([node, usage]) => [node, bytesOf(usage)]))
}

const NOTHING: UserBytes = { bytes: 0, days: {} }

/** The counts of a node only grow, except that it forgets a removed user after more than a month. */
function newer(one: UserBytes = NOTHING, other: UserBytes = NOTHING): UserBytes {
  const month = lastMonthIn(one.days)
  const otherMonth = lastMonthIn(other.days)
  return (month === otherMonth ? one.bytes >= other.bytes : month > otherMonth) ? one : other
}

/**
 * The newer of two counts of a node, with the whole total of a month. A node drops old days, so what only the older
 * count still has is booked on the first day of that month.
 */
function keepingMonth(month: string, one: UserBytes = NOTHING, other: UserBytes = NOTHING): UserBytes {
  const { bytes, days } = newer(one, other)
  const dropped = Math.max(bytesInMonth(month, one.days), bytesInMonth(month, other.days)) - bytesInMonth(month, days)
  return { bytes, days: dropped === 0 ? days : sumOfDays([days, { [`${month}-01`]: dropped }]) }
}

/** The name of the sum that has a user. Users are spread over up to 256 sums by their hash. */
const sumNameOf = (user: string): string => `gone.${createHash('sha256').update(user).digest('hex').slice(0, 2)}`

/** What to do about the usage of nodes that are gone: first write sums, then remove what they contain. */
export interface Compaction {
  readonly sums: readonly RoleFact[]
  readonly removals: readonly RoleFact[]
}

/**
 * Add up the usage of nodes that are gone. It can be interrupted at any time: each sum says which nodes it contains.
 *
 * @param all - all resources of the kind
 * @param isGone - whether a node is gone and everything it has published is saved
 */
export function planCompaction(
  all: readonly SavedUsage[],
  isGone: (node: string) => boolean,
  now: number,
  periods?: OwnPeriods
): Compaction {
  const month = previousMonth(now)
  const isOld = ({ users }: SavedUsage): boolean => ![...users.values()].some(({ days }) => isKept(days, month))
  const gone = all.filter(saved => !isSum(saved) && isGone(saved.node))
  if (gone.length <= GONE_MAX)
    return { sums: [], removals: [...gone, ...all.filter(isSum)].filter(isOld).map(removalOf) }
  const ids = new Set(gone.map(({ node }) => node))
  const sums = new Map(all.filter(isSum).map(sum => [sum.row.name, sum]))
  const added = new Map<string, Map<string, DailyBytes[]>>()
  for (const [node, parts] of Map.groupBy(gone, ({ node }) => node)) {
    for (const [user, { days }] of usageIn(parts, month)) {
      const name = sumNameOf(user)
      if (sums.get(name)?.added.includes(node) === true) continue
      const byUser = added.get(name) ?? new Map<string, DailyBytes[]>()
      added.set(name, byUser.set(user, [...(byUser.get(user) ?? []), days]))
    }
  }
  const writes = [...added].map(([name, users]) => {
    const before = sums.get(name) ?? null
    const names = new Set([...(before?.users.keys() ?? []), ...users.keys()])
    const rows = [...names].map(user => {
      const days = sumOfDays([before?.users.get(user)?.days ?? {}, ...(users.get(user) ?? [])])
      return [user, { bytes: 0, days }] as const
    })
    return usageWriteOf(before, name, { node: '', added: [...ids] }, rows, now, periods)
  })
  return { sums: writes, removals: gone.map(removalOf) }
}

/** A write that arrives after its timeout can leave a user in two parts of a node. She counts once. */
function usageIn(parts: readonly SavedUsage[], month: string): NodeUsage {
  const all = new Map<string, UserBytes>()
  for (const { users } of parts)
    for (const [name, usage] of users) all.set(name, keepingMonth(month, usage, all.get(name)))
  return all
}

export const removalOf = ({ row: { id, version: from } }: { readonly row: ResourceRow }): RoleFact => ({
  type: 'resource-removed',
  body: { id, from }
})

/** Create or change a resource, without users who have moved nothing since the previous month began. */
function usageWriteOf(
  before: SavedUsage | null,
  name: string,
  of: Pick<UsageDefinition, 'node' | 'nodeName' | 'added'>,
  users: ReadonlyArray<readonly [string, UserBytes]>,
  now: number,
  periods: OwnPeriods | undefined
): RoleFact {
  const sumsOf = sumsSince(previousMonth(now), now, nextMonth(now))
  const rows = users
    .map(([user, { bytes, days }]) => [user, bytes, sumsOf(days, periods?.get(user))] as const)
    .filter(([, , days]) => Object.keys(days).length > 0)
  return writeOf(before?.row, name, { ...of, at: now, users: rows })
}

/** Create or change a resource of the kind. */
export function writeOf(before: ResourceRow | undefined, name: string, content: ResourceRow['definition']): RoleFact {
  const fields: ResourceFields = { name, definition: content, tags: {}, parent: '', keys: [] }
  const id = `R${createHash('sha256').update(name).digest('hex').slice(0, 16)}`
  return before === undefined
    ? { type: 'resource-created', body: { id, kind: USAGE_KIND, ...fields } }
    : { type: 'resource-changed', body: { id: before.id, from: before.version, ...fields } }
}

/** A reset keeps the shares of only so many nodes, to stay below 16 KiB. The shares serve only to name reporters. */
const NODES_MAX = 64

const days = z.record(z.string(), z.number().min(0))
const resetDefinition = z.object({ user: z.string(), days, nodes: z.record(z.string(), days) })
export interface Reset extends z.output<typeof resetDefinition> {
  readonly row: ResourceRow
}

/** @returns null for another resource of the kind */
export function readReset(row: ResourceRow): Reset | null {
  const { data } = resetDefinition.safeParse(row.definition)
  return data === undefined ? null : { ...data, row }
}

/** @returns what to write so that this usage no longer counts; nothing if there is none */
export function planReset(
  user: string,
  usage: NodeUsage,
  before: Reset | undefined,
  now: number,
  own?: Period
): readonly RoleFact[] {
  const days = sumOfDays([...usage.values()].map(({ days }) => days))
  if (!mayAffectQuota(days, now)) return []
  const nodes = [...usage]
    .sort(([, one], [, other]) => other.bytes - one.bytes)
    .slice(0, NODES_MAX)
    .map(([node, { days }]) => [node, sumsByPeriod(days, now, own)])
  const digest = createHash('sha256').update(`reset/${user}`).digest('hex').slice(0, 16)
  const fields = {
    name: `reset.${digest}`,
    definition: { user, days, nodes: Object.fromEntries(nodes) },
    tags: {},
    parent: '',
    keys: []
  }
  return [
    before === undefined
      ? { type: 'resource-created', body: { id: `R${digest}`, kind: USAGE_KIND, ...fields } }
      : { type: 'resource-changed', body: { id: before.row.id, from: before.row.version, ...fields } }
  ]
}

/** Subtract a reset from the usage. If only one of them has summed up several days, the result is summed up too. */
export function usageSince(all: DailyBytes, before: DailyBytes | undefined, now: number, own?: Period): DailyBytes {
  if (before === undefined) return all
  const negated = Object.fromEntries(Object.entries(before).map(([day, bytes]) => [day, -bytes]))
  const left = sumOfDays([all, negated])
  const exact = Object.values(left).some(bytes => bytes < 0) ? sumsByPeriod(left, now, own) : left
  return Object.fromEntries(Object.entries(exact).filter(([, bytes]) => bytes > 0))
}

/** The removals of resets that are too old to affect any quota period. */
export const expiredResets = (resets: Iterable<Reset>, now: number): readonly RoleFact[] =>
  [...resets].filter(({ days }) => !mayAffectQuota(days, now)).map(removalOf)
