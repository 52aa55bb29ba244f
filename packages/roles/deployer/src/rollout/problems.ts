/** Finds the problems of an application, which follow from its plan. Pure. */

import {
  fitsArchitecture,
  GUEST_KINDS,
  GUEST_TOPICS,
  hasOtherSource,
  isMoving,
  lifeOf,
  recoveryAdvice,
  revealingKeys,
  writtenMounts
} from '@hivemind/contracts'
import type { Problem, Step } from '@hivemind/role'
import { backupProblems } from '../backups/reports.ts'
import { problem, type ReplicaObstacle } from '../problem-types.ts'
import { type ServiceVersion, servicesOf } from '../state/applications.ts'
import { colocatedGroups } from '../state/colocation.ts'
import { sourcesOf } from '../state/data-sources.ts'
import { presentServices } from '../state/history.ts'
import { ingressesOf, volumeResource } from '../state/names.ts'
import type { Replica } from '../state/snapshot.ts'
import { LIMITS_MS } from './model/clock.ts'
import { requiredNodes } from './model/homes.ts'
import type { RolloutState } from './model/rollout-state.ts'
import type { ApplicationPlan } from './planner.ts'
import { noteOf } from './progress.ts'
import { abandonedFills } from './resources/abandoned-fills.ts'
import { hasUnprovenRefresh } from './resources/restores.ts'
import { routeOf } from './services/gates.ts'
import { healingRestartsOf } from './services/healing.ts'
import { mayBeRunning } from './services/job.ts'
import type { ServicePlan } from './services/service-plan.ts'
import { snapshotProblems } from './snapshots/status.ts'

/** @param refusal - why the log has refused one of the application's operations */
export function problemsOf(
  { rollout, services: plans }: ApplicationPlan,
  refusal: string | undefined
): readonly Problem[] {
  const app = rollout.name
  if (plans === null) return [problem('app-unreadable', `app/${app}`, { app })]
  return [
    ...(refusal === undefined ? [] : [problem('app-write-refused', `app/${app}`, refusal)]),
    ...releaseFailed(rollout),
    ...releaseStopped(rollout),
    ...unmountedVolumes(rollout),
    ...stoppedServices(rollout),
    ...revealedSecrets(rollout),
    ...snapshotProblems(rollout),
    ...backupProblems(rollout.application, rollout.snapshot),
    ...rolloutStalls(plans, rollout),
    ...plans.flatMap(plan => poolData(plan, rollout)),
    ...plans.flatMap(plan => [...replicasMissing(plan, rollout), ...replicaRestarts(plan, rollout)])
  ]
}

/** The way back for the lost volumes of a first release. Once a release serves, `replicas-missing` tells that. */
function firstReleaseRecovery({ name, application, snapshot, clock }: RolloutState): readonly Step[] | undefined {
  if (application?.app.serving !== 0) return undefined
  const mounts = servicesOf(application, application.app.wanted).flatMap(({ spec }) => spec.volumes)
  const sources = sourcesOf(name, mounts, snapshot, clock.now)
  return recoveryAdvice(sources.filter(one => one.disk.state !== 'removed' || hasOtherSource(one)))?.steps
}

function releaseFailed(rolloutState: RolloutState): readonly Problem[] {
  const { name, application, isRemoving } = rolloutState
  const { rollout, serving = 0 } = application?.app ?? {}
  if (rollout?.failure === undefined || isRemoving) return []
  const { service, reason, replica } = rollout.failure
  return [
    problem(
      'release-failed',
      `app/${name}`,
      {
        app: name,
        release: rollout.release,
        serving,
        service,
        reason,
        hasRunJob: rollout.hasRunJob === true,
        hasOutput: replica !== '',
        recovery: firstReleaseRecovery(rolloutState)
      },
      { since: rollout.since }
    )
  ]
}

/** A shadow has kept a release from being promoted. The person who ordered it may believe that it serves. */
function releaseStopped({ name, application, isRemoving }: RolloutState): readonly Problem[] {
  const { rollout, serving = 0, wanted, shadow } = application?.app ?? {}
  if (rollout?.outcome !== 'shadowed' || rollout.release !== wanted || shadow?.promote !== true || isRemoving) return []
  const stop = { app: name, release: rollout.release, serving, reason: rollout.shadow?.reason ?? '' }
  return [problem('release-stopped', `app/${name}`, stop, { since: rollout.since })]
}

function unmountedVolumes({ name: app, application, snapshot, isRemoving }: RolloutState): readonly Problem[] {
  const found = application === undefined || isRemoving ? [] : abandonedFills(application, snapshot)
  // An object has only one problem of a type.
  return [...new Map(found.map(one => [one.service, one])).values()].map(one =>
    problem('volume-unmounted', `app/${app}/${one.service}`, { ...one, app })
  )
}

function revealedSecrets({ name: app, application, isRemoving, isClone }: RolloutState): readonly Problem[] {
  if (isRemoving || isClone) return []
  return [...Map.groupBy(presentServices(application), ({ name }) => name)].flatMap(([service, versions]) => {
    const keys = [...new Set(versions.flatMap(({ spec }) => revealingKeys(spec)))]
    return keys.length === 0 ? [] : [problem('app-reveals-secret', `app/${app}/${service}`, { app, service, keys })]
  })
}

