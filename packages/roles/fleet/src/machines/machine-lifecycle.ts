/**
 * The life of a machine as a state machine: from what is known about a machine to the next step.
 *
 * Pure. The provider is asked for a machine once, after `requested` is in the log. If its answer is lost, the machine
 * is found by its label, or given up.
 */
import type { MachineState } from '@hivemind/contracts'
import { type MachineDefinition, PROVISION_MS, wasCreated } from '../pool.ts'

export interface OrderError {
  readonly message: string
  readonly at: number
}

export interface Observation {
  /** The provider's id of the machine with its label; null when there is none; undefined while that is not known. */
  readonly instance: string | null | undefined
  /** The node of the cluster with its name; null for none. */
  readonly node: 'reachable' | 'unreachable' | null
  /** Connections in its newest report, and when that arrived; null without a current report. */
  readonly report: { readonly active: number; readonly at: number } | null
  /** Its node has not been set up, so it has never served. */
  readonly isPreparing?: boolean
  /** Why its node is not ready: roles that are not. Null when all are, undefined while it was not asked. */
  readonly unready?: string | null
  /**
   * The least duration of a drain. The machine is deleted only after a report that is this much newer than its start.
   */
  readonly drainMs: number
  /** After a drain of that length it is deleted, also with open sessions; absent or 0 for never. */
  readonly drainLimitMs?: number
  /** How long it may take to join, and then to get ready. */
  readonly bootMs?: number
  /** The error with which the provider has answered its order, if that leaves open whether it was created. */
  readonly orderError?: OrderError | undefined
  /** An operator wants it deleted, by its name or with its pool. */
  readonly isRetired?: boolean
  /** It has answered while the provider did not list it. Then it may exist, but cannot be deleted. */
  readonly isUntracked?: boolean
  /** For how long its node has been unreachable, or has had no report at all. */
  readonly silentMs?: number
  /** Its node has data of users, such as disks of guests. Then nothing deletes it. */
  readonly holdsData?: boolean
  /** Its node runs replicas of applications, which the deployer stops when their successors serve. */
  readonly runsReplicas?: boolean
}

export type Step =
  | { readonly type: 'wait' }
  | {
      readonly type: 'enter'
      readonly state: MachineState
      readonly reason: string
      readonly instance?: string
      readonly forced?: true
    }
  /** Write `requested`, then ask the provider for the machine. */
  | { readonly type: 'request' }
  /** Retire its node if that still answers, then ask the provider to delete it. */
  | { readonly type: 'delete'; readonly instance: string }
  /** The machine is gone, and its node must leave the cluster. */
  | { readonly type: 'remove-node' }
  /** Nothing is left of the machine, so its resource is removed. */
  | { readonly type: 'remove' }

/** How long a requested machine may take to appear at the provider: longer than any request lasts. */
export const REQUEST_MS = 120_000
/** The wait is shorter once the provider has answered the order with an error. */
const ANSWERED_MS = 15_000
/** How long a machine that did not appear stays in the log, so that it is deleted if it appears after all. */
export const FORGET_MS = 900_000

const enter = (state: MachineState, reason: string, instance?: string): Step => ({
  type: 'enter',
  state,
  reason,
  ...(instance === undefined ? {} : { instance })
})

type Machine = Pick<MachineDefinition, 'state' | 'since' | 'instance' | 'forced'>

export function nextStep(machine: Machine, seen: Observation, now: number): Step {
  const step = stepInState(machine, seen, now)
  return seen.isUntracked && givesUp(step) ? { type: 'wait' } : step
}

const givesUp = (step: Step): boolean =>
  step.type === 'remove-node' || (step.type === 'enter' && (step.state === 'failed' || step.state === 'deleting'))

