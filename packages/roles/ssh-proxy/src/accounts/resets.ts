/**
 * Resets of usage. The counts of nodes only grow, so a reset is a resource with what a user had moved until then, which
 * is subtracted. It is of the kind of saved usage; releases that do not know it skip it. Pure.
 */
import { createHash } from 'node:crypto'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import * as z from 'zod'
import { mayCount, sumsByPeriod } from '../shared/accounting.ts'
import type { DailyBytes, Period } from '../shared/quota.ts'
import { type NodeUsage, sumOfDays, USAGE_KIND } from './usage-log.ts'

/** Nodes whose shares are kept, so that a definition stays below 16 KiB. They only serve to name reporters. */
const NODES_MAX = 64

const days = z.record(z.string(), z.number().min(0))
const definition = z.object({ user: z.string(), days, nodes: z.record(z.string(), days) })
export interface Reset extends z.output<typeof definition> { readonly row: ResourceRow }

/** @returns null for another resource of the kind */
export function readReset (row: ResourceRow): Reset | null {
  const { data } = definition.safeParse(row.definition)
  return data === undefined ? null : { ...data, row }
}

/** @returns what to write so that this usage no longer counts; nothing if there is none */
export function planReset (
  user: string,
  usage: NodeUsage,
  before: Reset | undefined,
  now: number,
  own?: Period
): readonly RoleFact[] {
  const days = sumOfDays([...usage.values()].map(({ days }) => days))
  if (!mayCount(days, now)) return []
  const nodes = [...usage].sort(([, one], [, other]) => other.bytes - one.bytes).slice(0, NODES_MAX)
    .map(([node, { days }]) => [node, sumsByPeriod(days, now, own)])
  const digest = createHash('sha256').update(`reset/${user}`).digest('hex').slice(0, 16)
  const fields = {
    name: `reset.${digest}`,
    definition: { user, days, nodes: Object.fromEntries(nodes) },
    tags: {},
    parent: '',
    keys: []
  }
  return [before === undefined
    ? { type: 'resource-created', body: { id: `R${digest}`, kind: USAGE_KIND, ...fields } }
    : { type: 'resource-changed', body: { id: before.row.id, from: before.row.version, ...fields } }]
}

/** What was moved after a reset. If one side has sums of several days and the other has not, the result has sums. */
export function usageSince (all: DailyBytes, before: DailyBytes | undefined, now: number, own?: Period): DailyBytes {
  if (before === undefined) return all
  const negated = Object.fromEntries(Object.entries(before).map(([day, bytes]) => [day, -bytes]))
  const left = sumOfDays([all, negated])
  const exact = Object.values(left).some(bytes => bytes < 0) ? sumsByPeriod(left, now, own) : left
  return Object.fromEntries(Object.entries(exact).filter(([, bytes]) => bytes > 0))
}

/** Remove the resets of which no quota asks for anything any more. */
export const expiredResets = (resets: Iterable<Reset>, now: number): readonly RoleFact[] => [...resets]
  .filter(({ days }) => !mayCount(days, now))
  .map(({ row: { id, version: from } }) => ({ type: 'resource-removed', body: { id, from } }))
