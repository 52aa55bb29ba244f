/**
 * Drafts the next release of an application: it compares each wanted service with the present one, and decides whether
 * the service keeps its revision. Differences are given by name only, because every operator may read a plan. Pure.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  type PrivatePart,
  type ServiceChange,
  type ServiceSpec,
  startOrder,
  UNKNOWN_IMAGE,
  withPlainPrograms
} from '@hivemind/contracts'
import type { App } from '../kinds.ts'
import { someOf } from '../lists.ts'
import {
  type Application,
  needsConversion,
  ownValue,
  type ServiceVersion,
  scaleMaxOf,
  servicesOf
} from '../state/applications.ts'
import { currentRelease } from '../state/history.ts'
import { comparableRuntimes, isLegacySpec } from '../stored.ts'
import { type Schedules, schedulesOf } from './protection.ts'

/** What a replica is made from. */
export interface Content {
  readonly spec: ServiceSpec
  /** The SHA-256 of each of its images that exists, by name. */
  readonly images: Readonly<Record<string, string>>
  /** Null if its secret cannot be read, as after a restore without the recovery key. */
  readonly private: PrivatePart | null
}

export interface WantedService extends Content {
  readonly name: string
  readonly private: PrivatePart
  /** The number of replicas that the file names. */
  readonly replicas: number
  /** Whether the service gets a new revision even if nothing has changed. */
  readonly restarts?: boolean
}

export interface DraftedService extends WantedService {
  /** Number of the revision that it keeps; undefined if it needs a new one. */
  readonly keeps: number | undefined
  readonly change: ServiceChange
}

export interface Draft {
  readonly services: readonly DraftedService[]
  readonly removed: readonly ServiceVersion[]
  /** The numbers of `app scale` that stay in force. Each lasts until the file names another number. */
  readonly scale: App['scale']
  readonly schedules: Schedules
  /** Whether a new release is needed. */
  readonly changed: boolean
}

/** Private parts by the name of their secret. Those that cannot be read are absent. */
export type PrivateParts = ReadonlyMap<string, PrivatePart>

type Known = ServiceVersion & Content

/** @param number - the release with which the wanted services are compared */
export function draftOf(
  application: Application | undefined,
  { services: wanted, schedules }: { readonly services: readonly WantedService[]; readonly schedules: Schedules },
  parts: PrivateParts,
  number = application === undefined ? 0 : currentRelease(application.app)
): Draft {
  const knownIn = (release: number): ReadonlyMap<string, Known> =>
    new Map(
      (application === undefined ? [] : servicesOf(application, release)).map(one => [
        one.name,
        { ...one, private: parts.get(one.secret) ?? null }
      ])
    )
  const { app, releases } = application ?? {}
  const current = knownIn(number)
  const serving = knownIn(app?.serving ?? 0)
  const filed = releases?.get(number)?.services ?? {}
  const hasSameCount = ({ name, replicas }: WantedService): boolean => ownValue(filed, name)?.replicas === replicas
  const byName = new Map(wanted.map(one => [one.name, one]))
  const scale = Object.fromEntries(
    Object.entries(app?.scale ?? {}).filter(([name, count]) => {
      const one = byName.get(name)
      // A service that is being removed keeps its number until the release has passed.
      return one === undefined ? serving.has(name) : hasSameCount(one) && !one.spec.job && count <= scaleMaxOf(one)
    })
  )
  const services = withRestarts(wanted, one =>
    drafted(one, ownValue(scale, one.name) ?? one.replicas, current.get(one.name), serving.get(one.name))
  )
  const removed = [...current.values()].filter(({ name }) => !byName.has(name))
  // After a failure or during a shadow, even unchanged services make a new release, which ends that state.
  const changed =
    app?.wanted !== number ||
    removed.length > 0 ||
    !isDeepStrictEqual(schedules, schedulesOf(releases?.get(number))) ||
    services.some(({ name, spec }) => spec.stopsFirst !== current.get(name)?.spec.stopsFirst) ||
    services.some(one => one.change.action !== 'keep' || !hasSameCount(one))
  return { services, removed, scale, schedules, changed }
}

