/** Writes orders for many guests in few requests. */

import type { Context, ResourceRow } from '@hivemind/role'
import { classify, type Vm } from '../../shared/vm.ts'
import { expectVm } from '../lookup.ts'
import { orderText } from './causes.ts'
import type { Order } from './orders.ts'
import { checkOrder } from './replicas.ts'

const revised = (row: ResourceRow, order: Order): ResourceRow['definition'] =>
  ({ ...row.definition, ...order(expectVm(row)) })

/**
 * Give an order to guests. If it is refused for one of them, nothing is written.
 *
 * @param rows - as in the view
 * @returns the guests as they are in the log since then
 */
export async function giveOrder (
  order: Order, rows: readonly ResourceRow[], { proposeAll, resources, refresh }: Context<unknown>
): Promise<readonly Vm[]> {
  const changes = rows.map(row => ({ row, change: order(expectVm(row)) }))
  for (const { row, change } of changes) checkOrder(expectVm(row), change)
  const changed = changes.filter(({ change }) => Object.keys(change).length > 0)
  // Many commands for one guest each can come at the same time, and few batches can.
  const results = changed.length === 1 ? [] : await proposeAll(changed.map(({ row, change }) => {
    const { id, version: from, name, tags, parent, keys } = row
    const definition = { ...row.definition, ...change }
    const body = { id, from, name, definition, tags, parent, keys }
    return { type: 'resource-changed' as const, body, reason: orderText(change) }
  }))
  const ordered = new Map(changes.map(({ row, change }) => [row.id, { ...expectVm(row), ...change }]))
  for (const [at, { row, change }] of changed.entries()) {
    const result = results[at]
    if (result !== undefined && result.error === undefined) continue
    if (result !== undefined && result.error.code !== 'HIVE_RESOURCE_CHANGED') throw result.error
    // Its node or its address may be written at the same time.
    const present = await resources.change({ id: row.id }, now => ({ definition: revised(now, order) }), {
      reason: orderText(change)
    })
    ordered.set(row.id, expectVm(present))
  }
  if (changed.length > 0) await refresh()
  return [...ordered.values()].map(classify)
}