/** A pool deletes its machines whenever the load falls, so nothing can save what their replicas have written. */
function poolData({ replicas }: ServicePlan, rollout: RolloutState): readonly Problem[] {
  const written = replicas.flatMap(replica => {
    const { spec } = (replica.isLive && replica.phase === 'running' && rollout.versionOf(replica.revision)) || {}
    if (spec?.pool === undefined) return []
    // An earlier release does not report `VOLUME`s, which is no reason for a problem.
    const report = { writtenVolumes: [], ...replica }
    return writtenMounts(rollout.snapshot.mountsOf(spec), report).map(({ path }) => ({
      path,
      service: replica.service
    }))
  })
  const [first] = written
  return first === undefined
    ? []
    : [problem('data-unkept', `app/${rollout.name}/${first.service}`, { ...first, app: rollout.name })]
}

/** Nobody misses an application that has never started. */
function stoppedServices(rollout: RolloutState): readonly Problem[] {
  const { name: app, target, stopped, awaitsFirstStart } = rollout
  return [...(awaitsFirstStart ? [] : stopped)]
    .flatMap(service => target.get(service) ?? [])
    .map(version => {
      const routes = ingressesOf(app, version).flatMap(one => routeOf(one, rollout) ?? [])
      const isExposed = routes.some(({ definition }) => !definition['maintenance'])
      return problem('service-stopped', `app/${app}/${version.name}`, { app, service: version.name, isExposed })
    })
}

function rolloutStalls(plans: readonly ServicePlan[], rollout: RolloutState): readonly Problem[] {
  const { application, name, phase, isRemoving } = rollout
  // A removed application is still planned, because its volumes stay.
  if (application === undefined && plans.length === 0) return []
  if ((phase !== 'starting' && !isRemoving) || !hasStalled(rollout)) return []
  return [isRemoving ? stalledRemoval(plans, name) : stalledStart(plans, rollout)]
}

/** The log says since when a release has been starting, so a new holder does not hide its stall for the whole limit. */
function hasStalled({ record, name, release, isRemoving, clock }: RolloutState): boolean {
  const since = record?.since ?? clock.now
  const limit = isRemoving ? 'ending' : clock.hasReached(since + LIMITS_MS.stalled) ? 'stalledBefore' : 'stalled'
  return clock.hasLasted(`stalled ${name} ${release}`, LIMITS_MS[limit])
}

function stalledRemoval(plans: readonly ServicePlan[], app: string): Problem {
  const [left] = plans.flatMap(({ retiring }) => retiring)
  return problem(
    'rollout-stalls',
    `app/${app}`,
    {
      phase: 'removing',
      app,
      left: left && { replica: left.row.name, node: left.node?.name },
      absentNode: left?.node?.reachable === false ? left.node.name : undefined
    },
    { dependsOn: absentNodeOf(left) }
  )
}

function stalledStart(plans: readonly ServicePlan[], rollout: RolloutState): Problem {
  const { name: app, release, application } = rollout
  const late = plans.find(({ isDone }) => !isDone)
  const job = plans.flatMap(({ replicas }) => replicas).find(one => one.isJob && mayBeRunning(one, rollout))
  return problem(
    'rollout-stalls',
    `app/${app}`,
    {
      phase: 'starting',
      app,
      release,
      isFirst: (application?.app.serving ?? 0) === 0,
      runningJob: job?.service,
      late: late && { service: late.service.name, note: noteOf(late) },
      recovery: firstReleaseRecovery(rollout)
    },
    { dependsOn: absentNodeOf(late?.replicas.find(({ node }) => node?.reachable === false)) }
  )
}

const absentNodeOf = (replica: Replica | undefined): readonly string[] =>
  replica?.node?.reachable === false ? [`node/${replica.node.name}`] : []

/** A service has fewer working replicas than it needs. A revision on trial makes its release fail instead. */
function replicasMissing(plan: ServicePlan, rollout: RolloutState): readonly Problem[] {
  const {
    service: { name, target },
    next,
    passed,
    gates
  } = plan
  if (target === undefined || next === undefined || rollout.isChanged(target) || passed >= next.wanted) return []
  // A node reports a replica that crashes. Nothing else tells that the last replica hangs, so that has no delay.
  const hangs = passed === 0 && plan.replicas.some(one => one.health === 'unhealthy' || healingRestartsOf(one) > 0)
  if (!rollout.clock.hasLasted(`missing ${rollout.name} ${name}`, LIMITS_MS.missing) && !hangs) return []
  const replica = next.members.find(one => gates.get(one)?.isPassed === false)
  const moves = replica !== undefined && replica.phase !== 'unknown' && isMoving(lifeOf(replica.row))
  const isDown =
    passed === 0 &&
    !moves &&
    !next.leaving.some(({ phase, health = 'healthy' }) => phase === 'running' && health === 'healthy')
  return [
    problem(
      'replicas-missing',
      `app/${rollout.name}/${name}`,
      {
        app: rollout.name,
        service: name,
        passed,
        wanted: next.wanted,
        isDown,
        replica: replica?.row.name ?? name,
        note: noteOf(plan),
        replaced: next.leaving.find(({ health }) => health === 'unhealthy')?.row.name,
        obstacle: absentHome(target, replica, rollout) ?? obstacleOf(target, replica, rollout),
        followsRefresh: hasUnprovenRefresh(rollout)
      },
      { dependsOn: dependenciesOf(target, replica, rollout) }
    )
  ]
}

