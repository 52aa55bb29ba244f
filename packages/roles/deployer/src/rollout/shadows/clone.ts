/**
 * Builds the clone that a shadow tests: the wanted release as an application of its own, which exists only in memory
 * and is planned like any other. All its resources carry the clone's name, so it shares no network, volume or service
 * name with the real application. Pure.
 */
import type { ServiceSpec } from '@hivemind/contracts'
import { type App, revisionName } from '../../kinds.ts'
import {
  type Application,
  inStartOrder,
  ownValue,
  type ServiceVersion,
  servicesOf,
  withDependencies
} from '../../state/applications.ts'
import { cloneName, copyName, volumeResource } from '../../state/names.ts'

type Volume = ServiceSpec['volumes'][number]

export interface Clone {
  readonly application: Application
  /** For the resource name of each copy, the mounts of its original volume in the release. */
  readonly originals: ReadonlyMap<string, readonly [Volume, ...Volume[]]>
}

/** What is left of `app scale` once the release is promoted. */
export const promotedScale = ({ scale, shadow }: App): App['scale'] =>
  Object.fromEntries(Object.entries(scale).filter(([name]) => shadow?.unscaled.includes(name) !== true))

/**
 * Isolate a service: it gets internal networks, copies of its volumes, and no ports. It keeps its routes so that its
 * replicas offer their services, but no route is written for a clone.
 */
export function cloneSpec({ pool: _pool, ...spec }: ServiceSpec): ServiceSpec {
  const {
    hostNetwork: _host,
    unconfined: _unconfined,
    networkNames: _names,
    global: _global,
    ...runtime
  } = spec.runtime ?? {}
  return {
    ...spec,
    ports: [],
    networks: spec.networks.map(({ name }) => ({ name, internal: true })),
    volumes: spec.volumes.map(volume => ({ name: copyName(volume), path: volume.path, readOnly: volume.readOnly })),
    ...(spec.runtime && { runtime })
  }
}

/** The jobs that a real rollout of the release would run. The copied data has been through the others already. */
function neededJobs(services: readonly ServiceVersion[], { app, releases }: Application): ReadonlySet<string> {
  const serving = releases.get(app.serving)?.services ?? {}
  return withDependencies(inStartOrder(services), ({ name, number }) => number !== ownValue(serving, name)?.revision)
}

/** @returns undefined if a part of the release cannot be read */
export function cloneOf(real: Application): Clone | undefined {
  const {
    row,
    app: { wanted },
    releases
  } = real
  const name = cloneName(row.name, wanted)
  const release = releases.get(wanted)
  const services = servicesOf({ ...real, app: { ...real.app, scale: promotedScale(real.app) } }, wanted)
  if (release === undefined || services.length !== Object.keys(release.services).length) return undefined
  const jobs = neededJobs(services, real)
  const counts = services.map(({ name, number: revision, replicas, spec }) => [
    name,
    { revision, replicas: spec.job && !jobs.has(name) ? 0 : replicas }
  ])
  const revisions = services.map(({ name: service, number, spec, images, secret, secretBytes }) => ({
    app: name,
    service,
    number,
    spec: cloneSpec(spec),
    images,
    secret,
    secretBytes
  }))
  const rollout = { release: wanted, phase: 'starting', since: 0 } as const
  const originals = Map.groupBy(
    services.flatMap(({ spec }) => spec.volumes),
    volume => volumeResource(name, { name: copyName(volume) })
  )
  return {
    originals: originals as Map<string, [Volume, ...Volume[]]>,
    application: {
      firstNumber: 0,
      row: { ...row, name },
      app: { version: 0, wanted, serving: 0, scale: {}, past: [], rollout },
      releases: new Map([[wanted, { ...release, services: Object.fromEntries(counts) }]]),
      revisions: new Map(revisions.map(revision => [revisionName(revision), revision]))
    }
  }
}
