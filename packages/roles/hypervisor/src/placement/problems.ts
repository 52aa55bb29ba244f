/**
 * The problems that `placement` reports to monitoring, above all guests without a node and guests that do not reach
 * their desired state. If a guest fails on its node, the role `hypervisor` reports that instead. Pure.
 */

import { type Membership, volumeStateOf } from '@hivemind/contracts'
import type { Problem, Step } from '@hivemind/role'
import { hasNode, isQemuMachine, type Vm } from '../shared/vm.ts'
import { adviceFor, machineRecovery } from './cluster/data-sources.ts'
import { keptProblems } from './cluster/kept-disks.ts'
import { currentFact, isDeparting } from './cluster/nodes.ts'
import type { Reason } from './guests/reasons.ts'
import { guestState } from './guests/state.ts'
import { discardObstacle, type Listed } from './kept/discard-advice.ts'
import { secretProblems } from './losses/secrets.ts'
import { problem } from './problem-types/index.ts'
import { restoreSpaceProblems } from './replacements/space.ts'
import { clearNetworkProblems, runcProblems } from './security-warnings.ts'
import { setsOf } from './standbys/groups.ts'
import { lostWritesProblems, standbyProblems } from './standbys/status.ts'
import { strandedRemedy } from './standbys/unfit-nodes.ts'
import type { PlacementView } from './view.ts'

/** An order that takes longer is a problem. States in which disks are copied or wiped have no such limit. */
const SLOW_MINUTES = 10
const COPYING: ReadonlySet<string> = new Set(['installing', 'migrating', 'wiping'])

export const placementProblems = (view: PlacementView, now: number, listed: Listed = null): readonly Problem[] => [
  ...[...view.vms.values()].flatMap(vm => problemOf(vm, view, now) ?? []),
  ...clearNetworkProblems(view),
  ...standbyProblems(view, now),
  ...[...view.vms.values()].flatMap(vm => lostWritesProblems(vm, now)),
  ...keptProblems(view, name => discardObstacle(name, view, listed)),
  ...restoreSpaceProblems(view),
  ...runcProblems(view, now),
  ...secretProblems(view),
  ...view.invalid.map(({ name, problem: why }) => problem('invalid-guest', `vm/${name}`, { name, why }))
]

const restoreProblem = ({ name, head }: Membership, kind: 'restore' | 'promotion', why: string): Problem =>
  problem('restore-waits', `vm/${name}`, { name, kind, why, isSwitching: head?.phase === 'switching' })

export function problemOf(vm: Vm, view: PlacementView, now: number): Problem | null {
  const state = volumeStateOf(vm)
  switch (state.name) {
    case 'replacement':
      return vm.problem === '' ? null : restoreProblem(state.set, 'restore', vm.problem)
    case 'promoting':
      return vm.problem === '' ? null : restoreProblem(state.set, 'promotion', vm.problem)
    case 'standby':
      return null
    default:
      return orderProblem(vm, view, now)
  }
}

function orderProblem(vm: Vm, view: PlacementView, now: number): Problem | null {
  if (setsOf([vm], view).some(({ promotion }) => promotion === 'switchover')) return null
  const { name, wanted } = vm
  const { state, node, problem: reason, code, isSettled } = guestState(vm, view)
  // A replica without a node is only a warning: its predecessor may still serve, which only the deployer knows.
  const isSuccessor = vm.type === 'replica' && state === 'placing'
  const host = view.hosts.get(vm.parent)
  const isAbsent = host?.reachable === false
  const isLost = isAbsent || code === 'disks-lost'
  // `standbyProblems` reports this as `volume-lost`.
  if (vm.type === 'volume' && vm.standbySeconds !== undefined && isLost) return null
  const order = {
    vm,
    isDown: wanted === 'running' && state !== 'running' && !isSuccessor,
    absentNode: isAbsent ? host.name : undefined,
    recovery: recoveryOf(vm, code, view, now)
  }
  if (state === 'placing') return reason === '' ? null : problem('no-node', `vm/${name}`, { ...order, why: reason })
  const fact = currentFact(vm, view)
  if (!hasNode(vm) || COPYING.has(state) || (fact?.problem ?? '') !== '') return null
  const isSlow = !isSettled && now - (fact?.since ?? now) >= SLOW_MINUTES * 60_000
  const why = code === 'waits-to-leave' ? '' : reason
  if (why === '' && !isSlow) return null
  // A move that was given up has done no harm, unless the guest has to leave.
  const isPast = isSettled && code === 'move-failed' && host?.reachable === true && !isDeparting(host)
  const dependsOn = isAbsent ? [`node/${node}`] : []
  return problem('not-as-ordered', `vm/${name}`, { ...order, why, state, node, isSettled, isPast }, { dependsOn })
}

function recoveryOf(vm: Vm, code: Reason['code'], view: PlacementView, now: number): readonly Step[] | undefined {
  const host = view.hosts.get(vm.parent)
  const isOutOfReach =
    code === 'disks-lost' || (host?.reachable === false && host.offer?.storages[vm.storage]?.shared !== true)
  if (isOutOfReach && isQemuMachine(vm)) return machineRecovery(vm, view, now)
  const advice = vm.type === 'volume' && vm.copy === undefined && isOutOfReach ? adviceFor(vm, view, now) : undefined
  return advice?.steps ?? strandedRemedy(vm, view)
}
