/** Turns a revision into the guest resource of a new replica, which the role `placement` then gives a node. Pure. */
import {
  GUEST_KINDS,
  type ReplicaFields,
  type ReplicaOrder,
  replicaDefinition,
  startedReplica
} from '@hivemind/contracts'
import type { Run } from '../../kinds.ts'
import { ownValue, type ServiceVersion } from '../../state/applications.ts'
import { diskGroupOf } from '../../state/disk-groups.ts'
import { expectedUseMiB } from '../../state/free-memory.ts'
import { networkName, TAGS, volumeName } from '../../state/names.ts'
import { isAdminOnly, isTrusted, labelOf, partsOf } from '../../state/ownership.ts'
import type { Machine } from '../../state/snapshot.ts'
import {
  expectedMemoryField,
  isLegacySpec,
  supportsKeptWrites,
  supportsMeasuredMemory,
  supportsSharedDisks,
  supportsTransientMemory
} from '../../stored.ts'
import { firstDiskMiB } from '../model/first-sizes.ts'
import { requiredNodes } from '../model/homes.ts'
import { type Cause, create, type Operation } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { offersOf } from './offers.ts'
import { namesReservedBy } from './reserved-names.ts'
import { isStopFirstUpdate, stopsFirst } from './volumes.ts'

export interface NewReplica {
  readonly name: string
  readonly isStarted: boolean
  readonly reason: string
  readonly machine?: Machine | undefined
  /** ID of the node that the replica should get if it fits there. With data in host paths, it gets no other. */
  readonly hint?: string | undefined
  readonly hostname?: string | undefined
  readonly cause?: Cause
  /** Whether it takes the place of a replica whose node was lost. */
  readonly isFailover?: boolean
  /** Whether it replaces a single worker, which stops first. */
  readonly replacesWorker?: boolean
  /** The run that the guest is for. Its release is the one that serves, even while another is on trial. */
  readonly run?: Pick<Run, 'number' | 'release' | 'attachHash'>
}

/**
 * Why no replica of a revision can be created yet; empty if one can. Its networks and volumes must exist, and must
 * belong to the application unless they are external.
 */
export function missingPrerequisite(version: ServiceVersion, rollout: RolloutState): string {
  const { name: app, snapshot } = rollout
  if (rollout.awaitsSwitch(version)) return 'a restore or promotion switches its volumes'
  for (const part of partsOf(app, [version])) {
    const row = snapshot.find(part.kind, part.name)
    if (row === undefined || (!part.isExternal && row.tags[TAGS.app] !== app))
      return `the application has no ${labelOf(part)} yet`
    if (!part.isExternal && isAdminOnly(rollout) && !isTrusted(row, app, snapshot))
      return `no admin has handed ${labelOf(part)} to the application`
  }
  return ''
}

/** Whether a service has served before, and is down until its new replicas start. */
const isReturning = (version: ServiceVersion, { isTrial, fallback, starting }: RolloutState): boolean =>
  (!isTrial || fallback.has(version.name)) && (stopsFirst(version) || starting.has(version.name))

