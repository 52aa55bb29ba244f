/**
 * Services with the same image and volumes of their own may be the *members* of a cluster of their own, such as etcd.
 * They stop for an update one after another, so that they keep their quorum. Pure.
 *
 * Only the stop of a replica that works ever waits. Members often become healthy only together, so those that are new
 * or down start at once. The turns follow from the replicas alone, and so hold for a rollback too.
 */
import { isHostData, needsSoleWriter, serviceMounts } from '@hivemind/contracts'
import type { Failure } from '../../kinds.ts'
import { someOf } from '../../lists.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import { volumeResource } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { Service } from './update.ts'

interface Member {
  readonly version: ServiceVersion
  /** Its replicas of the target, and those of other revisions. */
  readonly next: readonly Replica[]
  readonly old: readonly Replica[]
}

/** By service, the member for which it waits before it stops. */
export type Turns = ReadonlyMap<string, string>

/** @param order - the target in its start order, which is also the order of the turns */
export function planTurns(
  order: readonly ServiceVersion[],
  replicas: ReadonlyMap<string, readonly Replica[]>,
  rollout: RolloutState
): Turns {
  // A service that a release adds may work only when the others have learnt of it, so nobody waits for it.
  const isAdded = ({ name }: ServiceVersion): boolean => rollout.isTrial && !rollout.fallback.get(name)?.replicas
  const candidates = order
    .filter(one => !one.spec.job && one.replicas > 0 && !isAdded(one))
    .map((version): Member => {
      const { next = [], old = [] } = Object.groupBy(replicas.get(version.name) ?? [], ({ revision }) =>
        revision === version.revision ? 'next' : 'old'
      )
      return { version, next, old }
    })
  if (!candidates.some(isQueued)) return new Map()
  return new Map(groupsOf(candidates, rollout).flatMap(group => turnsIn(group, rollout)))
}

/** The members that are down and stay as they are, while a working member of their cluster is to be replaced. */
export function missingMembers(replaced: ReadonlySet<string>, rollout: RolloutState): string[] {
  const replicas = Map.groupBy(rollout.snapshot.replicasOf(rollout.name), ({ service }) => service)
  const candidates = [...rollout.target.values()]
    .filter(one => !one.spec.job && (one.replicas > 0 || rollout.stopped.has(one.name)))
    .map((version): Member => ({ version, next: [], old: replicas.get(version.name) ?? [] }))
  const missing = groupsOf(candidates, rollout)
    .filter(group => group.some(({ version, old }) => replaced.has(version.name) && old.some(works)))
    .flatMap(group => group.filter(({ version, old }) => !replaced.has(version.name) && !old.some(works)))
  return [...new Set(missing.map(({ version }) => version.name))]
}

/** A release may give a new image to only some members, so the image before it counts too. */
function groupsOf(candidates: readonly Member[], rollout: RolloutState): ReadonlyArray<readonly Member[]> {
  const uses = candidates.flatMap(member => {
    const { name, spec } = member.version
    const images = new Set([spec.image, rollout.fallback.get(name)?.spec.image ?? spec.image])
    const volumes = new Set(
      spec.volumes
        .filter(({ readOnly, concurrent }) => !readOnly && !concurrent)
        .map(volume => volumeResource(rollout.name, volume))
    )
    // Members on different nodes may have the same host path, so it counts as each one's own.
    if (serviceMounts(spec).filter(isHostData).some(needsSoleWriter)) volumes.add(`host paths of ${name}`)
    return [...images].map(image => ({ image, member, volumes: [...volumes] }))
  })
  return [...Map.groupBy(uses, ({ image }) => image).values()].map(alike => {
    const mounts = Map.groupBy(
      alike.flatMap(({ volumes }) => volumes),
      volume => volume
    )
    return alike.filter(({ volumes }) => volumes.some(one => mounts.get(one)?.length === 1)).map(({ member }) => member)
  })
}

const works = ({ isLive, phase, health = 'healthy' }: Replica): boolean =>
  isLive && phase === 'running' && health === 'healthy'

/**
 * Whether a member has yet to stop a replica that may be working. One that waits for a dependency or a promotion has no
 * successor yet, and holds up nobody, because it may be waiting for another member.
 */
const isQueued = ({ next, old }: Member): boolean =>
  next.length > 0 && old.some(one => works(one) || (one.isLive && one.phase === 'unknown'))

function turnsIn(group: readonly Member[], rollout: RolloutState): ReadonlyArray<readonly [string, string]> {
  const queue = group.filter(isQueued)
  const [first] = queue
  if (first === undefined) return []
  // The troubles of a service that a release leaves alone do not hold up that release.
  const isBystander = ({ version, next }: Member): boolean =>
    rollout.isChanged(first.version) && !rollout.isChanged(version) && next.some(({ isLive }) => isLive)
  const absent = group.filter(one => !isBystander(one) && isAbsent(one, rollout) && !isGivenUp(one, rollout))
  return queue.flatMap(member => {
    const awaited = absent.findLast(other => other !== member) ?? first
    return awaited === member ? [] : [[member.version.name, awaited.version.name] as const]
  })
}

/** Whether a member has begun its update, and is not known to work in either revision. */
function isAbsent({ next, old }: Member, { clock }: RolloutState): boolean {
  const isBack = (replica: Replica): boolean =>
    replica.phase === 'ended'
      ? replica.isLive
      : works(replica) &&
        (replica.health !== undefined || clock.hasLasted(`rejoin ${replica.row.id}`, LIMITS_MS.rejoin))
  return next.length > 0 && !old.some(works) && !next.some(isBack)
}

/** A revision on trial comes back or fails its release. A rollback cannot fail, so it goes on after a while. */
const isGivenUp = ({ version }: Member, rollout: RolloutState): boolean =>
  !rollout.isChanged(version) && rollout.clock.hasLasted(`turn ${version.revision}`, LIMITS_MS.gate)

/** A change that all members must get at once, such as a new shared secret, looks like a broken release. */
export function turnAdvice(failure: Failure, services: readonly Service[], { name: app }: RolloutState): string[] {
  const waiting = services.filter(({ turnAfter }) => turnAfter === failure.service).map(({ name }) => name)
  if (waiting.length === 0 || failure.replica === '') return []
  return [
    `if it must change together with ${someOf(waiting)}, run "hivemind app stop ${app}", ` +
      `apply with --no-start, and run "hivemind app start ${app}"`
  ]
}
