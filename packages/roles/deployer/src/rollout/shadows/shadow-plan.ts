/**
 * Plans a release that is tried as a *shadow*: a clone of the application gets copies of real requests, and the
 * balancers compare its answers with the real ones. The release that serves is not touched meanwhile. Pure.
 *
 * 1. `cloning`: the balancers begin to buffer writing requests, the volumes are copied, and the clone starts.
 * 2. `shadowing`: the clone gets the buffered requests, and then copies of new ones.
 * 3. `clearing`: the release has its verdict, and the clone is deleted.
 */
import { GUEST_KINDS, type ShadowOrder, stoppedReplica } from '@hivemind/contracts'
import { type App, type RolloutRecord, type ShadowResult, shortReason } from '../../kinds.ts'
import type { Application } from '../../state/applications.ts'
import { cloneName } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { type Clock, LIMITS_MS } from '../model/clock.ts'
import { change, type Operation, operationsOf, type Planned, remove } from '../model/operations.ts'
import { RolloutState } from '../model/rollout-state.ts'
import { type NetworkDefinition, planNetworks } from '../resources/provisions.ts'
import { isDown, isSilent } from '../services/lifecycle.ts'
import { planServices, type ServicePlan } from '../services/service-plan.ts'
import { type Clone, cloneOf, promotedScale } from './clone.ts'
import {
  type Comparison,
  changeShadow,
  comparisonsOf,
  createShadow,
  endShadows,
  isJudged,
  isSlower,
  shadowedRoutes
} from './comparisons.ts'
import { copyIn, planCopies } from './copies.ts'

export interface ShadowPlan extends Planned {
  /** The next phase, if it is due. */
  readonly next?: Pick<RolloutRecord, 'phase' | 'outcome' | 'shadow'> & Partial<Pick<App, 'scale'>>
  /** What the shadow waits for, besides the services of the clone. */
  readonly note?: string
  /** The plans for the services of the clone, from when its volumes are copied until the verdict. */
  readonly clone?: { readonly rollout: RolloutState; readonly services: readonly ServicePlan[] }
}

/** A shadow in the phase `cloning` or `shadowing`. */
interface ActiveShadow {
  /** The state of the real application, and that of its clone. */
  readonly real: RolloutState
  readonly cloned: RolloutState
  readonly clone: Clone
  readonly order: ShadowOrder
  readonly comparisons: readonly Comparison[]
  readonly reserved: readonly NetworkDefinition[]
}

const STOPPED = 'somebody has stopped the shadow'

const timeText = (ms: number): string => new Date(ms).toISOString()

const ended = (verdict: ShadowResult['verdict'], reason: string, replica = ''): ShadowPlan => ({
  next: { phase: 'clearing', shadow: { verdict, reason: shortReason(reason), replica } },
  operations: []
})

/** @param reserved - networks that are planned but not in the snapshot yet */
export function planShadow(rollout: RolloutState, reserved: readonly NetworkDefinition[]): ShadowPlan {
  const { application, snapshot, name, phase, record, isRemoving } = rollout
  const isWanted = application !== undefined && !isRemoving && record?.release === application.app.wanted
  const isActive = isWanted && (phase === 'cloning' || phase === 'shadowing')
  const running = isActive ? application.app.wanted : 0
  const reports = endShadows(running, rollout)
  const removals = snapshot
    .clonesOf(name)
    .filter(clone => clone !== cloneName(name, running))
    .map(clone => planCloneRemoval(clone, rollout))
  const cleanup = operationsOf([reports, ...removals])
  if (isWanted && phase === 'clearing') return { ...afterClearing(application, removals, rollout), operations: cleanup }
  if (!isActive) return { operations: cleanup }
  const plan = planActiveShadow(application, rollout, reserved)
  return { ...plan, operations: [...cleanup, ...plan.operations] }
}

function planActiveShadow(
  application: Application,
  real: RolloutState,
  reserved: readonly NetworkDefinition[]
): ShadowPlan {
  const { name, snapshot, clock, phase } = real
  const { wanted, shadow: order } = application.app
  const clone = cloneOf(application)
  if (clone === undefined || order === undefined) return ended('failed', 'a part of the release cannot be read')
  const cloned = new RolloutState(clone.application.row.name, snapshot, clock, clone.application)
  const active = { real, cloned, clone, order, reserved, comparisons: comparisonsOf(name, wanted, snapshot) }
  return phase === 'cloning' ? planCloning(active) : planShadowing(active)
}

