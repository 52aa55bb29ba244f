/**
 * Removes the resources of guests so that their disks expire.
 *
 * A node cannot tell a removed resource from one that the log has lost. So the resource is first marked, and removed
 * when its node has saved that mark. If that fails, the disks stay until somebody discards them. The node's side
 * is in `hypervisor/guests/kept/keeper.ts`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { allowExpiry, commandLineFor, expectPermitted, hasDisks } from '@hivemind/contracts'
import { incomplete, type ResourceRow } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import { rowsOf } from '../cluster/lookup.ts'
import { lastFact } from '../cluster/nodes.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'

const POLL_MS = 20
const WAIT_MS = 10_000

/** Only a reachable node that has reported can save the mark. */
function needsMark({ parent }: Pick<Vm, 'parent'>, { hosts }: PlacementView): boolean {
  const host = hosts.get(parent)
  return host?.reachable === true && host.offer?.keptDisks !== undefined
}

/** Whether the node has saved the mark. */
const isMarkSaved = (vm: Pick<Vm, 'id' | 'parent'>, view: PlacementView): boolean =>
  lastFact(vm, view)?.mayExpire === true

/**
 * @param vms - stopped guests or unused volumes, from the view
 * @returns a note for each on what happens to its disks; empty if it has none
 * @throws {HivemindError} HIVE_ROLE_INCOMPLETE with the guests that somebody has changed at the same time
 */
export async function undefine(vms: readonly Vm[], context: PlacementAskContext): Promise<readonly string[]> {
  for (const vm of vms) expectPermitted(vm, 'remove')
  const before = rowsOf(vms, context.view)
  const rows = context.dryRun ? before : await markForExpiry(before, context)
  const notes = vms.map(vm => retentionNote(vm, context))
  const results = await context.proposeAll(
    rows.map(({ id, version: from }) => ({
      type: 'resource-removed' as const,
      body: { id, from }
    }))
  )
  const left = results.flatMap(({ error }, index) =>
    error === undefined ? [] : [`${rows[index]?.name}: ${error.message}`]
  )
  if (left.length > 0)
    throw incomplete(`${left.length} of ${rows.length} guests were not removed: ${left.slice(0, 5).join('; ')}`)
  return notes
}

/**
 * Mark the resources, and wait until their nodes have saved the mark.
 *
 * @returns the rows with the versions to remove
 */
async function markForExpiry(
  rows: readonly ResourceRow[],
  context: PlacementAskContext
): Promise<readonly ResourceRow[]> {
  const wanted = rows.filter(row => needsMark(row, context.view))
  if (wanted.length === 0) return rows
  const results = await context.proposeAll(
    wanted.map(({ id, version: from, name, tags, parent, keys, definition }) => ({
      type: 'resource-changed' as const,
      body: { id, from, name, tags, parent, keys, definition: { ...definition, ...allowExpiry(from) } }
    }))
  )
  const marked = new Set(wanted.filter((_, index) => results[index]?.error === undefined))
  const endMs = performance.now() + WAIT_MS
  while (performance.now() < endMs && [...marked].some(row => !isMarkSaved(row, context.view)))
    await delay(POLL_MS, undefined, { signal: context.signal })
  return rows.map(row => (marked.has(row) ? { ...row, version: row.version + 1 } : row))
}

function retentionNote(vm: Vm, { view, dryRun }: PlacementAskContext): string {
  const host = view.hosts.get(vm.parent)
  if (!hasDisks(vm) || host === undefined) return ''
  const isSilent = host.offer?.keptDisks === undefined
  const willExpire = isSilent || dryRun || isMarkSaved(vm, view)
  const time = willExpire ? `for ${host.offer?.keepRemovedDays ?? 0} days` : 'until discarded'
  return `its disks are kept on ${host.name} ${time}${isSilent ? '' : `; to undo: ${commandLineFor('adopt', vm.name)}`}`
}
