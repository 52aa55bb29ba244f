/**
 * Finds kept disks in the reports of the nodes, and lists those that need a decision as problems. A node keeps the
 * disks that the log does not describe, until they are adopted, are discarded or expire. Pure.
 */

import { disksLine, hasLateWrites, wasEverPlaced, wasGivenToNode } from '@hivemind/contracts'
import { didYouMean, notFound, type Problem } from '@hivemind/role'
import { factName } from '../../shared/facts.ts'
import { isInUse, type KeptFact, neverExpires } from '../../shared/kept.ts'
import { matcherOf } from '../../shared/selection.ts'
import type { Vm } from '../../shared/vm.ts'
import { problem } from '../problem-types/index.ts'
import type { Host, PlacementView } from '../view.ts'
import { successorOf } from './replacement-sets.ts'

export interface KeptDisks extends KeptFact {
  readonly host: Host
}

type Hosts = Pick<PlacementView, 'hosts'>

export const allKept = ({ hosts }: Hosts): readonly KeptDisks[] =>
  [...hosts.values()].flatMap(host =>
    [...host.guests].flatMap(([key, { kept }]) =>
      kept !== undefined && key === factName(kept.id) ? [{ ...kept, host }] : []
    )
  )

/**
 * For a guest without a node: the node that keeps disks of it. Those disks may be newer than any others, so the guest
 * must wait for them. They do not count once a user has ordered a fresh installation.
 */
export const keeperOf = (vm: Vm, hosts: Iterable<Host>): Host | undefined =>
  wasGivenToNode(vm) || !wasEverPlaced(vm)
    ? [...hosts].find(({ guests }) => guests.get(factName(vm.id))?.kept !== undefined)
    : undefined

/**
 * Find exactly one copy of the disks of each named guest.
 *
 * @param names - names, patterns or ids of guests. "*" leaves out disks that expire: they were given up on purpose
 * @param node - the name or id of a node, to search only there
 * @throws if there is no copy, or if the choice is ambiguous
 */
export function findKept(names: readonly string[], node: string | undefined, view: Hosts): readonly KeptDisks[] {
  const all = allKept(view)
  const there = all.filter(({ host }) => node === undefined || host.name === node || host.id === node)
  const found = new Map<string, KeptDisks>()
  for (const name of names) {
    const isNamed = matcherOf(name)
    const matches = there.filter(one => (name === '*' ? neverExpires(one) : one.id === name || isNamed(one.name)))
    if (matches.length === 0 && name === '*' && there.length > 0)
      throw notFound('all kept disks were released deliberately, so name the ones to adopt: hivemind vm disks')
    if (matches.length === 0) {
      const hint =
        didYouMean(
          name,
          there.map(one => one.name)
        ) || `; ${disksLine(name)} shows all`
      throw notFound(`no disks of "${name}" are kept${node === undefined ? '' : ` on ${node}`}${hint}`)
    }
    for (const copies of Map.groupBy(matches, one => one.name).values()) {
      const one = choose(copies, all)
      found.set(one.id, one)
    }
  }
  return [...found.values()]
}

/** Choose among the reports for one name. There may be several only if they are all about the same shared disks. */
function choose(copies: readonly KeptDisks[], all: readonly KeptDisks[]): KeptDisks {
  const [one] = copies.toSorted((a, b) => rank(b) - rank(a)) as [KeptDisks]
  const { id, name, host } = one
  if (copies.some(other => other.id !== id || (other !== one && !(one.isShared && other.isShared)))) {
    const list = copies
      .slice(0, 5)
      .map(other => `${other.id} on ${other.host.name}`)
      .join(', ')
    throw new Error(`several disks of ${name} are kept: ${list}. Use an id, or --node. Nothing was changed`)
  }
  if (!host.reachable) throw new Error(`${host.name}, which keeps ${name}, is unreachable. Nothing was changed`)
  const user = all.find(other => other.id === id && other.host !== host && other.isShared && isInUse(other))
  if (user !== undefined)
    throw new Error(`${name} is running with these disks on ${user.host.name}. Nothing was changed`)
  return one
}

/** Prefer the node that uses the disks, then a reachable node, and then the node that has used them last. */
const rank = (kept: KeptDisks): number =>
  4 * Number(isInUse(kept)) + 2 * Number(kept.host.reachable) + Number(kept.holder === undefined)

