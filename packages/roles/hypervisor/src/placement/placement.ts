/**
 * The reconcile loop of `placement`, which writes to the log what the pure modules decide.
 *
 * Each pass handles, in this order: the addresses of nodes, automatic adoptions, fencing, restores and promotions,
 * standbys, and one revision for each guest. Every change names the version that it is based on. The log refuses an
 * outdated change, and the next pass decides again.
 */

import { membershipOf, permits, vmKeys } from '@hivemind/contracts'
import { type ResourceRow, type RoleFact, type Sleep, steadyNow, type WriteOptions } from '@hivemind/role'
import { NODE_ADDRESS_KIND } from '../shared/network.ts'
import { TransferSecret } from '../shared/transfer-secret.ts'
import { hasNode, isStandby, type Vm } from '../shared/vm.ts'
import { AddressAssigner, type Assignment, type Card, type LastAddresses } from './addresses.ts'
import { leads } from './cluster/groups.ts'
import { uploadDelay } from './cluster/release-snapshots.ts'
import { awaitsSwitch, setsIn } from './cluster/replacement-sets.ts'
import type { Config } from './config.ts'
import { Fencing } from './fencing/fencing.ts'
import { guardedHosts } from './fencing/policy.ts'
import { FailedMoves } from './guests/failed-moves.ts'
import { reviseWithGroup } from './guests/group-revisions.ts'
import { explainRevision, type Revision, targetOf } from './guests/revisions.ts'
import { guestState } from './guests/state.ts'
import { UndoneDrains } from './guests/undone-drains.ts'
import { automaticAdoptions } from './kept/unknown-guests.ts'
import { DrainPauses } from './losses/drain-pauses.ts'
import { stepReplacements } from './replacements/step.ts'
import { ClusterCapacity } from './scheduler/rank.ts'
import { scorers } from './scheduler/scorers.ts'
import { yieldsToPromotion } from './standbys/promotion.ts'
import { StandbyUpkeep } from './standbys/upkeep.ts'
import type { PlacementContext, PlacementView } from './view.ts'
import type { Write } from './writes.ts'

/** The number of concurrent writes. */
const WRITES_MAX = 32
/** The pause after a refused write. An operator may have taken the address, so an immediate retry could fail again. */
const TAKEN_RETRY_MS = 1_000
/** Switches and promotions have deadlines, which pass without any change of the view. */
const SWITCH_POLL_MS = 1_000

export class Placement {
  #addresses = new AddressAssigner()
  readonly #standbys = new StandbyUpkeep()
  readonly fencing = new Fencing()
  readonly #failedMoves = new FailedMoves()
  readonly #undoneDrains = new UndoneDrains()
  readonly drainPauses = new DrainPauses()
  readonly transferSecret = new TransferSecret()

  readonly sleep: Sleep<Config, PlacementView> = {
    until: context =>
      hasTimers(context) || this.transferSecret.failure !== null || !this.drainPauses.isEmpty ? 0 : Infinity,
    save: () => this.#addresses.last,
    restore: last => {
      this.#addresses = new AddressAssigner(last as LastAddresses)
    }
  }

  async reconcile(view: PlacementView, context: PlacementContext): Promise<void> {
    this.transferSecret.ensure(view, context)
    this.drainPauses.observe(view, steadyNow())
    if (context.degraded) return
    const problem = await scorers.load(context.config.scorer)
    const assigned = this.#addresses.assign(view)
    await writeNodeAddresses(assigned, context)
    await adopt(view, context)
    await this.fencing.update(context)
    await replace(view, context)
    const now = steadyNow()
    await writeStep(
      this.#standbys.step(view, now, at => context.again(Date.now() + at - now)),
      context
    )
    const capacity = new ClusterCapacity(view, scorers.present)
    const decisions: Decision[] = []
    for (const vm of runningFirst(view.vms.values())) {
      // A new container would go to the node of the old volumes, if it did not wait for their switch.
      if (!permits(vm, 'tend') || (!hasNode(vm) && awaitsSwitch(vm, view))) continue
      const due = reviseWithGroup(vm, view, capacity) ?? this.#undoneDrains.revise(vm, view)
      if (due !== null && yieldsToPromotion(vm, due, view)) continue
      const isDelayed = due?.type === 'begin-move' && leads(vm, view) && uploadDelay(vm, view) !== undefined
      const revision = this.#failedMoves.allow(vm, isDelayed ? null : due, context.again)
      const networks = assigned.cards.get(vm.id)
      const row = view.rows.get(vm.id)
      if (row === undefined || (revision === null && networks === undefined)) continue
      const explanation = explainRevision(vm, revision ?? NO_REVISION, view)
      decisions.push({ row, revision: revision ?? NO_REVISION, networks, explanation })
      const node = targetOf(revision ?? NO_REVISION)
      if (node !== vm.parent) capacity.add(node, vm)
      if (revision?.type === 'begin-move') capacity.move(vm)
    }
    await write(decisions, context)
    context.report(`${view.vms.size} guests on ${view.hosts.size} nodes${problem}`)
  }
}

/**
 * Whether the role must stay awake: orders, failed moves and restores have deadlines, standbys age, and power switches
 * are tested regularly.
 */