/** Draft each service. One that depends on a changed service with `restart: true` is restarted too, and so on. */
function withRestarts(
  wanted: readonly WantedService[],
  draft: (service: WantedService) => DraftedService
): DraftedService[] {
  const services = new Map(wanted.map(one => [one.name, draft(one)]))
  for (const name of startOrder(wanted)) {
    const one = services.get(name)
    const follows = one?.spec.dependsOn.some(
      ({ service, restart }) => restart === true && services.get(service)?.change.action === 'change'
    )
    if (follows && one?.keeps !== undefined && !one.spec.job) services.set(name, draft({ ...one, restarts: true }))
  }
  return [...services.values()]
}

/** During a rollout two releases have replicas, and the service can keep its revision from either of them. */
function drafted(wanted: WantedService, replicas: number, current?: Known, serving?: Known): DraftedService {
  const changesFrom = (known: Known): string[] => (wanted.restarts === true ? ['restart'] : changesOf(known, wanted))
  const changes = current === undefined ? [] : changesFrom(current)
  const isSame = current !== undefined && changes.length === 0
  const kept = isSame ? current : serving !== undefined && changesFrom(serving).length === 0 ? serving : undefined
  const isScaled = current !== undefined && current.replicas !== replicas
  const action = current === undefined ? 'add' : !isSame ? 'change' : isScaled ? 'scale' : 'keep'
  const change: ServiceChange = {
    service: wanted.name,
    action,
    replicas,
    ...(wanted.spec.image === UNKNOWN_IMAGE && { isImageUnknown: true }),
    changes: isScaled ? [...changes, `replicas (${current.replicas} before)`] : changes
  }
  return { ...wanted, keeps: kept?.number, change }
}

/** The names of what differs between two versions of a service; none if its replicas can stay. */
function changesOf(before: Content, after: Content): string[] {
  const changes = [
    ...new Set([
      ...(imageDiffers(before, after, 'image') || hasNewSource(before.spec, after.spec) ? ['image'] : []),
      ...(imageDiffers(before, after, 'filesImage') ? ['files'] : []),
      ...differing(comparedFields(before), comparedFields(after)),
      ...(needsConversion(before.spec, after.spec) ? ['volumes'] : []),
      ...differing(...comparableRuntimes(before.spec, after.spec)),
      ...privateChanges(before.private, after.private)
    ])
  ]
  const goesBack = changes.length > 0 && !isLegacySpec(before.spec) && isLegacySpec(after.spec)
  return goesBack ? [...changes, 'behaviour and limits (as in release 0.1.2)'] : changes
}

const differing = (one: Readonly<Record<string, unknown>>, other: Readonly<Record<string, unknown>>): string[] =>
  Object.keys({ ...one, ...other })
    .filter(name => !isDeepStrictEqual(ownValue(one, name), ownValue(other, name)))
    .sort()

/** The fields with the programs that really run, without images, runtime options and what replaces no replica. */
function comparedFields(content: Content): Readonly<Record<string, unknown>> {
  const { spec } = withPlainPrograms(content)
  const {
    container,
    image: _image,
    filesImage: _files,
    imageSource: _source,
    replicas: _replicas,
    runtime: _runtime,
    appArmor: _appArmor,
    stopsFirst: _order,
    ...fields
  } = spec
  const volumes = spec.volumes.map(({ backup: _backup, standbySeconds: _seconds, ...volume }) => volume)
  return { ...fields, ...container, volumes }
}

function imageDiffers(before: Content, after: Content, field: 'image' | 'filesImage'): boolean {
  const [old = '', name = ''] = [before.spec[field], after.spec[field]]
  return name !== UNKNOWN_IMAGE && (name !== old || ownValue(after.images, name) !== ownValue(before.images, old))
}

/** A plan pulls and builds nothing, so it takes another tag for another image. */
const hasNewSource = (before: ServiceSpec, after: ServiceSpec): boolean =>
  after.image === UNKNOWN_IMAGE && after.imageSource !== before.imageSource

function privateChanges(before: PrivatePart | null, after: PrivatePart | null): string[] {
  if (before === null || after === null) return ['environment and secrets (unreadable)']
  return (['environment', 'secrets'] as const).flatMap(part => {
    const names = differing(before[part], after[part])
    return names.length === 0 ? [] : [`${part} (${someOf(names)})`]
  })
}