function stepInState(machine: Machine, seen: Observation, now: number): Step {
  const { state, since } = machine
  const { instance, node, report, unready, drainMs, drainLimitMs = 0, bootMs = PROVISION_MS } = seen
  const joined = node === 'reachable'
  const vanished = instance === null && !joined
  switch (state) {
    case 'wanted':
      return { type: 'request' }
    case 'requested':
      return requestStep(machine, seen, now)
    case 'booting':
    case 'joined':
      // A provider may list a new machine late.
      if (vanished && now >= since + REQUEST_MS) return enter('failed', 'it does not exist at the provider any more')
      if (joined && state === 'booting') return enter('joined', 'its node has joined')
      if (joined && report !== null && unready === null) return enter('ready', 'its roles are ready')
      if (now < since + bootMs) return { type: 'wait' }
      if (state === 'booting') return enter('failed', 'its node did not join in time')
      if (seen.isPreparing)
        return enter('failed', `its node was not set up in time: ${unready ?? 'it does not answer'}`)
      // Once its node has joined, people may use it, whether it reports that or not, and also while it is unreachable.
      return joined && report?.active === 0 && typeof unready === 'string'
        ? enter('failed', `its roles were not ready in time: ${unready}`)
        : { type: 'wait' }
    case 'ready':
      return vanished ? enter('failed', 'it does not exist at the provider any more') : { type: 'wait' }
    case 'draining':
      if (vanished) return enter('deleting', 'it does not exist at the provider any more')
      if (seen.holdsData) return { type: 'wait' }
      if (report?.active === 0 && report.at >= since + drainMs && !awaitsReplicas(since, seen, now))
        return enter('deleting', 'nobody is connected')
      if (drainLimitMs > 0 && now >= since + Math.max(drainMs, drainLimitMs))
        return { type: 'enter', state: 'deleting', reason: 'its drain has reached the limit', forced: true }
      if (isGivenUp(seen) && now >= since + PROVISION_MS) return enter('deleting', 'it does not report its connections')
      return { type: 'wait' }
    case 'failed':
    case 'deleting':
      return deletionStep(machine, seen, now)
  }
}

function requestStep({ since }: Machine, { instance, orderError }: Observation, now: number): Step {
  if (typeof instance === 'string') return enter('booting', 'the provider has created it', instance)
  const deadline = orderError === undefined ? since + REQUEST_MS : orderError.at + ANSWERED_MS
  if (instance === undefined || now < deadline) return { type: 'wait' }
  return enter('failed', `the provider did not create it${orderError === undefined ? '' : `: ${orderError.message}`}`)
}

function deletionStep(machine: Machine, seen: Observation, now: number): Step {
  const { state, since, forced = false } = machine
  const { instance, node, report } = seen
  const joined = node === 'reachable'
  // A removed node cannot return, whatever the balancers still report about it.
  const isRemoved = state === 'deleting' && node === null
  if (!forced && !isRemoved && report !== null && report.active > 0)
    return enter('draining', `${report.active} connections are open`)
  // A missing report does not show that nobody is connected.
  if (!forced && joined && report === null && !isGivenUp(seen)) return { type: 'wait' }
  // Only a machine whose instance is in the log counts for the budgets.
  if (typeof instance === 'string' && !wasCreated(machine))
    return enter(state, 'the provider has created it late', instance)
  if (typeof instance === 'string') return seen.holdsData ? { type: 'wait' } : { type: 'delete', instance }
  if (instance === undefined || (!wasCreated(machine) && now < since + FORGET_MS)) return { type: 'wait' }
  // A node that is still reachable may be another machine with the same name, so it is not removed.
  if (joined) return { type: 'wait' }
  return { type: node === null ? 'remove' : 'remove-node' }
}

/**
 * Whether a retired machine is deleted although its connections are unknown. A dead one would otherwise cost for ever.
 */
const isGivenUp = ({ isRetired = false, report, silentMs = 0 }: Observation): boolean =>
  isRetired && report === null && silentMs >= PROVISION_MS

/** Whether the drain waits for replicas to move. The wait is limited, because their successors may find no node. */
const awaitsReplicas = (since: number, { runsReplicas = false }: Observation, now: number): boolean =>
  runsReplicas && now < since + PROVISION_MS
