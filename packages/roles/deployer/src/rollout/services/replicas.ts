/** The writes that make, start, admit and end replicas. Pure. */
import {
  GUEST_KINDS,
  MACHINE,
  type ReplicaFields,
  type RouteGroup,
  readyReplica,
  replicaDefinition,
  startedReplica,
  stoppedReplica
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Run } from '../../kinds.ts'
import { listOf, type Machine, type Replica } from '../cluster.ts'
import { entrancesOf, networkName, TAGS, volumeName, volumeResource } from '../names.ts'
import type { Cause, Fields, Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'
import { instanceName, isFollowed, routeOf } from './gates.ts'
import { isUnhealthyAfterRestart } from './healing.ts'
import { offersOf } from './offers.ts'

export interface NewReplica {
  readonly name: string
  readonly isStarted: boolean
  readonly why: string
  readonly machine?: Machine | undefined
  /** ID of the node that it should get if it fits there. */
  readonly hint?: string | undefined
  readonly cause?: Cause
  /** The run that it is for. That has the release that serves, also while another one is on trial. */
  readonly run?: Pick<Run, 'number' | 'release' | 'attachHash'>
}

/** The first has the way out, if one does. */
const networksOf = (app: string, { spec }: Version): readonly string[] => spec.networks
  .toSorted((one, other) => Number(one.internal) - Number(other.internal)).map(one => networkName(app, one, spec))

/** A hypervisor knows networks only by the names of their resources. */
function withAliasResources (app: string, { spec }: Version): Version['spec'] {
  if (spec.runtime?.aliasNetworks === undefined) return spec
  const aliases = Object.entries(spec.runtime.aliasNetworks).map(([alias, names]) =>
    [alias, spec.networks.filter(({ name }) => names.includes(name)).map(one => networkName(app, one, spec))])
  return { ...spec, runtime: { ...spec.runtime, aliasNetworks: Object.fromEntries(aliases) } }
}

/** What must be there before its replicas, and belong to the application unless it is external; empty if all is. */
export function lackOf (version: Version, at: Situation): string {
  const [{ name: app, cluster }, { spec }] = [at, version]
  if (at.awaitsSwitch(version)) return 'a restore or promotion switches its volumes'
  const needs = [
    ...spec.networks.map(one => [GUEST_KINDS.network, networkName(app, one, spec), one.external] as const),
    ...spec.volumes.map(one => [GUEST_KINDS.guest, volumeResource(app, one), one.external] as const)
  ]
  const [kind, name] = needs.find(([kind, name, isExternal]) => {
    const row = cluster.find(kind, name)
    return isExternal ? row === undefined : row?.tags[TAGS.app] !== app
  }) ?? []
  return name === undefined ? '' : `the application has no ${kind}/${name} yet`
}

/** A job does not run again after a reboot, so what it depends on takes its place. */
function awaitedBy ({ spec }: Version, at: Situation): NonNullable<ReplicaFields['after']> {
  const awaited = new Map<string, boolean>()
  const [links, jobs] = [[...spec.dependsOn], new Set<string>()]
  for (const { service, condition } of links) {
    const other = at.target.get(service)?.spec
    if (other?.job === false) awaited.set(service, awaited.get(service) === true || condition === 'healthy')
    else if (other !== undefined && !jobs.has(service)) {
      jobs.add(service)
      links.push(...other.dependsOn)
    }
  }
  return [...awaited].map(([service, mustBeHealthy]) => ({ service, mustBeHealthy }))
}

export function create (version: Version, replica: NewReplica, at: Situation): void {
  const { name, isStarted, why, machine, hint, cause, run } = replica
  const after = version.spec.runtime === undefined ? [] : awaitedBy(version, at)
  const { revision, secret, images } = version
  const spec = withAliasResources(at.name, version)
  const prepared = replicaDefinition({
    application: at.name, service: version.name, revision, spec, secret, networks: networksOf(at.name, version),
    images: { image: { sha256: images[spec.image] }, filesImage: { sha256: images[spec.filesImage ?? ''] } },
    volumeName: volume => volumeName(at.name, volume), services: run ? [] : offersOf(version, at), run,
    after: after.length === 0 ? undefined : after,
    isClone: at.isClone || spec.copy !== undefined || undefined
  })
  // A hint alone would let it go to any node if its machine is full.
  const nodeTags = [spec.container.nodeTags ?? '', `pool=${spec.pool}`].filter(Boolean).join(',')
  const place = machine === undefined ? hint && { hint } : { hint: machine.node.id, nodeTags }
  const definition = { ...isStarted ? startedReplica(prepared) : prepared, ...place }
  const tags = {
    [TAGS.app]: at.name, [TAGS.service]: version.name, [TAGS.revision]: revision, [TAGS.release]: String(at.release),
    ...run && { [TAGS.run]: String(run.number), [TAGS.release]: String(run.release) },
    ...at.application && { [TAGS.appId]: at.application.row.id },
    ...machine && { [TAGS.machine]: machine.node.name }
  }
  at.write({ type: 'create', kind: GUEST_KINDS.guest, name, fields: { definition, tags } }, why, cause)
}

const change = ({ row }: Replica, fields: Fields, why: string, at: Situation, cause?: Cause): void =>
  at.write({ type: 'change', row, fields }, why, cause)

/** What has taken the node of a replica away; undefined if nothing has, and null if only its silence tells. */
export function departureOf (replica: Replica, at: Situation): Cause {
  const { node, phase, row } = replica
  const name = node?.name ?? row.tags[TAGS.machine] ?? ''
  const machine = at.cluster.find(MACHINE.name, name)
  if (phase === 'lost') return machine?.changedIndex ?? (name === '' ? null : { removed: `${MACHINE.name}/${name}` })
  if (node !== undefined && at.cluster.isLeaving(node)) return node.drainedIndex ?? machine?.changedIndex
  return isSilent(replica, at) ? node?.failedIndex ?? null : undefined
}

export const needsStart = ({ isStarted, phase }: Replica): boolean => !isStarted && phase !== 'ended'

export const start = (replica: Replica, at: Situation): void =>
  change(replica, { definition: startedReplica(replica.row.definition) }, 'it starts', at, at.latestOf([replica.row]))

export const admit = (replica: Replica, at: Situation): void => change(
  replica, { definition: readyReplica(replica.row.definition, true) }, 'it has passed its checks', at,
  at.latestOf([replica.row]))

export const isYielding = ({ row }: Replica): boolean => row.tags[TAGS.yields] !== undefined

/** The tag is a write of its own also for one that is stopped: an order to start it that is still under way fails. */
export function yieldVolumes (replica: Replica, at: Situation): void {
  const { definition, tags } = replica.row
  const fields = { definition: stoppedReplica(definition), tags: { ...tags, [TAGS.yields]: 'true' } }
  change(replica, fields, 'it leaves its volumes to another revision', at)
}

export function reclaimVolumes (replica: Replica, at: Situation): void {
  const { [TAGS.yields]: _yields, ...tags } = replica.row.tags
  change(replica, { tags }, 'it takes its volumes back', at)
}

/** Whether it certainly does not run. */
export const isDown = ({ isStarted, hasRun, phase }: Replica): boolean =>
  !isStarted && (!hasRun || ['stopped', 'ended', 'placing', 'lost'].includes(phase))

export const isSilent = ({ phase, row }: Replica, { timers }: Situation, ms: number = LIMITS_MS.silent): boolean =>
  phase === 'unknown' && timers.hasLasted(`silent ${row.id}`, ms)

/** What is left of a replica that is not needed: nothing, its stopped guest, or one that runs without requests. */
export type Remains = 'nothing' | 'stopped' | 'running'

/** Take the next step to end a replica: withdraw it, wait for its open requests, stop it, remove it. */
export function retire (replica: Replica, remains: Remains, at: Situation): void {
  const { row, isLive, isStarted } = replica
  const isUnreachable = isSilent(replica, at)
  const cause = at.isRemoving || (replica.isPinned && replica.phase !== 'lost') ? undefined : departureOf(replica, at)
  const seen =
    cause !== null ? '' : replica.phase === 'lost' ? ', since its node has left' : ', since its node is silent'
  if (isLive) {
    const fields = { definition: readyReplica(row.definition, false) }
    if (cause === undefined && !at.isRemoving && isUnhealthyAfterRestart(replica))
      change(replica, fields, 'it is withdrawn, since it fails its health check', at, row.changedIndex)
    else change(replica, fields, `it is withdrawn${seen}`, at, cause)
  } else if (isStarted) {
    if (isDrained(replica, at) && remains !== 'running')
      change(replica, { definition: stoppedReplica(row.definition) }, `it stops${seen}`, at, cause)
  } else if (remains === 'nothing' && (isDown(replica) || (isUnreachable && !replica.isPinned))) {
    // It follows from its stop. The application may have got an order since, which has nothing to do with it.
    const origin = cause === undefined && replica.hasRun && !at.isRemoving ? row.changedIndex : cause
    at.write({ type: 'remove', row }, `it is not needed any more${seen}`, origin)
  }
}

const lists = ({ definition }: ResourceRow, instance: string): boolean =>
  listOf<RouteGroup>(definition['groups']).some(({ weight, instances }) => weight > 0 && instances?.includes(instance))

function isDrained (replica: Replica, at: Situation): boolean {
  const { row, phase, revision } = replica
  const instance = instanceName(replica)
  const version = at.versionOf(revision, 0)
  const routes = (version === undefined ? [] : entrancesOf(at.name, version)).flatMap(one => routeOf(one, at) ?? [])
  if (routes.some(route => lists(route, instance))) return false
  if (phase !== 'running' && phase !== 'unknown') return true
  const areNamesGone = at.timers.hasLasted(`withdrawn ${row.id}`, LIMITS_MS.names)
  if (!routes.map(route => isFollowed(route, at)).every(Boolean)) return false
  const isBusy = routes.map(route => at.cluster.standingOf(route).instance(instance))
    .some(({ state, open }) => state === 'serving' || open > 0)
  const graceMs = (version?.spec.container.stopSeconds ?? 0) * 1_000
  return (!isBusy || at.timers.hasLasted(`open ${row.id}`, graceMs)) && areNamesGone
}
