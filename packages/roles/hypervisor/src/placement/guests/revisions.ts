/** What `placement` changes in the order for a guest, because of what its nodes say. Pure. */
import { factName, type GuestFact } from '../../shared/facts.ts'
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { newStamp } from '../../shared/kept.ts'
import type { Vm, VmFields } from '../../shared/vm.ts'
import { keeperOf } from '../cluster/kept-disks.ts'
import { isReplaceable } from '../cluster/replicas.ts'
import { ClusterCapacity } from '../scheduler/rank.ts'
import type { Host, PlacementView } from '../view.ts'

export interface Revision {
  readonly change: Partial<VmFields>
  /** The node that has the guest from now on. */
  readonly parent?: string
  readonly reason: string
}

/** @returns null when nothing is to be changed */
export function reviseVm (vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): Revision | null {
  const host = hosts.get(vm.parent)
  if (host === undefined) return vm.parent === '' ? findNode(vm, [...hosts.values()], capacity) : null
  const elsewhere = restartElsewhere(vm, host, capacity)
  if (elsewhere !== null) return elsewhere
  const fact = host.reachable ? host.guests.get(factName(vm.id)) : undefined
  if (vm.installed && vm.moveTo === '' && fact?.install === vm.install && vm.made !== vm.install)
    return { change: { made: vm.install }, reason: 'its disks are complete' }
  const asReplica = reviseReplica(vm, fact, host)
  if (asReplica !== null) return asReplica
  if (vm.moveTo !== '') return reviseMove(vm, fact, hosts.get(vm.moveTo))
  if (fact === undefined) return null // Unknown is not stopped.
  if (vm.wanted === 'running' && vm.run > 0 && fact.ended === vm.run && fact.state === 'stopped')
    return { change: { wanted: 'stopped' }, reason: 'it shut itself down' }
  return host.isDraining && !isReplaceable(vm) ? evacuate(vm, fact, capacity) : null
}

/** A guest that is on no node: where its disks are, or where it fits best. */
function findNode (vm: Vm, hosts: readonly Host[], capacity: ClusterCapacity): Revision | null {
  if (!vm.installed || keeperOf(vm, hosts) !== undefined) return null
  if (vm.placed === vm.install) {
    // A node would get the secret of a replica by saying that it has its disks.
    if (vm.type === 'replica') return null
    // All nodes have the disks, and the one that has left may still write to them.
    if (isOnShared(vm, hosts)) return null
    const owner = hosts.find(({ guests }) => {
      const fact = guests.get(factName(vm.id))
      return fact?.install === vm.install && fact.origin === vm.moved
    })
    // Another installation would be empty, and the node with the disks may come back.
    return owner === undefined
      ? null
      : { change: { problem: '', moveTo: '' }, parent: owner.id, reason: 'its disks are there' }
  }
  const [best] = capacity.rank(vm)
  return best === undefined || best.score === null
    ? noteRefusal(vm, () => capacity.explainRefusal(vm))
    : {
        change: { problem: '', moveTo: '', placed: vm.install },
        parent: best.id,
        reason: `${best.name}: ${best.reasons.join(', ')}`
      }
}

const isOnShared = ({ storage }: Vm, hosts: Iterable<Host>): boolean =>
  [...hosts].some(({ offer }) => offer?.storages[storage]?.shared === true)

/** Its node is certainly off, and others have the same disks. */
function restartElsewhere (
  vm: Vm,
  { name, offer, fence, reachable }: Host,
  capacity: ClusterCapacity
): Revision | null {
  const isShared = offer?.storages[vm.storage]?.shared === true
  if (reachable || fence?.isOff !== true || vm.wanted === 'stopped' || !mayRestartElsewhere(vm, isShared)) return null
  const best = capacity.rank(vm).find(({ score, id }) => score !== null && capacity.sharesStorage(id, vm.storage))
  if (best === undefined) return null
  return {
    change: { problem: '', moveTo: '' }, parent: best.id,
    reason: `it starts on ${best.name}, because ${name} is off: ${fence.reason}`
  }
}

/** Guests leave a drained node a few at a time. */
export const WAITS_TO_LEAVE = 'it waits to leave its node'

/**
 * Why `reviseVm` does not do what is necessary; empty if nothing is. It is not in the log, because it changes with
 * every other guest.
 */
