/**
 * The problems that the deployer reports about an application, each with its remedy. They follow from its plan. Pure.
 */

import {
  type DataSources, fitsArchitecture, GUEST_KINDS, GUEST_TOPICS, hasOtherSource, isMoving, lifeOf, recoveryAdvice
} from '@hivemind/contracts'
import type { MemberRow, Problem } from '@hivemind/role'
import { type ServiceVersion, servicesOf } from '../state/applications.ts'
import { colocatedGroups } from '../state/colocation.ts'
import { sourcesOf } from '../state/data-sources.ts'
import { volumeResource } from '../state/names.ts'
import type { Replica } from '../state/snapshot.ts'
import { LIMITS_MS } from './model/clock.ts'
import type { RolloutState } from './model/rollout-state.ts'
import type { ApplicationPlan } from './planner.ts'
import { noteOf } from './progress.ts'
import { healingRestartsOf } from './services/healing.ts'
import { mayBeRunning } from './services/job.ts'
import type { ServicePlan } from './services/service-plan.ts'
import { snapshotProblems } from './snapshots/status.ts'

/** @param refusal - why the log has refused one of the application's operations */
export function problemsOf (
  { rollout, services: plans }: ApplicationPlan, refusal: string | undefined
): readonly Problem[] {
  const object = `app/${rollout.name}`
  if (plans === null) {
    return [{
      type: 'app-unreadable', object, severity: 'critical',
      cause: `a resource of ${rollout.name} is missing or invalid, so its replicas are left as they are`,
      remedy: 'Apply it again: hivemind apply'
    }]
  }
  const refused: Problem[] = refusal === undefined ? [] : [{
    type: 'app-write-refused', object, severity: 'warning', cause: refusal,
    remedy: 'Remove or rename what is in the way. The write is tried again by itself.'
  }]
  return [
    ...refused,
    ...releaseFailed(rollout),
    ...releaseStopped(rollout),
    ...snapshotProblems(rollout),
    ...rolloutStalls(plans, rollout),
    ...plans.flatMap(plan => [...replicasMissing(plan, rollout), ...replicaRestarts(plan, rollout)])
  ]
}

/** The way back for the lost volumes of a first release. Once a release serves, `replicas-missing` tells that. */
function firstReleaseRemedy ({ name, application, snapshot, clock }: RolloutState): string | undefined {
  if (application?.app.serving !== 0) return undefined
  const mounts = servicesOf(application, application.app.wanted).flatMap(({ spec }) => spec.volumes)
  const sources = sourcesOf(name, mounts, snapshot, clock.now)
  const advice = recoveryAdvice(sources.filter(one => one.disk.state !== 'removed' || hasOtherSource(one)))
  return advice && `${advice.remedy.replace(/\.$/, '')}. Then run: hivemind apply`
}

function releaseFailed (rolloutState: RolloutState): readonly Problem[] {
  const { name, application, isRemoving } = rolloutState
  const { rollout, serving = 0 } = application?.app ?? {}
  if (rollout?.failure === undefined || isRemoving) return []
  const { service, reason, replica } = rollout.failure
  const state = serving === 0 ? 'has failed' : `has failed, and ${serving} serves`
  const caution = rollout.hasRunJob === true ? '; a job had begun, so the data may have changed' : ''
  const output = replica === '' ? '' : ` (its output: hivemind app logs ${name} ${service})`
  return [{
    type: 'release-failed', object: `app/${name}`, severity: 'warning', since: rollout.since,
    cause: `release ${rollout.release} ${state}: ${service}: ${reason}${caution}`,
    remedy: firstReleaseRemedy(rolloutState) ?? `Correct it${output}, and run: hivemind apply`
  }]
}

/** A shadow has kept a release from being promoted. The person who ordered it may believe that it serves. */
function releaseStopped ({ name, application, isRemoving }: RolloutState): readonly Problem[] {
  const { rollout, serving, wanted, shadow } = application?.app ?? {}
  if (rollout?.outcome !== 'shadowed' || rollout.release !== wanted || shadow?.promote !== true || isRemoving) return []
  return [{
    type: 'release-stopped', object: `app/${name}`, severity: 'warning', since: rollout.since,
    cause: `release ${wanted} was stopped by its shadow, and ${serving} serves: ${rollout.shadow?.reason}`,
    remedy: `See why (hivemind app show ${name}), correct it, and run: hivemind apply`
  }]
}

