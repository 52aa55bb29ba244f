/** What a plan tells besides its changes: consequences that its reader may not expect. Pure. */

import {
  GUEST_TOPICS,
  publishersOf,
  ROUTES,
  type ServiceSpec,
  type ShadowOrder,
  UNKNOWN_IMAGE
} from '@hivemind/contracts'
import type { Release } from '../kinds.ts'
import { listed } from '../lists.ts'
import { stopsForVolumes } from '../rollout/services/volumes.ts'
import {
  type Application,
  type NamedSpec,
  type ServiceVersion,
  servicesOf,
  sharesNetwork
} from '../state/applications.ts'
import { currentRelease, isUnderway, type ScaledService } from '../state/history.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { awaitsFirstStart } from '../state/stops.ts'
import { isLegacySpec } from '../stored.ts'
import { tunnelNotes } from './consequences/missing-tunnels.ts'
import type { Draft, DraftedService } from './draft.ts'

const SERVICE_NOTES: Readonly<Record<string, (service: DraftedService) => boolean>> = {
  'these images are compared only after apply builds or pulls them': ({ spec }) =>
    spec.image === UNKNOWN_IMAGE || spec.filesImage === UNKNOWN_IMAGE,
  'these are global, so their replica count is per node': ({ spec }) => spec.runtime?.global === true
}

/** Only somebody who applies a file or rolls back expects other numbers of replicas. */
const keptScaleNotes = (services: readonly DraftedService[], origin: Release['origin']): string[] =>
  origin !== 'apply' && origin !== 'rollback'
    ? []
    : listed(
        'these keep the replica count from "app scale" until the count in the file changes',
        services.filter(({ change, replicas }) => change.replicas !== replicas).map(({ name }) => name)
      )

/** The advice comes when a service gets its first such volume, and not with each update. */
function stopNotes(services: readonly DraftedService[], serving: readonly ServiceVersion[]): string[] {
  const pauses = ({ spec }: NamedSpec): boolean => spec.routes.length > 0 && stopsForVolumes(spec, spec)
  const known = new Set(serving.filter(pauses).map(({ name }) => name))
  const text =
    'these pause for each update; you can set "concurrent: true" on a volume of plain files such as uploads, but ' +
    'never on a database, even SQLite'
  return listed(
    text,
    services.filter(one => pauses(one) && !known.has(one.name)).map(({ name }) => name)
  )
}

const volumesOf = (services: ReadonlyArray<Pick<DraftedService, 'spec'>>): Set<string> =>
  new Set(services.flatMap(({ spec }) => spec.volumes.map(({ name }) => name)))

const keepsAddress = (spec: ServiceSpec): boolean => stopsForVolumes(spec, spec) || sharesNetwork(spec)

const STALE_ADDRESS = 'a service that resolves names only once fails until its test or health check restarts it'

/** Replicas have new addresses, which a program that has looked up the name once never learns. */
function addressNotes(services: readonly DraftedService[]): string[] {
  const moving = new Set(
    services
      .filter(({ change, spec }) => change.action === 'change' && !spec.job)
      .filter(({ spec }) => !keepsAddress(spec))
      .map(({ name }) => name)
  )
  const staying = services.filter(
    ({ keeps, spec }) =>
      keeps !== undefined &&
      !spec.job &&
      spec.dependsOn.some(({ service }) => moving.has(service) && service !== spec.runtime?.networkOf)
  )
  const text =
    `these keep running while their dependencies get new addresses; ${STALE_ADDRESS}, unless it ` +
    'has "restart: true" in depends_on'
  return listed(
    text,
    staying.map(({ name }) => name)
  )
}

/** The same holds for the addresses that `app scale` takes away. @param counts - the new numbers of replicas */
export function scaleNotes(services: readonly ScaledService[], counts: ReadonlyMap<string, number>): string[] {
  const shrinking = new Set(
    services
      .filter(({ name, replicas }) => (counts.get(name) ?? replicas) < replicas)
      .filter(({ name, spec }) => counts.get(name) !== 0 || !keepsAddress(spec))
      .map(({ name }) => name)
  )
  const callers = services.filter(({ spec }) => !spec.job && spec.dependsOn.some(one => shrinking.has(one.service)))
  const text = `these depend on a service that loses replicas; ${STALE_ADDRESS}`
  return listed(
    text,
    callers.map(({ name }) => name)
  )
}

