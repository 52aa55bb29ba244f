/** The state of a guest as users see it: what was ordered, and what its node says. Pure. */

import {
  hasDisks,
  hasOrderedDisks,
  isMoving,
  matchesInstallation,
  nodesOf,
  wasCompleted,
  wasEverPlaced
} from '@hivemind/contracts'
import { factName, type GuestFact } from '../../shared/facts.ts'
import { hasNode, type Vm } from '../../shared/vm.ts'
import { isOff } from '../cluster/nodes.ts'
import { uploadDelay } from '../cluster/release-snapshots.ts'
import { capacityOf } from '../scheduler/scorers.ts'
import type { PlacementView } from '../view.ts'
import { otherReason, type Reason, storedReason } from './reasons.ts'
import { whyBlocked } from './revisions.ts'

/** `placing`: it has no node yet. `unknown`: its node does not say, or is unreachable. */
export const STATES = [
  'running',
  'stopped',
  'installing',
  'starting',
  'restarting',
  'stopping',
  'migrating',
  'wiping',
  'placing',
  'unknown'
] as const
export type ShownState = (typeof STATES)[number]

export interface GuestState {
  readonly state: ShownState
  /** Name of its node; empty for none. */
  readonly node: string
  /** Why it is not as it was ordered; empty if it is. */
  readonly problem: string
  readonly code: Reason['code']
  /** Whether its node has confirmed everything that was ordered. */
  readonly isSettled: boolean
}

export function guestState(vm: Vm, view: PlacementView): GuestState {
  const { hosts } = view
  const host = hosts.get(vm.parent)
  if (!hasNode(vm)) {
    const isSettled = !hasDisks(vm)
    const { code, text: problem } = whyBlocked(vm, view, capacityOf(view))
    return { state: isSettled ? 'stopped' : 'placing', node: '', problem, code, isSettled }
  }
  const unknown = (problem: string): GuestState => ({
    state: 'unknown',
    node: host?.name ?? '',
    problem,
    code: 'other',
    isSettled: false
  })
  if (host === undefined) return unknown('its node does not run the hypervisor role')
  if (!host.reachable) return unknown(`${host.name} is unreachable`)
  const fact = host.guests.get(factName(vm.id))
  if (fact === undefined && vm.wanted === 'stopped') return unknown(`${host.name} has not reported it yet`)
  const { code, text: problem } = reasonOf(vm, view)
  return {
    state: fact === undefined ? 'starting' : nextState(vm, fact),
    node: host.name,
    problem,
    code,
    isSettled: fact !== undefined && isAsOrdered(vm, fact)
  }
}

function reasonOf(vm: Vm, view: PlacementView): Reason {
  // During a move, the target node reports the progress.
  const reported = nodesOf(vm)
    .map(node => view.hosts.get(node)?.guests.get(factName(vm.id))?.problem)
    .find(Boolean)
  if (reported !== undefined) return otherReason(reported)
  if (vm.problem !== '') return storedReason(vm)
  const reason = whyBlocked(vm, view, capacityOf(view))
  return reason.code === 'waits-to-leave' ? { ...reason, text: uploadDelay(vm, view) ?? reason.text } : reason
}

const NO_HOLDER = 'the placement role is not responding'

/**
 * The state as told by a process that answers in place of the holder. It has the log, but may lack the nodes' facts.
 */
export function stateWithoutHolder(vm: Vm, view: PlacementView): GuestState {
  if (!hasNode(vm) && hasDisks(vm))
    return { state: 'placing', node: '', problem: NO_HOLDER, code: 'other', isSettled: false }
  if (!hasNode(vm) || view.hosts.get(vm.parent)?.guests.has(factName(vm.id)) === true) return guestState(vm, view)
  const node = view.members.get(vm.parent)?.name ?? ''
  return { state: 'unknown', node, problem: `${NO_HOLDER}; it should be ${vm.wanted}`, code: 'other', isSettled: false }
}

/** A node learns of an order with a delay. Until then, show the state that the guest is about to enter. */
function nextState(vm: Vm, { state, run, install, ended }: GuestFact): ShownState {
  if (isMoving(vm)) return 'migrating'
  if (state === 'running') {
    if (vm.wanted === 'stopped' || !hasDisks(vm)) return 'stopping'
    return run === vm.run ? 'running' : 'restarting'
  }
  if (state !== 'stopped') return state
  if (hasDisks(vm) && !matchesInstallation(vm, { install })) return wasCompleted(vm) ? 'stopped' : 'installing'
  if (!hasDisks(vm) && install > 0) return 'wiping'
  return vm.wanted === 'running' && ended !== vm.run ? 'starting' : 'stopped'
}

function isAsOrdered(vm: Vm, { state, run, install, young }: GuestFact): boolean {
  if (isMoving(vm) || !hasOrderedDisks(vm, { install })) return false
  return vm.wanted === 'running' ? state === 'running' && run === vm.run && young !== true : state === 'stopped'
}

/** These states count as stopped, so that an installation that keeps failing does not prevent the guest's removal. */
const WITHOUT_PROCESS: ReadonlySet<ShownState> = new Set(['stopped', 'placing', 'installing', 'wiping'])

/** @throws {Error} with what to do first, unless a guest is stopped, or its node is certainly off */
export function expectStopped(vm: Vm, view: PlacementView): void {
  const { name, wanted } = vm
  const { state, node, problem } = guestState(vm, view)
  // Without an installation, no node has ever run it.
  if (wanted === 'stopped' && (!wasEverPlaced(vm) || WITHOUT_PROCESS.has(state))) return
  if (isOff(vm.parent, view)) return
  const removal = `hivemind node remove ${node} --force --reason TEXT`
  const advice =
    wanted === 'running'
      ? `shut it down first: hivemind vm shutdown ${name}`
      : state === 'unknown'
        ? `it may run: ${problem}${node && `. If that node does not come back, run: ${removal}`}`
        : 'try again when it is stopped'
  throw new Error(`${name} is ${state}; ${advice}. Nothing was changed`)
}

/** Whether a guest that should run does. The names of its service must also lead to a replica. */
export const hasStarted = (vm: Vm, view: PlacementView): boolean =>
  guestState(vm, view).isSettled && (vm.type !== 'replica' || vm.ready === true)
