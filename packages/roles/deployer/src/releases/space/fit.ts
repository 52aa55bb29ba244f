/**
 * Tells how much disk a release takes, and refuses an order that certainly does not fit. Pure.
 *
 * A new application must leave the floor of each node free. Later releases may use the floor, so that a fix can be
 * deployed on a full node.
 */

import { NODE_SPARE_MIB, spaceShortage } from '@hivemind/contracts'
import type { Caller, MemberRow } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import type { App } from '../../kinds.ts'
import { someOf } from '../../lists.ts'
import { type Application, servicesOf } from '../../state/applications.ts'
import { scopeTags } from '../../state/disk-groups.ts'
import { isUnderway, type ScaledService } from '../../state/history.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { Draft } from '../draft.ts'
import { type Demand, demandsOf, hasFile, needsOf, STORAGE, sizeMiBOf, sum, totalMiB } from './demands.ts'

interface Order extends Pick<App, 'preview'> {
  readonly app: string
}

export const plannedDiskMiB = (order: Order, draft: Draft, scope: Caller['scope'], snapshot: Snapshot): number =>
  totalMiB(draftDemands(order, draft, scope, snapshot))

export function diskRefusals(
  order: Order,
  draft: Draft,
  scope: Caller['scope'],
  snapshot: Snapshot
): readonly string[] {
  const application = snapshot.applications.get(order.app)
  const rules =
    application === undefined
      ? { keepsFloor: true, promised: promisedDemands(snapshot), freedMiB: 0 }
      : { keepsFloor: false, promised: [], freedMiB: supersededMiB(application, snapshot) }
  return shortages(draftDemands(order, draft, scope, snapshot), rules, snapshot).slice(0, 1)
}

/** @param counts - the new numbers of replicas. The disks of a service that shrinks may be freed for the others. */
export function scaleDiskRefusals(
  application: Application,
  services: readonly ScaledService[],
  counts: ReadonlyMap<string, number>,
  snapshot: Snapshot
): readonly string[] {
  const { name: app } = application.row
  const scaled = services.map(one => {
    const replicas = counts.get(one.name) ?? one.replicas
    return { ...one, replicas, added: countOf({ ...one, replicas: replicas - one.replicas }, snapshot) }
  })
  const freed = scaled
    .filter(({ added }) => added < 0)
    .flatMap(({ name, added }) =>
      snapshot
        .replicasOf(app)
        .filter(({ service }) => service === name)
        .map(({ row }) => sizeMiBOf(row, snapshot))
        .sort((one, other) => other - one)
        .slice(0, -added)
    )
  const demands = demandsOf(
    app,
    scaled.filter(({ added }) => added > 0),
    application,
    snapshot
  )
  return shortages(demands, { keepsFloor: false, promised: [], freedMiB: sum(freed) }, snapshot).slice(0, 1)
}

function draftDemands(order: Order, draft: Draft, scope: Caller['scope'], snapshot: Snapshot): readonly Demand[] {
  if (!draft.changed) return []
  const application = snapshot.applications.get(order.app)
  const before = new Map(application && servicesOf(application, application.app.wanted).map(one => [one.name, one]))
  const services = draft.services.map(({ name, spec, keeps, change: { replicas } }) => {
    const kept = keeps === undefined ? 0 : (before.get(name)?.replicas ?? replicas)
    return { name, spec, replicas, added: countOf({ name, spec, replicas: Math.max(0, replicas - kept) }, snapshot) }
  })
  const owner = {
    app: { preview: order.preview ?? application?.app.preview },
    row: { tags: { ...application?.row.tags, ...scopeTags(scope) } }
  }
  return demandsOf(order.app, services, owner, snapshot)
}

const countOf = ({ spec, replicas }: ScaledService, snapshot: Snapshot): number =>
  spec.runtime?.global && !spec.job
    ? replicas * snapshot.eligibleNodes(spec).filter(node => !snapshot.isLeaving(node)).length
    : replicas