function rolloutStalls (plans: readonly ServicePlan[], rollout: RolloutState): readonly Problem[] {
  const { application, name, phase, release, isRemoving, clock } = rollout
  // A removed application is still planned, because its volumes stay.
  if (application === undefined && plans.length === 0) return []
  const limitMs = isRemoving ? LIMITS_MS.ending : LIMITS_MS.stalled
  if ((phase !== 'starting' && !isRemoving) || !clock.hasLasted(`stalled ${name} ${release}`, limitMs)) return []
  const [left] = plans.flatMap(({ retiring }) => retiring)
  const late = plans.find(({ isDone }) => !isDone)
  const cause = isRemoving
    ? `it is not removed yet${left === undefined ? '' : `: ${left.row.name} on ${left.node?.name} has not stopped`}`
    : `release ${release} is stuck${late === undefined ? '' : `: ${late.service.name}: ${noteOf(late)}`}`
  const remedy = isRemoving ? removalRemedy(left, name) : firstReleaseRemedy(rollout) ?? startRemedy(plans, rollout)
  const waiting = isRemoving ? left : late?.replicas.find(({ node }) => node?.reachable === false)
  const dependsOn = absentNodeOf(waiting)
  return [{ type: 'rollout-stalls', object: `app/${name}`, severity: 'warning', cause, remedy, dependsOn }]
}

const absentNodeOf = (replica: Replica | undefined): readonly string[] =>
  replica?.node?.reachable === false ? [`node/${replica.node.name}`] : []

export const removalRemedy = (left: Replica | undefined, app: string): string => left?.node?.reachable === false
  ? `Bring that node back. If it is lost for good: hivemind node remove ${left.node.name} --force --reason TEXT`
  : `See what is left: hivemind app show ${app}`

/** A rollback does not always help: a first release has nothing to go back to, and a hanging job would run on. */
function startRemedy (plans: readonly ServicePlan[], rollout: RolloutState): string {
  const { serving = 0 } = rollout.application?.app ?? {}
  const job = plans.flatMap(({ replicas }) => replicas).find(one => one.isJob && mayBeRunning(one, rollout))
  const next = job !== undefined ? `If its job hangs, end it: hivemind vm stop ${job.row.name}`
    : serving === 0 ? 'Correct it, and run: hivemind apply' : `To go back: hivemind app rollback ${rollout.name}`
  return `See why (hivemind app show ${rollout.name}). ${next}`
}

/** A service has fewer working replicas than it needs. A revision on trial makes its release fail instead. */
function replicasMissing (plan: ServicePlan, rollout: RolloutState): readonly Problem[] {
  const { service: { name, target }, next, passed, gates } = plan
  if (target === undefined || next === undefined || rollout.isChanged(target) || passed >= next.wanted) return []
  // A node reports a replica that crashes. Nothing else tells that the last replica hangs, so that has no delay.
  const hangs = passed === 0 && plan.replicas.some(one => one.health === 'unhealthy' || healingRestartsOf(one) > 0)
  if (!rollout.clock.hasLasted(`missing ${rollout.name} ${name}`, LIMITS_MS.missing) && !hangs) return []
  const replica = next.members.find(one => gates.get(one)?.isPassed === false)
  const moves = replica !== undefined && replica.phase !== 'unknown' && isMoving(lifeOf(replica.row))
  const isDown = passed === 0 && !moves && next.leaving.every(({ phase }) => phase !== 'running')
  const remedy = remedyFor(target, replica, rollout)
  const replaced = next.leaving.find(({ health }) => health === 'unhealthy')
  const origin = replaced === undefined ? '' : `${replaced.row.name} fails its health check; `
  return [{
    type: 'replicas-missing', object: `app/${rollout.name}/${name}`, severity: isDown ? 'critical' : 'warning', remedy,
    dependsOn: dependenciesOf(target, replica, rollout),
    cause: `${passed} of ${next.wanted} replicas work: ${origin}${replica?.row.name ?? name}: ${noteOf(plan)}`
  }]
}

