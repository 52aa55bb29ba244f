/** The service that an order takes away. Each line completes "this ...". Pure. */

import { exposuresOf } from '@hivemind/contracts'
import { listed, someOf } from '../../lists.ts'
import { Clock } from '../../rollout/model/clock.ts'
import { RolloutState } from '../../rollout/model/rollout-state.ts'
import { missingMembers } from '../../rollout/services/turns.ts'
import { stopsToUpdate } from '../../rollout/services/volumes.ts'
import {
  type Application,
  inStartOrder,
  type NamedSpec,
  predecessorsOf,
  type ServiceVersion,
  servicesOf
} from '../../state/applications.ts'
import type { ScaledService } from '../../state/history.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { DraftedService } from '../draft.ts'

const runs = ({ spec, replicas }: ScaledService): boolean => !spec.job && replicas > 0

/** The running services that depend on one of these, directly or through others. */
export function dependentsOf(names: readonly string[], services: readonly ScaledService[]): readonly ScaledService[] {
  const affected = new Set(names)
  const dependents: ScaledService[] = []
  for (const one of inStartOrder(services)) {
    if (affected.has(one.name) || !one.spec.dependsOn.some(({ service }) => affected.has(service))) continue
    affected.add(one.name)
    if (runs(one)) dependents.push(one)
  }
  return dependents
}

const namesOf = (services: readonly NamedSpec[]): string[] => services.map(({ name }) => name)

const shareVolume = (one: NamedSpec, other: NamedSpec): boolean =>
  one.spec.volumes.some(({ name }) => other.spec.volumes.some(volume => volume.name === name))

export interface Interruptions {
  /** These end by themselves, once the new replicas run. */
  readonly pauses: readonly string[]
  /** These may last, because something else is down already. */
  readonly outages: readonly string[]
}

/** For an order that lets a rollout go on, or go back: only the revisions that run now are replaced. */
export function switchInterruptions(
  application: Application,
  from: number,
  to: number,
  snapshot: Snapshot
): Interruptions {
  const { name } = application.row
  const started = new Set(
    snapshot
      .replicasOf(name)
      .filter(({ isStarted }) => isStarted)
      .map(one => one.revision)
  )
  const present = servicesOf(application, from).filter(({ revision }) => started.has(revision))
  const after = servicesOf(application, to).map(one => ({ ...one, keeps: one.number }))
  return updateInterruptions(name, present, after, snapshot)
}

/** @param present - the services that may run now: those of the release that serves, and of the one on trial */
export function updateInterruptions(
  app: string,
  present: readonly ServiceVersion[],
  after: ReadonlyArray<ScaledService & Pick<DraftedService, 'keeps'>>,
  snapshot: Snapshot
): Interruptions {
  const updates = after.filter(runs).flatMap(one => {
    const replaced = predecessorsOf(one.name, present, after).filter(
      old => runs(old) && old.number !== one.keeps && (old.name === one.name || shareVolume(old, one))
    )
    const stopsFirst = replaced.some(({ spec }) => stopsToUpdate(spec, one.spec))
    return replaced.length === 0 ? [] : { ...one, stopsFirst }
  })
  const pauses = updates
    .filter(({ stopsFirst }) => stopsFirst)
    .map(({ name }) =>
      [
        `interrupts ${app}/${name}, which stops before it starts again`,
        ...listed('and its dependents', namesOf(dependentsOf([name], after)))
      ].join(', ')
    )
  const outages = [
    ...listed(
      'may break a quorum, because these services with the same image are already down',
      missingMembers(new Set(namesOf(updates)), new RolloutState(app, snapshot, new Clock(0)))
    ),
    ...balancerInterruptions(
      app,
      updates.filter(({ stopsFirst }) => !stopsFirst),
      snapshot
    )
  ]
  return { pauses, outages }
}

/** The order names a service that it scales to 0, but not the services that need it. */
export function stopInterruptions(
  app: string,
  before: readonly ScaledService[],
  after: readonly ScaledService[]
): string[] {
  const running = new Set(namesOf(before.filter(runs)))
  return after
    .filter(({ name, replicas }) => replicas === 0 && running.has(name))
    .flatMap(({ name }) =>
      listed(`stops ${app}/${name}, which interrupts its dependents`, namesOf(dependentsOf([name], after)))
    )
}

/** nginx runs on without its agent, and sends its requests to the replicas that it has last heard of. */
function balancerInterruptions(app: string, replaced: readonly NamedSpec[], { absentBalancers }: Snapshot): string[] {
  const exposed = [...new Set(exposuresOf(replaced).map(({ service }) => `${app}/${service}`))]
  return listed(
    `interrupts ${someOf(exposed)} on these balancers, until their agents are back`,
    exposed.length === 0 ? [] : absentBalancers.map(({ name }) => name)
  )
}
