/**
 * The clone of an application: its wanted release as an application of its own, which the usual steps bring up. Its
 * name is in all that it has, so it shares no network, volume, name or service with the real one. Pure.
 */
import { type ServiceSpec, startOrder } from '@hivemind/contracts'
import { type Application, ownValue, type ReleasedService, servicesOf } from '../../applications.ts'
import { type App, revisionName } from '../../kinds.ts'
import { cloneName, copyName, volumeResource } from '../names.ts'
import { withDependencies } from '../services/order.ts'

type Volume = ServiceSpec['volumes'][number]

export interface Clone {
  readonly application: Application
  /** By the resource of a copy, how the services of the release mount its original. */
  readonly originals: ReadonlyMap<string, readonly [Volume, ...Volume[]]>
}

/** What is left of `app scale` once the release is promoted. */
export const promotedScale = ({ scale, shadow }: App): App['scale'] =>
  Object.fromEntries(Object.entries(scale).filter(([name]) => shadow?.unscaled.includes(name) !== true))

/** It keeps its routes, at which its replicas offer their services, but none is written for it. */
export function cloneSpec ({ pool: _pool, ...spec }: ServiceSpec): ServiceSpec {
  const { hostNetwork: _host, unconfined: _unconfined, networkNames: _names, global: _global, ...runtime } =
    spec.runtime ?? {}
  return {
    ...spec, ports: [], networks: spec.networks.map(({ name }) => ({ name, internal: true })),
    volumes: spec.volumes.map(volume => ({ name: copyName(volume), path: volume.path, readOnly: volume.readOnly })),
    ...spec.runtime && { runtime }
  }
}

/** Its copies have been through the other jobs, and a rollout would not run them either. */
function neededJobs (services: readonly ReleasedService[], { app, releases }: Application): ReadonlySet<string> {
  const serving = releases.get(app.serving)?.services ?? {}
  const byName = new Map(services.map(one => [one.name, one]))
  const order = startOrder(services).flatMap(name => byName.get(name) ?? [])
  return withDependencies(order, ({ name, number }) => number !== ownValue(serving, name)?.revision)
}

/** @returns undefined if a part of the release cannot be read */
export function cloneOf (real: Application): Clone | undefined {
  const { row, app: { wanted }, releases } = real
  const [name, release] = [cloneName(row.name, wanted), releases.get(wanted)]
  const services = servicesOf({ ...real, app: { ...real.app, scale: promotedScale(real.app) } }, wanted)
  if (release === undefined || services.length !== Object.keys(release.services).length) return undefined
  const jobs = neededJobs(services, real)
  const counts = services.map(({ name, number: revision, replicas, spec }) =>
    [name, { revision, replicas: spec.job && !jobs.has(name) ? 0 : replicas }])
  const revisions = services.map(({ name: service, number, spec, images, secret, secretBytes }) =>
    ({ app: name, service, number, spec: cloneSpec(spec), images, secret, secretBytes }))
  const rollout = { release: wanted, phase: 'starting', since: 0 } as const
  const originals = Map.groupBy(services.flatMap(({ spec }) => spec.volumes),
    volume => volumeResource(name, { name: copyName(volume) }))
  return {
    originals: originals as Map<string, [Volume, ...Volume[]]>,
    application: {
      row: { ...row, name }, app: { version: 0, wanted, serving: 0, scale: {}, past: [], rollout },
      releases: new Map([[wanted, { ...release, services: Object.fromEntries(counts) }]]),
      revisions: new Map(revisions.map(revision => [revisionName(revision), revision]))
    }
  }
}