/** A replica keeps failing its health check. A single restart may be an accident, and is not reported. */
function replicaRestarts (
  { service: { name, replicas } }: ServicePlan, { name: app, clock }: RolloutState
): readonly Problem[] {
  const restarted = replicas.filter(replica => replica.isLive && healingRestartsOf(replica) > 1)
    .sort((one, other) => healingRestartsOf(other) - healingRestartsOf(one))
  const [worst] = restarted
  if (worst === undefined) return []
  const isOver = restarted.every(({ health }) => health === 'healthy') &&
    clock.hasLasted(`recovered ${app} ${name}`, LIMITS_MS.recovered)
  return [{
    type: 'replica-restarts', object: `app/${app}/${name}`, severity: isOver ? 'info' : 'warning',
    cause: `${worst.row.name} was restarted ${healingRestartsOf(worst)} times, because it kept failing its health check`,
    remedy: `Read its output (hivemind app logs ${app} ${name}), and correct the service or its health check.`
  }]
}

/** The objects whose problem would explain why a replica does not work. */
function dependenciesOf (
  { spec }: ServiceVersion, replica: Replica | undefined, { name, snapshot }: RolloutState
): readonly string[] {
  // A volume explains only why a replica cannot start. Its late standby, for example, makes no program fail.
  const hasStarted = replica?.phase === 'running' || (replica?.exit?.outcome ?? 'asked') !== 'asked'
  const volumes = hasStarted ? [] : spec.volumes.map(volume => volumeResource(name, volume))
  const guests = [replica?.row.name ?? [], volumes.filter(volume => !hasFormerCopy(volume, snapshot))].flat()
  return [...absentNodeOf(replica), ...guests.map(guest => `vm/${guest}`)]
}

/** Whether a node keeps disks that a volume had before. Their problem has the volume's name, and explains nothing. */
function hasFormerCopy (volume: string, snapshot: RolloutState['snapshot']): boolean {
  const present = snapshot.find(GUEST_KINDS.guest, volume)?.id
  return present !== undefined && snapshot.view.feeds.filter(({ topic }) => topic === GUEST_TOPICS.guests)
    .flatMap(({ facts }) => Object.values(facts) as ReadonlyArray<{ kept?: { id?: unknown, name?: unknown } } | null>)
    .some(fact => fact?.kept?.name === volume && fact.kept.id !== present)
}

/** A replica runs only beside its volumes, so another node is of use only if a standby brings the data there. */
function placingRemedy (
  app: string, sources: readonly DataSources[], eligible: readonly MemberRow[], correction: string
): string {
  const show = `See what it waits for: hivemind app show ${app}`
  const volume = sources.find(({ disk }) => disk.state === 'intact')
  if (volume === undefined) return `Add a node that can run it, or make room on one. ${show}`
  const other = eligible.find(({ id, reachable }) => reachable && id === volume.standby?.node.id)
  const remedy = `Its volumes are on ${volume.disk.node}. ${correction}`
  return other === undefined
    ? `${remedy}. ${show}`
    : `${remedy}, or bring them to ${other.name}, which loses nothing: hivemind volume promote ${volume.name}`
}

/** The remedy for missing replicas: get lost volumes back, make room, or read the output. */
function remedyFor (
  { name, spec }: ServiceVersion, replica: Replica | undefined, { name: app, snapshot, target, clock }: RolloutState
): string {
  const group = colocatedGroups([...target.values()]).find(services => services.some(one => one.name === name)) ?? []
  const sources = sourcesOf(app, group.flatMap(one => one.spec.volumes), snapshot, clock.now)
  const advice = recoveryAdvice(sources)
  const node = replica?.phase === 'unknown' && replica.isPinned ? replica.node?.name : undefined
  if (node !== undefined) return `Its volumes are on ${node}. ${advice?.remedy ?? 'Bring that node back.'}`
  if (advice !== undefined) return advice.remedy
  const home = sources.find(({ disk }) => disk.state === 'intact')
  const found = snapshot.nodeArchitecture(snapshot.view.members.find(one => one.name === home?.disk.node)?.id ?? '')
  const correction = fitsArchitecture(snapshot.imageArchitecture(spec.image), found)
    ? 'Give that node the capacity and the tags that it needs'
    : `Apply it with "platform: linux/${found}" for the processor of that node`
  return replica?.phase === 'placing'
    ? placingRemedy(app, sources, snapshot.eligibleNodes(spec), correction)
    : `Read its output (hivemind app logs ${app} ${name}), then try: hivemind app restart ${app} ${name}`
}