export function createReplica(version: ServiceVersion, replica: NewReplica, rollout: RolloutState): Operation {
  const { name, isStarted, reason, machine, hostname, cause, isFailover, replacesWorker = false, run } = replica
  const hint = replica.hint ?? requiredNodes(version, rollout)[0]?.id
  const after = isLegacySpec(version.spec) ? [] : awaitedBy(version, rollout)
  const { revision, secret, images } = version
  const spec = withAliasResources(rollout.name, version)
  const diskGroup = diskGroupOf(rollout.name, spec, rollout.application)
  const isMeasured = supportsMeasuredMemory(rollout.snapshot.view)
  const expectedMiB = run ? undefined : expectedUseMiB(rollout.snapshot, rollout.name, version.name, revision)
  const takesOver = !run && rollout.isChanged(version) && (replacesWorker || isStopFirstUpdate(version.name, rollout))
  const isTransient = run !== undefined || spec.copy?.isTemporary === true
  const prepared = replicaDefinition({
    application: rollout.name,
    service: version.name,
    revision,
    spec,
    secret,
    hostname,
    diskGroup: supportsSharedDisks(rollout.snapshot.view) ? diskGroup : undefined,
    firstDiskMiB: firstDiskMiB(spec, rollout.snapshot),
    ...expectedMemoryField(expectedMiB, rollout.snapshot.view),
    stopsFirst: takesOver || undefined,
    ...(supportsKeptWrites(rollout.snapshot.view) && writtenFilesTerms(version, rollout)),
    isFailover: (isMeasured && isFailover) || undefined,
    isReturning: (isMeasured && !run && isReturning(version, rollout)) || undefined,
    isTransient: (isTransient && supportsTransientMemory(rollout.snapshot.view)) || undefined,
    networks: networksOf(rollout.name, version),
    images: { image: { sha256: images[spec.image] }, filesImage: { sha256: images[spec.filesImage ?? ''] } },
    volumeName: volume => volumeName(rollout.name, volume),
    services: run ? [] : offersOf(version, rollout),
    run,
    after: after.length === 0 ? undefined : after,
    reservedNames: namesReservedBy(version, rollout),
    isClone: rollout.isClone || spec.copy !== undefined || undefined
  })
  // With only a hint, the replica for a full machine could land on a node outside the pool.
  const nodeTags = [spec.container.nodeTags ?? '', `pool=${spec.pool}`].filter(Boolean).join(',')
  const place = machine === undefined ? hint && { hint } : { hint: machine.node.id, nodeTags }
  const definition = { ...(isStarted ? startedReplica(prepared) : prepared), ...place }
  const tags = {
    [TAGS.app]: rollout.name,
    [TAGS.service]: version.name,
    [TAGS.revision]: revision,
    [TAGS.release]: String(rollout.release),
    ...(run && { [TAGS.run]: String(run.number), [TAGS.release]: String(run.release) }),
    ...(rollout.application && { [TAGS.appId]: rollout.application.row.id }),
    ...(machine && { [TAGS.machine]: machine.node.name })
  }
  return create(GUEST_KINDS.guest, name, { definition, tags }, reason, cause)
}

/** What a replica's node does with data outside volumes: that of the replica's predecessors, and its own. */
function writtenFilesTerms(
  version: ServiceVersion,
  rollout: RolloutState
): Pick<ReplicaOrder, 'fillsFrom' | 'discards' | 'keepsNothing'> {
  const { name, spec } = version
  const { application, snapshot, isClone } = rollout
  const isDisposable = isClone || spec.copy?.isTemporary === true || application?.app.preview !== undefined
  const own = { keepsNothing: isDisposable || spec.pool !== undefined || undefined }
  if (isClone || spec.job || rollout.target.get(name)?.revision !== version.revision || !rollout.isChanged(version))
    return own
  const source = snapshot.find(GUEST_KINDS.guest, rollout.fillSourceOf(name) ?? '')
  return {
    ...own,
    fillsFrom: source && { id: source.id, node: source.parent },
    discards: ownValue(application?.releases.get(rollout.release)?.discards ?? {}, name)
  }
}

/** The first network of a guest has its default route, so internal networks come last. */
const networksOf = (app: string, { spec }: ServiceVersion): readonly string[] =>
  spec.networks
    .toSorted((one, other) => Number(one.internal) - Number(other.internal))
    .map(one => networkName(app, one, spec))

/** A hypervisor knows networks only by the names of their resources. */
function withAliasResources(app: string, { spec }: ServiceVersion): ServiceVersion['spec'] {
  if (spec.runtime?.aliasNetworks === undefined) return spec
  const aliases = Object.entries(spec.runtime.aliasNetworks).map(([alias, names]) => [
    alias,
    spec.networks.filter(({ name }) => names.includes(name)).map(one => networkName(app, one, spec))
  ])
  return { ...spec, runtime: { ...spec.runtime, aliasNetworks: Object.fromEntries(aliases) } }
}

/**
 * The services for which a replica waits when its node boots. A job does not run again then, so the dependencies of the
 * job take its place.
 */
function awaitedBy({ spec }: ServiceVersion, rollout: RolloutState): NonNullable<ReplicaFields['after']> {
  const awaited = new Map<string, boolean>()
  const links = [...spec.dependsOn]
  const jobs = new Set<string>()
  for (const { service, condition } of links) {
    const other = rollout.target.get(service)?.spec
    if (other?.job === false) awaited.set(service, awaited.get(service) === true || condition === 'healthy')
    else if (other !== undefined && !jobs.has(service)) {
      jobs.add(service)
      links.push(...other.dependsOn)
    }
  }
  return [...awaited].map(([service, mustBeHealthy]) => ({ service, mustBeHealthy }))
}
