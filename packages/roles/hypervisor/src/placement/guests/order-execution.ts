/**
 * Writes the order of a user to the log (`giveOrder`), and then reports the progress of the guests until their nodes
 * have carried it out (`awaitGuests`).
 */
import { setTimeout as delay } from 'node:timers/promises'
import { hasCompletedMove, isMoving, moveOf } from '@hivemind/contracts'
import { type Context, incomplete, type ResourceRow } from '@hivemind/role'
import { describeExit } from '../../shared/run-options.ts'
import { type Vm, type VmChange, withChange } from '../../shared/vm.ts'
import { expectVm } from '../cluster/lookup.ts'
import { lastFact } from '../cluster/nodes.ts'
import type { PlacementView } from '../view.ts'
import { checkOrder, type Order, orderText, parentAfter } from './orders.ts'
import { type GuestState, guestState } from './state.ts'

const revised = (row: ResourceRow, change: VmChange): Pick<ResourceRow, 'definition' | 'parent'> => ({
  definition: { ...row.definition, ...change },
  parent: parentAfter(expectVm(row), change)
})

/**
 * Give an order to guests. If it is refused for one of them, nothing is written.
 *
 * @param rows - the resources of the guests, from the view
 * @returns the guests as they are in the log after the order
 */
export async function giveOrder(
  order: Order,
  rows: readonly ResourceRow[],
  { proposeAll, resources, refresh }: Context<unknown>
): Promise<readonly Vm[]> {
  const changes = rows.map(row => ({ row, change: order(expectVm(row)) }))
  for (const { row, change } of changes) checkOrder(expectVm(row), change)
  const changed = changes.filter(({ change }) => Object.keys(change).length > 0)
  // Only a few batches can be in flight at once. So a single change is not sent as a batch, but in the loop below.
  const results =
    changed.length === 1
      ? []
      : await proposeAll(
          changed.map(({ row, change }) => {
            const { id, version: from, name, tags, keys } = row
            const body = { id, from, name, tags, keys, ...revised(row, change) }
            return { type: 'resource-changed' as const, body, reason: orderText(change) }
          })
        )
  const ordered = new Map<string, Vm>(changes.map(({ row, change }) => [row.id, withChange(expectVm(row), change)]))
  for (const [index, { row, change }] of changed.entries()) {
    const result = results[index]
    if (result !== undefined && result.error === undefined) continue
    if (result !== undefined && result.error.code !== 'HIVE_RESOURCE_CHANGED') throw result.error
    // The reconcile loop may assign a node or an address at the same time, so apply the order to the latest row.
    const present = await resources.change({ id: row.id }, now => revised(now, order(expectVm(now))), {
      reason: orderText(change)
    })
    ordered.set(row.id, expectVm(present))
  }
  if (changed.length > 0) await refresh()
  return [...ordered.values()]
}

/** The view is in memory, so that looking at it often costs little. */
const POLL_MS = 50
/** The wait ends when a guest has had the same problem for this long. */
const PROBLEM_MS = 10_000

export interface Progress {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly problem: string
  /** `web: running on b` */
  readonly message: string
  readonly explain?: EarlyEnd['explain']
}

export const describeProgress = (name: string, { state, node, problem }: GuestState): Progress => ({
  name,
  state,
  node,
  problem,
  message: `${name}: ${state}${node === '' ? '' : ` on ${node}`}${problem === '' ? '' : `: ${problem}`}`
})

/** Why an order can no longer be fulfilled; empty while it still can. */
export function failureOf(ordered: Vm, now: Vm | undefined): string {
  if (now === undefined) return 'it was undefined meanwhile'
  const move = moveOf(ordered)
  if (move !== undefined && !isMoving(now) && !hasCompletedMove(now, move))
    return now.problem || 'somebody cancelled its move'
  if (ordered.wanted === now.wanted || now.run < ordered.run) return ''
  if (ordered.wanted === 'stopped') return 'somebody started it meanwhile'
  return 'it stopped right after its start: it shut itself down, or somebody stopped it'
}