export function whyBlocked (vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): string {
  const host = hosts.get(vm.parent)
  if (vm.parent === '' && vm.installed) {
    const keeper = keeperOf(vm, hosts.values())
    if (keeper !== undefined) return `${keeper.name} keeps disks of it; to use them: hivemind vm adopt ${vm.name}`
    if (vm.placed !== vm.install) {
      const isFound = capacity.rank(vm).some(({ score }) => score !== null)
      return isFound ? '' : `no node can run it: ${capacity.explainRefusal(vm)}`
    }
    if (!isOnShared(vm, hosts.values())) return DISKS_LOST
    return 'its node has left the cluster, and may still run it. If it is off, choose another one: ' +
      `hivemind resource change vm/${vm.name} --parent NODE`
  }
  if (host?.reachable !== true || !host.isDraining || vm.moveTo !== '') return ''
  if (capacity.rank(vm).some(({ id, score }) => score !== null && id !== vm.parent)) return WAITS_TO_LEAVE
  return `it cannot leave ${host.name}: ${capacity.explainRefusal(vm)}`
}

export const DISKS_LOST = 'its disks were on a node that has left the cluster'

/** How the problem of a guest begins whose move was given up. */
export const NOT_MOVED = 'it did not move'

function reviseMove (vm: Vm, fact: GuestFact | undefined, target: Host | undefined): Revision | null {
  const { move, moveTo } = vm
  // It was ordered before the guest had a node.
  if (moveTo === vm.parent) return { change: { moveTo: '' }, reason: 'it is there already' }
  const other = target?.guests.get(factName(vm.id))
  const giveUp = (why: string): Revision => ({
    change: { moveTo: '', problem: `${NOT_MOVED}: ${why}` },
    reason: why
  })
  if (target === undefined) return giveUp('the other node has left')
  // What it has received is of no use then, and the guest can go on where it is.
  if (!target.reachable) return giveUp(`${target.name} is unreachable`)
  // One that follows its group goes on: the first of them that has arrived keeps the machine.
  if (target.isLeaving && vm.followed !== move) return giveUp(`the machine ${target.name} is being deleted`)
  if (fact?.exchanged.endsWith(`-${move}`) === true && fact.exchanged === other?.exchanged)
    return {
      change: { moveTo: '', moved: move, made: vm.install, problem: '' },
      parent: moveTo,
      reason: 'it has moved'
    }
  const refusal = [fact, other].find(one => one?.refused === move)
  return refusal === undefined ? null : giveUp(refusal.problem || 'it failed')
}

/** Guests that leave a node at the same time. */
const LEAVING_MAX = 2

function evacuate (vm: Vm, { state, install }: GuestFact, capacity: ClusterCapacity): Revision | null {
  const isReady = vm.installed && install === vm.install && state === vm.wanted
  if (!isReady || capacity.leaving(vm.parent) >= LEAVING_MAX) return null
  const best = capacity.rank(vm).find(({ id, score }) => score !== null && id !== vm.parent)
  if (best === undefined) return null
  return { change: { moveTo: best.id, move: vm.move + 1 }, reason: 'its node is drained' }
}

/** @returns null when it is revised like other guests */
function reviseReplica (vm: Vm, fact: GuestFact | undefined, { isDraining }: Host): Revision | null {
  if (vm.type !== 'replica' || fact?.state !== 'stopped' || vm.run === 0) return null
  // In the log, so that the result of a job outlives its node.
  if (vm.wanted === 'running' && fact.ended === vm.run)
    return { change: { wanted: 'stopped', ready: false, ...fact.exit && { exit: fact.exit } }, reason: 'it has ended' }
  return isDraining && isReplaceable(vm) && vm.wanted === 'stopped' && vm.installed
    ? { change: { installed: false }, reason: 'it is stopped, and its node is drained' }
    : null
}

/** The deployer reads in the log why a replica gets no node. */
function noteRefusal (vm: Vm, explain: () => string): Revision | null {
  if (vm.type !== 'replica') return null
  const problem = `no node can run it: ${explain()}`.slice(0, 500)
  return isSameRefusal(problem, vm.problem) ? null : { change: { problem }, reason: problem }
}

const withoutNumbers = (text: string): string => text.replace(/[\d.]+/g, '').slice(0, 300)

/** Free space changes all the time, and is no news. */
export const isSameRefusal = (one: string, other: string): boolean => withoutNumbers(one) === withoutNumbers(other)

/** Another installation on the node that the guest has, or on the one that it gets. */
export function nextInstallation (vm: Pick<Vm, 'install' | 'parent' | 'placed'>): Partial<VmFields> {
  const install = vm.install + 1
  return { installed: true, install, placed: vm.parent === '' ? vm.placed : install, stamp: newStamp() }
}