function planCloning(active: ActiveShadow): ShadowPlan {
  const {
    real: { clock },
    order,
    comparisons,
    cloned
  } = active
  if (comparisons.some(one => hasEnded(one, clock.now))) return ended('too little traffic', STOPPED)
  const plan = bufferWrites(active) ?? copyVolumes(active) ?? runClone(active)
  if (plan.next !== undefined) return plan
  if (plan.clone?.services.every(({ isDone }) => isDone) !== true) {
    if (!clock.hasLasted(`cloning ${cloned.name}`, LIMITS_MS.stalled)) return plan
    const reason = `the clone has not started in ${LIMITS_MS.stalled / 60_000} minutes`
    return { ...ended('failed', reason), operations: plan.operations }
  }
  const held = comparisons.filter(({ shadow }) => shadow.held)
  if (held.length === 0) return { ...plan, next: { phase: 'shadowing' } }
  const until = timeText(clock.now + order.seconds * 1_000)
  const resumptions = held.map(one => changeShadow(one, { held: false, until }, 'the clone runs'))
  return { ...plan, operations: [...resumptions, ...plan.operations] }
}

/** @returns null once the balancers buffer the writes. A balancer that stays behind is ignored after a while. */
function bufferWrites({ real, order, cloned, comparisons }: ActiveShadow): ShadowPlan | null {
  const { name, snapshot, clock } = real
  const routes = shadowedRoutes(name, cloned.name, cloned.target.values(), snapshot)
  if (routes.length === 0) return ended('failed', 'it has no HTTP route whose requests could be copied')
  const missing = routes.filter(({ row }) => !comparisons.some(({ shadow }) => shadow.route === row.name))
  const hasClone = snapshot.clonesOf(name).includes(cloned.name)
  const note = 'the balancers begin to keep the writes'
  if (missing.length === 0) {
    const isBehind = !hasClone && comparisons.some(({ report }) => report.behind.length > 0)
    return isBehind && !clock.hasLasted(`behind ${cloned.name}`, LIMITS_MS.balancer) ? { note, operations: [] } : null
  }
  // The clone is created after all shadows, so somebody must have removed the missing one.
  if (hasClone) return ended('too little traffic', STOPPED)
  // The shadows must outlast `cloning`, even if several holders each start its timer again.
  const until = timeText(clock.now + 4 * LIMITS_MS.stalled)
  const operations = missing.map(route => createShadow(route, order, until, real))
  if (!clock.hasLasted(`lacking ${cloned.name}`, LIMITS_MS.placing)) return { note, operations }
  return { ...ended('failed', `the route ${missing[0]?.row.name} gets no shadow`), operations }
}

/**
 * Copy the volumes, and record the instant of the copy in the shadows. A node also reports that instant, but its report
 * is lost if the copy moves.
 *
 * @returns null once that is done
 */
function copyVolumes({ real, order, clone, comparisons }: ActiveShadow): ShadowPlan | null {
  const undated = comparisons.filter(({ shadow }) => shadow.since === undefined)
  if (undated.length === 0) return null
  const { isDone, copiedAt, note, hasFailed, operations } = planCopies(clone, order.freezeSeconds, real)
  if (!isDone) return hasFailed ? { ...ended('failed', note), operations } : { note, operations }
  if (copiedAt === undefined) return null
  return {
    note: 'its volumes are copied',
    operations: undated.map(one => changeShadow(one, { since: timeText(copiedAt) }, 'the volumes are copied'))
  }
}

/** Plan the networks and services of the clone like those of any application. */
function runClone({ cloned, reserved }: ActiveShadow): ShadowPlan {
  const networks = planNetworks(cloned, reserved)
  const workload = planServices(cloned.snapshot.replicasOf(cloned.name), cloned)
  const operations = operationsOf([networks, workload])
  const { failure } = workload.services.find(one => one.failure !== undefined) ?? {}
  if (failure === undefined) return { clone: { rollout: cloned, services: workload.services }, operations }
  return { ...ended('failed', `the clone has failed: ${failure.reason}`, failure.replica), operations }
}

const hasEnded = ({ shadow }: Comparison, now: number): boolean =>
  shadow.report !== undefined || Date.parse(shadow.until) <= now

/**
 * The release gets the verdict of its worst route. The final reports are written first, so that the verdict follows
 * from the log alone, and every holder comes to the same one.
 */
function planShadowing(active: ActiveShadow): ShadowPlan {
  const {
    real: { name, snapshot, clock },
    order,
    comparisons,
    cloned
  } = active
  const judged = comparisons.filter(isJudged)
  const routes = shadowedRoutes(name, cloned.name, cloned.target.values(), snapshot)
  const worst = worstOf(judged)
  if (worst === undefined || comparisons.length < routes.length) return ended('too little traffic', STOPPED)
  const { verdict, reason } = worst.report
  const note = judged.length === 1 ? reason : `${worst.shadow.route}: ${reason}`
  const open = comparisons.filter(({ shadow }) => shadow.report === undefined)
  if (open.length === 0) return ended(verdict, note)
  const isFinal =
    verdict !== 'too little traffic' ||
    comparisons.some(one => hasEnded(one, clock.now)) ||
    clock.hasLasted(`shadowing ${cloned.name}`, order.seconds * 1_000)
  if (!isFinal) return failIfUnreached(judged, clock) ?? { ...runClone(active), note }
  const operations = open.map(one => changeShadow(one, { report: one.report }, `its verdict is: ${one.report.verdict}`))
  return { note, operations }
}