/**
 * During a move, nodes report their progress in `problem`. A move that fails is given up, which `failureOf` detects.
 */
const hasFailure = ({ state, problem }: GuestState): boolean => problem !== '' && state !== 'migrating'

interface Waiting {
  readonly ordered: Vm
  message: string
  sinceMs: number
}

export interface WatchContext {
  readonly view: PlacementView
  readonly signal: AbortSignal
}

/**
 * Yield each change in the state of the guests, until all have reached their desired state or have failed.
 *
 * @param ordered - the result of `giveOrder`
 * @throws {HivemindError} HIVE_ROLE_INCOMPLETE with the guests that have failed
 */
export async function* awaitGuests(
  ordered: readonly Vm[],
  limitMs: number,
  context: WatchContext
): AsyncGenerator<Progress, void, void> {
  const endMs = performance.now() + limitMs
  const waiting = new Map(ordered.map((vm): [string, Waiting] => [vm.id, { ordered: vm, message: '', sinceMs: 0 }]))
  const failures: string[] = []
  let isTriedFurther = false
  for (;;) {
    const { view } = context
    const nowMs = performance.now()
    for (const [id, one] of waiting) {
      const vm = view.vms.get(id)
      const { name } = one.ordered
      const end = earlyEndOf(one.ordered, view)
      let failure = end === null ? failureOf(one.ordered, vm) : end.explain === undefined ? '' : end.text
      if (vm !== undefined && end !== null) {
        yield { ...describeProgress(name, { ...guestState(vm, view), problem: end.text }), explain: end.explain }
        waiting.delete(id)
      } else if (vm !== undefined && failure === '') {
        const state = guestState(vm, view)
        const progress = describeProgress(name, state)
        if (progress.message !== one.message) {
          yield progress
          Object.assign(one, { message: progress.message, sinceMs: nowMs })
        }
        if (state.isSettled) waiting.delete(id)
        else if (nowMs > endMs || (hasFailure(state) && nowMs - one.sinceMs > PROBLEM_MS))
          failure = state.problem || `it is still ${state.state}`
        isTriedFurther ||= failure !== ''
      }
      if (failure === '') continue
      waiting.delete(id)
      failures.push(`${name}: ${failure}`)
    }
    if (waiting.size === 0) break
    await delay(POLL_MS, undefined, { signal: context.signal })
  }
  if (failures.length > 0)
    throw incomplete(`${summarize(failures)}${isTriedFurther ? '. The order stays, and is tried further' : ''}`)
}

/** Errors have a limited length. */
function summarize(failures: readonly string[]): string {
  const shown = failures
    .slice(0, 10)
    .map(text => text.slice(0, 300))
    .join('; ')
  const more = failures.length > 10 ? `; and ${failures.length - 10} more` : ''
  return `${shown}${more}`
}

const LAST_LINES = 20

export interface EarlyEnd {
  readonly text: string
  /** Set after a crash: the request with which the command line gets the last lines of output from the node. */
  readonly explain?: { readonly on: string; readonly vm: string; readonly tail: number }
}

/**
 * Detect a container whose program has ended before its start was confirmed.
 *
 * @returns null if the program has not ended, or runs again
 */
function earlyEndOf(ordered: Vm, { vms, hosts }: PlacementView): EarlyEnd | null {
  const vm = vms.get(ordered.id)
  if (vm === undefined || ordered.wanted !== 'running' || isMoving(ordered)) return null
  const { state, exit, ended } = lastFact(vm, { hosts }) ?? {}
  if (exit?.run !== ordered.run || exit.outcome === 'asked' || state === 'running') return null
  const text = describeExit(exit)
  if (exit.outcome === 'finished') return { text }
  const explain = { on: vm.parent, vm: vm.id, tail: LAST_LINES }
  return { text: ended === exit.run ? text : `${text}, and is started again`, explain }
}