/** A replica keeps failing its health check. A single restart may be an accident, and is not reported. */
function replicaRestarts(
  { service: { name, replicas } }: ServicePlan,
  { name: app, clock }: RolloutState
): readonly Problem[] {
  const restarted = replicas
    .filter(replica => replica.isLive && healingRestartsOf(replica) > 1)
    .sort((one, other) => healingRestartsOf(other) - healingRestartsOf(one))
  const [worst] = restarted
  if (worst === undefined) return []
  const isOver =
    restarted.every(({ health }) => health === 'healthy') &&
    clock.hasLasted(`recovered ${app} ${name}`, LIMITS_MS.recovered)
  const found = { app, service: name, replica: worst.row.name, restarts: healingRestartsOf(worst), isOver }
  return [problem('replica-restarts', `app/${app}/${name}`, found)]
}

/** The objects whose problem would explain why a replica does not work. */
function dependenciesOf(
  { spec }: ServiceVersion,
  replica: Replica | undefined,
  { name, snapshot }: RolloutState
): readonly string[] {
  // A volume explains only why a replica cannot start. Its late standby, for example, makes no program fail.
  const hasStarted = replica?.phase === 'running' || (replica?.exit?.outcome ?? 'asked') !== 'asked'
  const volumes = hasStarted ? [] : spec.volumes.map(volume => volumeResource(name, volume))
  const guests = [replica?.row.name ?? [], volumes.filter(volume => !hasFormerCopy(volume, snapshot))].flat()
  return [...absentNodeOf(replica), ...guests.map(guest => `vm/${guest}`)]
}

/** Whether a node keeps disks that a volume had before. Their problem has the volume's name, and explains nothing. */
function hasFormerCopy(volume: string, snapshot: RolloutState['snapshot']): boolean {
  const present = snapshot.find(GUEST_KINDS.guest, volume)?.id
  return (
    present !== undefined &&
    snapshot.view.feeds
      .filter(({ topic }) => topic === GUEST_TOPICS.guests)
      .flatMap(({ facts }) => Object.values(facts) as ReadonlyArray<{ kept?: { id?: unknown; name?: unknown } } | null>)
      .some(fact => fact?.kept?.name === volume && fact.kept.id !== present)
  )
}

function absentHome(
  version: ServiceVersion,
  replica: Replica | undefined,
  rollout: RolloutState
): ReplicaObstacle | undefined {
  if (replica === undefined || replica.hostData.length === 0) return undefined
  const { phase, node, row, hostData } = replica
  const paths = hostData.map(({ source }) => source)
  if (phase === 'unknown' && node !== undefined) return { type: 'home', node: node.name, paths, state: 'silent' }
  const home = requiredNodes(version, rollout).find(({ id }) => id === row.definition['hint'])
  if (phase !== 'placing' || home === undefined) return undefined
  const member = rollout.snapshot.view.members.find(({ id }) => id === home.id)
  const state = member === undefined ? 'left' : !member.reachable ? 'silent' : member.isDraining ? 'drained' : 'unfit'
  return { type: 'home', node: member?.name ?? home.name, paths, state }
}

function obstacleOf(
  { name, spec }: ServiceVersion,
  replica: Replica | undefined,
  { name: app, snapshot, target, clock }: RolloutState
): ReplicaObstacle {
  const group = colocatedGroups([...target.values()]).find(services => services.some(one => one.name === name)) ?? []
  const sources = sourcesOf(
    app,
    group.flatMap(one => one.spec.volumes),
    snapshot,
    clock.now
  )
  const recovery = recoveryAdvice(sources)?.steps
  const node = replica?.phase === 'unknown' && replica.isPinned ? replica.node?.name : undefined
  if (node !== undefined) return { type: 'absent-node', node, recovery }
  if (recovery !== undefined) return { type: 'lost-volumes', recovery }
  if (replica?.phase !== 'placing') return { type: 'program' }
  const home = sources.find(({ disk }) => disk.state === 'intact')
  if (home?.disk.node === undefined) return { type: 'no-node' }
  const found = snapshot.nodeArchitecture(snapshot.view.members.find(one => one.name === home.disk.node)?.id ?? '')
  const standby = snapshot.eligibleNodes(spec).find(({ id, reachable }) => reachable && id === home.standby?.node.id)
  return {
    type: 'unfit-node',
    node: home.disk.node,
    volume: home.name,
    standbyNode: standby?.name,
    architecture: fitsArchitecture(snapshot.imageArchitecture(spec.image), found) ? undefined : found
  }
}