/** @throws when the node that has used these shared disks last may still write to them */
export function expectNoWriter({ id, name, holder }: KeptDisks, { hosts }: Hosts): void {
  if (holder === undefined) return
  const isIdle = ({ reachable, guests }: Host): boolean => {
    const kept = guests.get(factName(id))?.kept
    return reachable && kept?.isShared === true && kept.holder === undefined && !isInUse(kept)
  }
  const last = hosts.get(holder)
  if ([...hosts.values()].some(isIdle) || (last?.reachable === false && last.fence?.isOff === true)) return
  const who = last?.name ?? `a node that had the id ${holder}`
  const ways = last === undefined ? 'Let it join again' : `Bring it back, or run hivemind vm fence ${last.name}`
  throw new Error(
    `${who} was the last to use the shared disks of ${name}, and may still write to them. ${ways}; or add --force if ` +
      'you know that it does not. Nothing was changed'
  )
}

type View = Pick<PlacementView, 'hosts' | 'vms'>

/** When these disks were replaced, if `--undo` would return to them. After a failover, they have the lost writes. */
function lastReplacedAt({ id }: KeptDisks, view: View): number | undefined {
  const { last, at } = successorOf(id, view)?.replaced ?? {}
  return last?.id === id && at !== 0 ? at : undefined
}

const timeText = (at: number): string => new Date(at).toISOString()

/** The period in which disks were written although others had taken their place; null if they were not. */
function lateWrites({ id, writtenAt = 0 }: KeptDisks, view: View): string | null {
  const { replaced } = successorOf(id, view) ?? {}
  if (!hasLateWrites(replaced, id, writtenAt)) return null
  return `between ${timeText(replaced?.abandonedAt?.[id] ?? 0)} and ${timeText(writtenAt)}`
}

/**
 * Whether a restore has stopped the writers of these disks and replaced them, as it was told to. Disks that were
 * replaced in the absence of their node have writes that nobody has seen since, so they need a decision.
 */
function isLeftOver(kept: KeptDisks, view: View): boolean {
  const { replaced } = successorOf(kept.id, view) ?? {}
  if (isInUse(kept)) return false
  if (replaced === undefined) return kept.isDisposable === true
  return replaced.abandonedAt?.[kept.id] === undefined && replaced.lostAfter === undefined
}

export function whyKept(kept: KeptDisks, view: View): string {
  const at = lastReplacedAt(kept, view)
  const period = lateWrites(kept, view)
  const why = at === undefined ? kept.why : `${kept.why} at ${timeText(at)}, and --undo returns to them`
  return period === null ? why : `${why}; they were written after their replacement, ${period}`
}

/**
 * A problem for each guest with kept disks that never expire. An object can have only one problem of a type, so that
 * problem covers all copies.
 *
 * @param obstacleOf - why the disks of a guest may still be needed; empty if nothing speaks for that
 */
export function keptProblems(view: View, obstacleOf: (name: string) => string): readonly Problem[] {
  const waiting = allKept(view)
    .filter(kept => neverExpires(kept) && !isIgnored(kept.host, kept.id, kept.run))
    .sort((one, other) => (lastReplacedAt(other, view) ?? 0) - (lastReplacedAt(one, view) ?? 0))
    .sort((one, other) => Number(lateWrites(other, view) !== null) - Number(lateWrites(one, view) !== null))
  return [...Map.groupBy(waiting, ({ name }) => name).values()].map(copies => {
    const [first, ...others] = copies as [KeptDisks, ...KeptDisks[]]
    const { id, name, run, host } = first
    return problem('kept-disks', `vm/${name}`, {
      id,
      name,
      node: host.name,
      why: whyKept(first, view),
      isRunning: run !== null,
      obstacle: obstacleOf(name),
      isReplaced: successorOf(id, view) !== undefined,
      hasLateWrites: lateWrites(first, view) !== null,
      isLeftOver: copies.every(one => isLeftOver(one, view)),
      others: [...new Set(others.map(one => one.host.name))]
    })
  })
}

/** Whether a guest runs under the setting `unknownGuests=ignore`. Its node then omits the field `unknown`. */
function isIgnored({ guests }: Host, id: string, run: number | null): boolean {
  const fact = guests.get(factName(id))
  return run !== null && fact?.state === 'running' && fact.unknown === undefined
}