export const imageVolumeNotes = ({ services }: Draft): string[] =>
  listed(
    'these get a volume for a VOLUME declared by their image',
    services.flatMap(({ name, spec, change }) =>
      spec.volumes.filter(({ ofImage }) => ofImage && change.action === 'add').map(({ path }) => `${name} (${path})`)
    )
  )

function earlierRevisionNotes(services: readonly DraftedService[], present: readonly ServiceVersion[]): string[] {
  const earlier = new Map(present.filter(({ spec }) => isLegacySpec(spec)).map(one => [one.name, one.number]))
  const kept = services.filter(({ name, spec, keeps = 0 }) => !isLegacySpec(spec) && earlier.get(name) === keeps)
  const text = 'these keep the limits of release 0.1.2, and ignore the same keys as it did, until they are next changed'
  return listed(
    text,
    kept.map(({ name }) => name)
  )
}

export function notesOf(
  { services, changed }: Draft,
  application: Application | undefined,
  snapshot: Snapshot,
  isCanary: boolean,
  origin: Release['origin']
): string[] {
  const { app } = application ?? {}
  const { members } = snapshot.view
  const present = application === undefined ? [] : servicesOf(application, currentRelease(application.app))
  const serving = application === undefined ? [] : servicesOf(application, application.app.serving)
  const before = volumesOf(present)
  const mounted = volumesOf(services)
  const isExposed = services.some(({ spec }) => spec.routes.length + spec.ports.length > 0)
  const apart = publishersOf(ROUTES, members).filter(({ publishes }) => !publishes?.includes(GUEST_TOPICS.hypervisors))
  const isReplacing = changed && app !== undefined && isUnderway(app) && !awaitsFirstStart(app)
  return [
    ...(isReplacing ? [`it replaces release ${app.wanted}, whose rollout has not finished`] : []),
    ...(changed && isCanary && (app?.serving ?? 0) === 0 ? ['no release is serving yet, so this is not a canary'] : []),
    ...Object.entries(SERVICE_NOTES).flatMap(([text, has]) =>
      listed(
        text,
        services.filter(has).map(one => one.name)
      )
    ),
    ...keptScaleNotes(services, origin),
    ...stopNotes(services, serving),
    ...addressNotes(services),
    ...tunnelNotes(services, snapshot),
    ...earlierRevisionNotes(services, present),
    ...listed(
      'these volumes are no longer used, and keep their data',
      [...before].filter(name => !mounted.has(name))
    ),
    ...listed('these balancers are not hypervisors, so they answer 503', isExposed ? apart.map(one => one.name) : [])
  ]
}

const CLONE_NOTES: Readonly<Record<string, (spec: ServiceSpec) => boolean>> = {
  'the clone has no published ports, and their connections are not mirrored to it': ({ ports }) => ports.length > 0,
  'in the clone these have no privileges, capabilities or devices': ({ rights = {} }) =>
    rights.privileged === true || (rights.capAdd?.length ?? 0) + (rights.devices?.length ?? 0) > 0,
  'in the clone these have no network instead of the host network': ({ runtime }) => runtime?.hostNetwork === true,
  'in the clone these cannot reach other applications': ({ networks }) => networks.some(({ external }) => external),
  'in the clone these see live changes to host paths, but their own writes there stay private': ({ rights }) =>
    (rights?.hostPaths?.length ?? 0) > 0
}

/** How the clone of a shadow differs from the release. */
export const shadowNotes = ({ freezeSeconds }: ShadowOrder, { services }: Draft): string[] => [
  ...listed(`writes are paused for up to ${freezeSeconds} s while these volumes are copied`, [...volumesOf(services)]),
  ...Object.entries(CLONE_NOTES).flatMap(([text, has]) =>
    listed(
      text,
      services.filter(({ spec }) => has(spec)).map(({ name }) => name)
    )
  )
]