function hasTimers({ view, config }: PlacementContext): boolean {
  const isTimed = (vm: Vm): boolean =>
    !guestState(vm, view).isSettled ||
    vm.problem !== '' ||
    membershipOf(vm) !== undefined ||
    vm.standbySeconds !== undefined ||
    isStandby(vm)
  return view.fences.length > 0 || guardedHosts(view, config.fence).length > 0 || [...view.vms.values()].some(isTimed)
}

async function adopt(view: PlacementView, { proposeAll, log }: PlacementContext): Promise<void> {
  const created = automaticAdoptions(view)
  if (created.length === 0) return
  const results = await proposeAll(
    created.map(({ fact }) => fact),
    { reason: 'its node runs it, and the log lacked it' }
  )
  for (const [index, { error }] of results.entries()) {
    const name = created[index]?.name ?? ''
    if (error === undefined) log('info', `${name}: it was running without a resource, which has been recreated`)
    else log('warn', `${name}: it is running, but its resource cannot be created: ${error.message}`)
  }
}

async function replace(view: PlacementView, context: PlacementContext): Promise<void> {
  if (setsIn(view).some(({ phase, promotion }) => phase === 'switching' || promotion !== undefined))
    context.again(Date.now() + SWITCH_POLL_MS)
  await writeStep(stepReplacements(view, steadyNow(), scorers.present), context)
}

async function writeStep(writes: readonly Write[], context: PlacementContext): Promise<void> {
  if (writes.length === 0) return
  const results = await context.proposeAll(writes.map(({ fact }) => fact))
  for (const [index, { name, fact }] of writes.entries()) {
    const error = results[index]?.error
    if (error === undefined) context.log('info', `${name}: ${fact.reason}`)
    else if (!OUTDATED.has(error.code)) {
      // One restore or standby that is stuck must not keep all other guests from their nodes.
      context.log('warn', `${name} cannot be written: ${error.message}`)
      context.again(Date.now() + TAKEN_RETRY_MS)
    }
  }
}

/** Running guests leave a drained node first, then the disks of the others. */
function* runningFirst(vms: Iterable<Vm>): Generator<Vm, void, void> {
  const stopped: Vm[] = []
  for (const vm of vms) {
    if (vm.wanted === 'running') yield vm
    else stopped.push(vm)
  }
  yield* stopped
}

const NO_REVISION: Revision = { type: 'note', change: {}, reason: 'it has its addresses' }

/** This comes before the guests are placed, so that a node has joined a network when its first guest starts. */
async function writeNodeAddresses({ added, removed }: Assignment, context: PlacementContext): Promise<void> {
  const {
    resources,
    view: { rows, members }
  } = context
  const writes = [
    ...removed.map(({ id }) => async () => {
      const row = rows.get(id)
      if (row !== undefined) await resources.remove(row, { reason: 'its node or its network is gone' })
    }),
    ...added.map(definition => async () => {
      const name = [definition.network, definition.node].map(id => id.slice(-8)).join('.')
      const cause = Math.max(
        rows.get(definition.network)?.changedIndex ?? 0,
        members.get(definition.node)?.joinedIndex ?? 0
      )
      await resources.create(NODE_ADDRESS_KIND, name, { definition }, { cause: cause || undefined })
    })
  ].values()
  await Promise.all(
    Array.from({ length: WRITES_MAX }, async () => {
      for (const write of writes) await write().catch(error => decideAgain(error, context))
    })
  )
}

/** Errors for a resource that is gone, whose kind the log does not know any more, or that somebody has changed. */
const OUTDATED: ReadonlySet<string> = new Set([
  'HIVE_RESOURCE_CHANGED',
  'HIVE_RESOURCE_UNKNOWN',
  'HIVE_ROLE_UNDECLARED'
])

/**
 * Leave a conflict to a later pass, and throw any other error. An outdated write needs no timer: a new view follows.
 */
function decideAgain(error: unknown, { again }: PlacementContext): void {
  const { code = '' } = error as { readonly code?: string }
  if (code === 'HIVE_KEY_TAKEN') again(Date.now() + TAKEN_RETRY_MS)
  else if (!OUTDATED.has(code)) throw error
}

interface Decision {
  /** The guest as it was when this was decided. */
  readonly row: ResourceRow
  readonly revision: Revision
  readonly networks: readonly Card[] | undefined
  readonly explanation: WriteOptions
}

function resourceChangeOf({ row, revision: { change, parent = row.parent }, networks }: Decision): RoleFact {
  const { id, version: from, name, tags } = row
  const [cards, keys] = networks === undefined ? [{}, row.keys] : [{ networks }, vmKeys(row, { networks })]
  const definition = { ...row.definition, ...change, ...cards }
  return { type: 'resource-changed', body: { id, from, name, definition, tags, parent, keys } }
}

/** Write the revisions of all guests in one batch. */
async function write(decisions: readonly Decision[], context: PlacementContext): Promise<void> {
  if (decisions.length === 0) return
  const facts = decisions.map(decision => ({ ...resourceChangeOf(decision), ...decision.explanation }))
  const errors: unknown[] = []
  for (const [index, { error }] of (await context.proposeAll(facts)).entries()) {
    if (error !== undefined) errors.push(error)
    else context.log('info', `${decisions[index]?.row.name}: ${decisions[index]?.revision.reason}`)
  }
  for (const error of errors) decideAgain(error, context)
}
