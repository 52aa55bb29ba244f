/** A service without replicas passes every gate, so stopping one must not help a release to pass. Pure. */
import { type RolloutRecord, shortReason } from '../../kinds.ts'
import { listed } from '../../lists.ts'
import { Clock } from '../../rollout/model/clock.ts'
import { RolloutState } from '../../rollout/model/rollout-state.ts'
import { hasRunJob } from '../../rollout/services/snapshot-need.ts'
import { type Application, type NamedSpec, servicesOf } from '../../state/applications.ts'
import { currentRelease } from '../../state/history.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { Draft } from '../draft.ts'
import { dependentsOf } from './interruptions.ts'

/**
 * The end of the release on trial, if these numbers of replicas stop a service by which it is judged.
 *
 * @returns undefined if the rollout can go on, or no other release could serve instead
 */
export function rolloutEndedBy(
  counts: ReadonlyMap<string, number>,
  application: Application,
  snapshot: Snapshot,
  now: number
): RolloutRecord | undefined {
  const { row, app } = application
  const known = new Set(servicesOf(application, app.serving).map(({ revision }) => revision))
  const services = servicesOf(application, currentRelease(app))
  const changed = services.filter(({ revision }) => !known.has(revision))
  const checked = new Set(
    snapshot
      .replicasOf(row.name)
      .filter(({ health }) => health)
      .map(({ service }) => service)
  )
  const hasTest = ({ name, spec }: NamedSpec): boolean => checked.has(name) || spec.routes.some(({ test }) => test)
  const stopped = [
    ...changed,
    ...dependentsOf(
      changed.map(({ name }) => name),
      services
    ).filter(hasTest)
  ].find(({ name, replicas }) => replicas > 0 && counts.get(name) === 0)
  if (stopped === undefined || app.serving === 0) return undefined
  const reason = shortReason(`${stopped.name} was scaled to 0 before the release had passed`)
  return {
    ...(app.rollout?.release === app.wanted && app.rollout),
    release: app.wanted,
    phase: 'returning',
    since: Math.round(now),
    outcome: 'rolled-back',
    failure: { service: stopped.name, replica: '', reason },
    ...(hasRunJob(new RolloutState(row.name, snapshot, new Clock(now))) && { hasRunJob: true })
  }
}

export const untestedWarnings = ({ services }: Draft): string[] =>
  listed(
    'these are scaled to 0, so the release passes without testing their new version',
    services
      .filter(({ change, replicas }) => change.action === 'change' && change.replicas === 0 && replicas > 0)
      .map(({ name }) => name)
  )