/** What other new applications were granted and have not taken yet, as when a script orders many without waiting. */
const promisedDemands = (snapshot: Snapshot): readonly Demand[] =>
  [...snapshot.applications]
    .filter(([, { app }]) => app.serving === 0 && isUnderway(app) && app.removing !== true)
    .flatMap(([app, application]) => {
      const placed = new Set(snapshot.replicasOf(app).flatMap(one => (hasFile(one.row, snapshot) ? one.service : [])))
      const waiting = servicesOf(application, application.app.wanted).filter(({ name }) => !placed.has(name))
      return demandsOf(
        app,
        waiting.map(one => ({ ...one, added: countOf(one, snapshot) })),
        application,
        snapshot
      )
    })

/** The disks of a release that has failed or is still on trial, which may be freed for the next one. */
const supersededMiB = ({ app, row }: Application, snapshot: Snapshot): number =>
  sum(
    snapshot
      .replicasOf(row.name)
      .filter(({ release, node }) => release > app.serving && node !== undefined)
      .map(({ row }) => sizeMiBOf(row, snapshot))
  )

interface Rules {
  readonly keepsFloor: boolean
  readonly promised: readonly Demand[]
  readonly freedMiB: number
}

export const sizeText = (mib: number): string => formatSize(mib * 1_048_576)

/** How much space makes all of them fit. That can be more than the lower bound by which they are refused. */
function additionFor(demands: readonly Demand[], rules: Rules, snapshot: Snapshot): string | undefined {
  const roomMiB = new Map(
    snapshot.view.members.map(({ id, name }) => {
      const { freeMiB = Infinity, floorMiB = 0 } = snapshot.storageOf(id, STORAGE) ?? {}
      // The floor includes what a node leaves free in any case.
      return [name, freeMiB + rules.freedMiB - (rules.keepsFloor ? Math.max(0, floorMiB - NODE_SPARE_MIB) : 0)]
    })
  )
  return spaceShortage(needsOf([...demands, ...rules.promised]), node => roomMiB.get(node) ?? Infinity)?.addition
}

/** Each piece must fit on one of its nodes, and each set of nodes must hold all the pieces that are confined to it. */
function shortages(demands: readonly Demand[], rules: Rules, snapshot: Snapshot): readonly string[] {
  const bound = demands.filter(({ nodes }) => nodes.length > 0)
  const spaceOf = ({ id, name }: MemberRow) => {
    const { freeMiB = Infinity, floorMiB = 0 } = snapshot.storageOf(id, STORAGE) ?? {}
    const kept = rules.keepsFloor && floorMiB > 0 ? ` and keeps ${sizeText(floorMiB)} for updates and restores` : ''
    const roomMiB = Math.max(0, freeMiB + rules.freedMiB - (kept ? floorMiB : 0))
    return { roomMiB, text: () => `${name} has ${sizeText(freeMiB)} free${kept}` }
  }
  const sets = new Map(
    bound.map(({ nodes }) => [
      nodes
        .map(({ id }) => id)
        .sort()
        .join(),
      new Set(nodes)
    ])
  )
  return [...sets.values()].flatMap(set => {
    const isConfined = ({ nodes }: Demand): boolean => nodes.length > 0 && nodes.every(node => set.has(node))
    const confined = bound.filter(isConfined)
    const promisedMiB = totalMiB(rules.promised.filter(isConfined))
    const spaces = [...set].map(spaceOf)
    const refusal = (lacking: readonly Demand[], need: string): string =>
      `it needs ${need} for ${someOf([...new Set(lacking.flatMap(({ services }) => services))])}, but ` +
      someOf(spaces.map(({ text }) => text())) +
      (promisedMiB > 0 ? `, and other new applications are about to take ${sizeText(promisedMiB)}` : '') +
      `. Free or add ${additionFor(bound, rules, snapshot)}, and more for any new image, or state smaller sizes ` +
      '(x-hivemind.size, storage_opt.size)'
    if (totalMiB(confined) + promisedMiB > sum(spaces.map(({ roomMiB }) => roomMiB)))
      return refusal(confined, `${sizeText(totalMiB(confined))} of disk`)
    const large = confined.find(({ sizeMiB }) => spaces.every(({ roomMiB }) => roomMiB < sizeMiB))
    return large === undefined ? [] : refusal([large], `${sizeText(large.sizeMiB)} of disk on one node`)
  })
}
