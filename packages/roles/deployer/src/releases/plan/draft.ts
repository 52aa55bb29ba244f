/** Works out the next release of an application: which services keep their revision, and which get a new one. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { type PrivatePart, type ServiceChange, startOrder } from '@hivemind/contracts'
import { type Application, ownValue, type ReleasedService, scaleMaxOf, servicesOf } from '../../applications.ts'
import type { App } from '../../kinds.ts'
import { currentOf } from '../history.ts'
import { type Schedules, schedulesOf } from './backups.ts'
import { type Content, changesOf } from './changes.ts'

export interface WantedService extends Content {
  readonly name: string
  readonly private: PrivatePart
  /** Those of the file. */
  readonly replicas: number
  /** Whether it gets new replicas in any case. */
  readonly restarts?: boolean
}

export interface DraftedService extends WantedService {
  /** Number of the revision that it keeps; undefined if it needs a new one. */
  readonly keeps: number | undefined
  readonly change: ServiceChange
}

export interface Draft {
  readonly services: readonly DraftedService[]
  readonly removed: readonly ReleasedService[]
  /** What stays of `app scale`: it lasts until the file has another number. */
  readonly scale: App['scale']
  readonly schedules: Schedules
  /** Whether a new release is needed. */
  readonly changed: boolean
}

/** By the name of their secret. Those that cannot be read are absent. */
export type PrivateParts = ReadonlyMap<string, PrivatePart>

type Known = ReleasedService & Content

/** @param number - of the release that it is compared with */
export function draftOf (
  application: Application | undefined,
  { services: wanted, schedules }: { readonly services: readonly WantedService[], readonly schedules: Schedules },
  parts: PrivateParts,
  number = application === undefined ? 0 : currentOf(application.app)
): Draft {
  const knownIn = (release: number): ReadonlyMap<string, Known> =>
    new Map((application === undefined ? [] : servicesOf(application, release))
      .map(one => [one.name, { ...one, private: parts.get(one.secret) ?? null }]))
  const { app, releases } = application ?? {}
  const [current, serving] = [knownIn(number), knownIn(app?.serving ?? 0)]
  const filed = releases?.get(number)?.services ?? {}
  const hasSameCount = ({ name, replicas }: WantedService): boolean => ownValue(filed, name)?.replicas === replicas
  const byName = new Map(wanted.map(one => [one.name, one]))
  const scale = Object.fromEntries(Object.entries(app?.scale ?? {}).filter(([name, count]) => {
    const one = byName.get(name)
    // A service that goes stays as it is until the release has passed.
    return one === undefined ? serving.has(name) : hasSameCount(one) && !one.spec.job && count <= scaleMaxOf(one)
  }))
  const services = withRestarts(wanted, one =>
    drafted(one, ownValue(scale, one.name) ?? one.replicas, current.get(one.name), serving.get(one.name)))
  const removed = [...current.values()].filter(({ name }) => !byName.has(name))
  // After a failure, or with a shadow, even the same services are a new release: that ends it.
  const changed = app?.wanted !== number || removed.length > 0 ||
    !isDeepStrictEqual(schedules, schedulesOf(releases?.get(number))) ||
    services.some(one => one.change.action !== 'keep' || !hasSameCount(one))
  return { services, removed, scale, schedules, changed }
}

/** Draft services, and restart those that follow one that changes, directly or not. */
function withRestarts (
  wanted: readonly WantedService[], draft: (service: WantedService) => DraftedService
): DraftedService[] {
  const services = new Map(wanted.map(one => [one.name, draft(one)]))
  for (const name of startOrder(wanted)) {
    const one = services.get(name)
    const follows = one?.spec.dependsOn
      .some(({ service, restart }) => restart === true && services.get(service)?.change.action === 'change')
    if (follows && one?.keeps !== undefined && !one.spec.job) services.set(name, draft({ ...one, restarts: true }))
  }
  return [...services.values()]
}

/** While a rollout is underway, the replicas of two releases can stay. */
function drafted (wanted: WantedService, replicas: number, current?: Known, serving?: Known): DraftedService {
  const changesFrom = (known: Known): string[] => wanted.restarts === true ? ['restart'] : changesOf(known, wanted)
  const changes = current === undefined ? [] : changesFrom(current)
  const isSame = current !== undefined && changes.length === 0
  const kept = isSame ? current : serving !== undefined && changesFrom(serving).length === 0 ? serving : undefined
  const isScaled = current !== undefined && current.replicas !== replicas
  const action = current === undefined ? 'add' : !isSame ? 'change' : isScaled ? 'scale' : 'keep'
  const change: ServiceChange = {
    service: wanted.name, action, replicas,
    changes: isScaled ? [...changes, `replicas (${current.replicas} before)`] : changes
  }
  return { ...wanted, keeps: kept?.number, change }
}