const worstOf = (judged: readonly Comparison[]): Comparison | undefined =>
  judged.find(({ report }) => report.verdict === 'different') ??
  judged.find(({ report }) => report.verdict === 'too little traffic') ??
  judged.find(isSlower) ??
  judged[0]

/** The balancers cannot reach a clone that does not listen, or that fails the test of its route. */
function failIfUnreached(judged: readonly Comparison[], clock: Clock): ShadowPlan | undefined {
  const found = judged.find(
    ({ row, report: { problems, compared, writes } }) =>
      problems.length > 0 && compared + writes === 0 && clock.hasLasted(`unreached ${row.id}`, LIMITS_MS.gate)
  )
  return found && ended('failed', `the clone gets no requests of ${found.shadow.route}: ${found.report.problems[0]}`)
}

/**
 * Roll the release out, or end with its verdict. That waits until the clone is deleted, because the rollout needs its
 * memory, but a node that hangs does not hold it up for ever.
 */
function afterClearing(
  { app }: Application,
  removals: readonly RemovalPlan[],
  { name, snapshot, clock }: RolloutState
): Pick<ShadowPlan, 'next' | 'note'> {
  if (!removals.every(({ isDone }) => isDone) && !clock.hasLasted(`clearing ${name} ${app.wanted}`, LIMITS_MS.ending))
    return { note: 'the clone is being deleted' }
  // Without its reports, which somebody may have deleted, nobody knows whether the release is slower.
  const comparisons = comparisonsOf(name, app.wanted, snapshot)
  const isFastEnough = comparisons.length > 0 && !comparisons.some(isSlower)
  const isPromoted = app.shadow?.promote === true && app.rollout?.shadow?.verdict === 'same' && isFastEnough
  if (isPromoted) return { next: { phase: 'starting', scale: promotedScale(app) } }
  return { next: { phase: 'done', outcome: 'shadowed' } }
}

const REMOVAL_REASON = 'the shadow has ended'

interface RemovalPlan extends Planned {
  /** Whether nothing is left of the clone, except for a guest that is kept for its output. */
  readonly isDone: boolean
}

/**
 * Delete a clone whose shadow has ended: first its replicas, and then its volumes and networks.
 *
 * If a replica has made the clone fail, its stopped guest is kept so that people can read its output. That guest is
 * detached from the volumes and networks, which can then be deleted.
 */
function planCloneRemoval(clone: string, rollout: RolloutState): RemovalPlan {
  const { snapshot } = rollout
  const replicas = snapshot.replicasOf(clone).filter(one => !(isKeptForOutput(one, rollout) && isDetached(one)))
  if (replicas.length > 0) return { isDone: false, operations: replicas.flatMap(one => tearDown(one, rollout)) }
  const rows = [
    ...snapshot.ownedBy(clone, GUEST_KINDS.guest).filter(row => copyIn(row) !== undefined),
    ...snapshot.ownedBy(clone, GUEST_KINDS.network).filter(({ name }) => !snapshot.isNetworkUsed(name))
  ]
  return { isDone: rows.length === 0, operations: rows.map(row => remove(row, REMOVAL_REASON)) }
}

/** The next step for one replica: kill it, wait until it is down, and then remove or detach it. */
function tearDown(replica: Replica, rollout: RolloutState): readonly Operation[] {
  const { row, isStarted } = replica
  // A clone answers no real client and its data is thrown away, so it is killed without a grace period.
  if (isStarted)
    return [change(row, { definition: { ...stoppedReplica(row.definition), force: true } }, REMOVAL_REASON)]
  // There is no need to wait for a silent node, which deletes the guest when it returns.
  if (!isDown(replica) && !isSilent(replica, rollout)) return []
  return [isKeptForOutput(replica, rollout) ? detach(replica) : remove(row, REMOVAL_REASON)]
}

/** The output is given up if the guest would hold up the removal of the application, or the drain of its node. */
const isKeptForOutput = ({ row, node }: Replica, { record, isRemoving, snapshot }: RolloutState): boolean =>
  row.name === record?.shadow?.replica && !isRemoving && node !== undefined && !snapshot.isLeaving(node)

const isDetached = ({ isStarted, row: { definition } }: Replica): boolean =>
  !isStarted && listOf(definition['networks']).length === 0 && listOf(definition['volumes']).length === 0

function detach({ row }: Replica): Operation {
  const definition = { ...row.definition, networks: [], volumes: [], services: [] }
  return change(row, { definition, keys: [] }, 'only its output stays')
}
