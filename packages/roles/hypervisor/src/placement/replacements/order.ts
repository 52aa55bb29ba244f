/**
 * Creates a set of replacements for a restore or import command, and reports its progress to the user. The reconcile
 * loop does the work (`step.ts`), so a fully written set takes effect even if the command is interrupted.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import {
  disksLine,
  hasDamagedBackup,
  isIncompleteSalvage,
  isSalvaged,
  isSuspended,
  type ReplacementDraft,
  replacementRows,
  restoreStatus,
  restoreText,
  type Salvaged,
  salvageLines,
  stallWatch
} from '@hivemind/contracts'
import { incomplete, type ResourceRow, steadyNow } from '@hivemind/role'
import { isGuest, type Vm } from '../../shared/vm.ts'
import { currentFact } from '../cluster/nodes.ts'
import { mountedBy } from '../cluster/replacement-sets.ts'
import { isService } from '../cluster/replicas.ts'
import { awaitGuests } from '../guests/order-execution.ts'
import type { PlacementAskContext } from '../view.ts'
import { strandedContainers } from './drafts.ts'

const POLL_MS = 100
const START_MS = 3_600_000
const SUCCESSORS_MS = 180_000

export type Messages<Result = void> = AsyncGenerator<{ readonly message: string }, Result, void>

export const newSetId = (): string => randomBytes(6).toString('hex')

/** Create the replacements, wait for the switch, and then wait until the affected guests are in their desired state. */
export async function* orderReplacements(
  given: readonly ReplacementDraft[],
  set: string,
  context: PlacementAskContext
): Messages {
  const containers = strandedContainers(new Set(given.map(({ name }) => name)), context.view)
  for (const { name } of containers) yield { message: `${name}: its node is away, so it is installed afresh` }
  const drafts = [...given, ...containers]
  const names = new Set(drafts.map(({ name }) => name))
  const retired = readyReplicas(names, context)
  const rows = replacementRows(drafts, set, steadyNow(), [...context.view.rows.values()])
  for (const body of rows) await context.propose({ type: 'resource-created', body }, { reason: 'a restore needs it' })
  if (context.dryRun) return
  await context.refresh()
  const switched = yield* awaitSwitch(
    rows.map(({ id }) => id),
    context
  )
  const salvaged = salvagedIn(switched, context)
  for (const message of salvaged.flatMap(salvageLines)) yield { message }
  const guests = (): readonly Vm[] =>
    [...context.view.vms.values()].filter(
      vm => isGuest(vm) && vm.type !== 'replica' && [vm.name, ...mountedBy(vm)].some(name => names.has(name))
    )
  while (guests().some(isSuspended)) await delay(POLL_MS, undefined, { signal: context.signal })
  yield* awaitGuests(guests(), START_MS, context)
  yield* awaitSuccessors(retired, names, context)
  yield { message: `restored ${[...names].join(', ')}; ${disksLine(...names)} lists the replaced data` }
  if (salvaged.some(isIncompleteSalvage)) throw incomplete('only the readable files were restored', { isPartial: true })
}

/** The IDs of the replicas that serve with one of these volumes. */
const readyReplicas = (names: ReadonlySet<string>, { view }: PlacementAskContext): readonly string[] =>
  [...view.vms.values()]
    .filter(vm => vm.type === 'replica' && isService(vm) && vm.ready && mountedBy(vm).some(name => names.has(name)))
    .map(({ id }) => id)

/**
 * The deployer retires the replicas of a replaced volume, and makes new ones. The data is restored even if they fail.
 */
async function* awaitSuccessors(
  retired: readonly string[],
  names: ReadonlySet<string>,
  context: PlacementAskContext
): Messages {
  const endMs = performance.now() + SUCCESSORS_MS
  while (readyReplicas(names, context).filter(id => !retired.includes(id)).length < retired.length) {
    if (performance.now() > endMs) return yield { message: 'not all replicas are serving again: hivemind app list' }
    await delay(POLL_MS, undefined, { signal: context.signal })
  }
}

/** @returns the restored volumes and guests */
async function* awaitSwitch(ids: readonly string[], context: PlacementAskContext): Messages<readonly ResourceRow[]> {
  const isStalled = stallWatch()
  for (let shown = ''; ; await delay(POLL_MS, undefined, { signal: context.signal })) {
    const { view } = context
    const rows = ids.flatMap(id => view.rows.get(id) ?? [])
    const status = restoreStatus(rows, row => currentFact(row, view) ?? undefined)
    if (status === undefined) throw incomplete('the restore was cancelled, or a later one has superseded it')
    if (status.phase === 'done') return rows
    const message = restoreText(status)
    if (message !== shown) yield { message }
    shown = message
    if (hasDamagedBackup(status) || isStalled(status.obstacle, performance.now()))
      throw incomplete(`${message}. The cluster keeps retrying the restore until you stop it with --cancel`)
  }
}

const salvagedIn = (rows: readonly ResourceRow[], { view }: PlacementAskContext): readonly Salvaged[] =>
  rows.filter(isSalvaged).map(row => ({
    volume: row.name,
    node: view.members.get(row.parent)?.name ?? 'its node',
    unreadable: currentFact(row, view)?.unreadable
  }))
