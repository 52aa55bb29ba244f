/** What a drain would do to the guests of a node. Pure. */

import { disksLine, isMoving, isPlaced } from '@hivemind/contracts'
import { neverExpires } from '../../shared/kept.ts'
import { isJob, isStandby, isVolume, type Vm } from '../../shared/vm.ts'
import { groupOf, leads } from '../cluster/groups.ts'
import { allKept } from '../cluster/kept-disks.ts'
import { currentFact, isReachable } from '../cluster/nodes.ts'
import { uploadDelay } from '../cluster/release-snapshots.ts'
import { isGlobal, isPendingJob, isReplaceable, stopsToMove, tiedPathsOf } from '../cluster/replicas.ts'
import { isReadyToLeave } from '../guests/revisions.ts'
import { hasStarted } from '../guests/state.ts'
import { ClusterCapacity } from '../scheduler/rank.ts'
import type { Scorer } from '../scheduler/scoring.ts'
import { standbyGroupOf, standbyGroups } from '../standbys/groups.ts'
import { candidatesFor } from '../standbys/nodes.ts'
import { leavesByStandby } from '../standbys/promotion.ts'
import type { PlacementView } from '../view.ts'
import { interruptions, serviceTitle } from './moves.ts'

interface Obstacle {
  readonly name: string
  readonly reason: string
}

export const LINES_MAX = 100

/** Jobs, stopped replicas and those of global services end where they are, and a standby is made again. */
const needsNode = (vm: Vm): boolean =>
  !isStandby(vm) && !(isReplaceable(vm) && (vm.wanted === 'stopped' || isJob(vm) || isGlobal(vm)))

/** Place the guests of a node one after the other. The result is a `DrainForecast` of `@hivemind/command`. */
export function forecastDrain(node: string, present: PlacementView, score: Scorer) {
  const view = withDrain(node, present)
  const capacity = new ClusterCapacity(view, score)
  const here = [...view.vms.values()].filter(vm => vm.parent === node && isPlaced(vm))
  const leaders = here
    .filter(vm => !isMoving(vm) && needsNode(vm) && leads(vm, view))
    .sort((one, other) => Number(other.wanted === 'running') - Number(one.wanted === 'running'))
  const stranded = strandedStandbys(node, view)
  const delayed = keptDisks(node, view)
  const staying = new Set<Vm>()
  const undrained = new Map<string, string>()
  for (const vm of leaders) {
    const standby = standbyNodeOf(vm, view)
    const target = standby ?? capacity.rank(vm).find(one => one.score !== null)?.id
    const reason = target === undefined ? capacity.explainRefusal(vm) : delayOf(vm, standby !== undefined, view)
    if (reason !== undefined) (target === undefined ? stranded : delayed).push({ name: vm.name, reason })
    const host = view.hosts.get(target ?? '')
    for (const member of new Set([vm, ...groupOf(vm, view)])) {
      if (host?.offer?.wasDrained === false && stopsToMove(member)) undrained.set(serviceTitle(member), host.name)
      if (target === undefined) staying.add(member)
      else if (standby === undefined || !isVolume(member)) capacity.add(target, member)
    }
  }
  const leaving = isReachable(node, view) ? here.filter(vm => !staying.has(vm)) : []
  const tied = tiedServices(here)
  const stopping = new Set(leaving.filter(stopsToMove).map(serviceTitle))
  const awaited = [...servicesIn(view)]
    .filter(([title]) => stopping.has(title))
    .map(([title, guests]) => ({ title, guests: guests.length }))
  return {
    ...(awaited.length > 0 && { awaited: awaited.slice(0, LINES_MAX) }),
    ...(leaving.length > 0 &&
      undrained.size > 0 && {
        undrained: [...undrained].slice(0, LINES_MAX).map(([title, to]) => ({ title, node: to }))
      }),
    ...(tied.length > 0 && { tied: tied.slice(0, LINES_MAX) }),
    stranded: stranded.slice(0, LINES_MAX),
    delayed: delayed.slice(0, LINES_MAX),
    interrupted: leaving
      .filter(stopsToMove)
      .map(({ name }) => name)
      .sort()
      .slice(0, LINES_MAX),
    losses: interruptions(leaving, view).slice(0, LINES_MAX)
  }
}

function tiedServices(vms: readonly Vm[]) {
  const tied = vms.filter(vm => !isJob(vm) && tiedPathsOf(vm).length > 0)
  return [...Map.groupBy(tied, serviceTitle)].map(([title, own]) => ({
    title,
    paths: [...new Set(own.flatMap(tiedPathsOf))]
  }))
}

const servicesIn = ({ vms }: PlacementView): ReadonlyMap<string, readonly Vm[]> =>
  Map.groupBy([...vms.values()].filter(stopsToMove), serviceTitle)

/**
 * The interrupted services that do not work again yet. It counts working guests, because a switchover removes a replica
 * seconds before its successor exists.
 */
export function stillStarting(
  awaited: ReadonlyArray<{ readonly title: string; readonly guests: number }>,
  view: PlacementView
): readonly string[] {
  const services = servicesIn(view)
  return awaited
    .filter(({ title, guests }) => (services.get(title) ?? []).filter(vm => hasStarted(vm, view)).length < guests)
    .map(({ title }) => title)
}

function withDrain(node: string, view: PlacementView): PlacementView {
  const host = view.hosts.get(node)
  return host === undefined ? view : { ...view, hosts: new Map(view.hosts).set(node, { ...host, isDraining: true }) }
}

/** Where a switchover takes a guest, which then needs no more space for its volumes. */
function standbyNodeOf(vm: Vm, view: PlacementView): string | undefined {
  const group = isReplaceable(vm) ? undefined : standbyGroupOf(vm, view)
  return group !== undefined && leavesByStandby(group, view) ? group.sites[0]?.host.id : undefined
}

/** Why a guest that fits elsewhere does not leave now. */
function delayOf(vm: Vm, hasStandby: boolean, view: PlacementView): string | undefined {
  if (isReplaceable(vm)) return undefined
  if (!isReachable(vm.parent, view)) return 'its node is unreachable'
  const job = groupOf(vm, view).find(isPendingJob)
  if (job !== undefined) return `the job ${job.name} must finish first`
  const fact = currentFact(vm, view)
  if (hasStandby || (fact !== undefined && isReadyToLeave(vm, fact))) return uploadDelay(vm, view)
  return fact?.problem || `it should be ${vm.wanted} with complete disks first, and is ${fact?.state ?? 'not reported'}`
}

function strandedStandbys(node: string, view: PlacementView): Obstacle[] {
  return standbyGroups(view).flatMap(group => {
    const [site, ...others] = group.sites
    if (site?.host.id !== node || others.length > 0 || group.followed.length === 0) return []
    const { hosts, refusal: reason } = candidatesFor(group, view)
    return hosts.length > 0 ? [] : site.standbys.map(({ name }) => ({ name, reason }))
  })
}

const keptDisks = (node: string, view: PlacementView): Obstacle[] =>
  allKept(view)
    .filter(kept => kept.host.id === node && neverExpires(kept))
    .map(({ name }) => ({ name, reason: `its kept disks are waiting for a decision: ${disksLine(name)}` }))
