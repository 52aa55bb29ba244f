/**
 * A cluster whose members run the real SWIM state machine of `packages/core/swim`. Start here.
 *
 * Real: probes, suspicion, probe sets, reports and the leader's decisions. Simulated: the network (network.ts) and what
 * happens to members (member-lifecycle.ts). Assumed: a log that works (membership-log.ts). The leader never fails; an
 * entry is committed after a round trip while a quorum of voters is up, and reaches connected members within 80 ms.
 *
 * Pure. The same seed gives the same history.
 */
import { draw, type NodeId, nodeId, type Prng, ticks } from '@hivemind/base'
import { type Accusation, type FailureReports, type Swim, type SwimMessage, start } from '@hivemind/swim'
import { seedFor } from '../random.ts'
import type { LogEntry } from './membership-log.ts'

export interface Member {
  readonly at: number
  readonly id: NodeId
  swim: Swim
  boot: number
  /** `blocked`: its event loop or its whole process stands still. `away`: no longer a member. */
  status: 'up' | 'blocked' | 'down' | 'away'
  /** Number of status changes; actions that were scheduled before one are ignored. */
  statusChanges: number
  /** Tick of the last status change. */
  since: number
  /** Messages that arrive while it is blocked. */
  readonly inbox: Packet[]
  /** Number of log entries that it has applied. */
  applied: number
  /** Members that it probes. */
  probeSet: readonly NodeId[]
  /** The incarnation at which the log marks it as failed, as far as it knows; null if it is not. */
  failedAt: number | null
  stale: boolean
  reportedAt: number
}

/** A message of another member, or an event of the connection to it. */
export type Body =
  | { readonly type: 'swim'; readonly message: SwimMessage }
  | { readonly type: 'report'; readonly incarnation: number; readonly accusations: readonly Accusation[] }
  | { readonly type: 'opened' | 'closed' | 'gone' }

export interface Packet {
  readonly from: Member
  readonly to: Member
  readonly body: Body
}

export interface SwimSimulation {
  readonly seed: number
  prng: Prng
  tick: number
  readonly members: Member[]
  readonly byId: Map<NodeId, Member>
  /** Packets by the tick in which they arrive. */
  readonly flying: Map<number, Packet[]>
  /** Actions by the tick in which they happen. */
  readonly scheduled: Map<number, Array<() => void>>
  /** Share of lost messages. */
  lossPercent: number
  /** A message takes one tick plus up to this many. */
  jitterTicks: number
  isCut: (from: Member, to: Member) => boolean
  readonly voters: readonly Member[]
  readonly judging: FailureReports
  /** By the log: the members that each one probes, and those that probe it. */
  readonly observes: Map<NodeId, Set<NodeId>>
  readonly observers: Map<NodeId, readonly NodeId[]>
  readonly log: LogEntry[]
  /** Failed members by the log, with their incarnations. */
  readonly failures: Map<NodeId, number>
  readonly tally: Tally
  /** Called for every message. */
  onSend: ((packet: Packet) => void) | null
  /** Called when a member changes its opinion of another one. */
  onCondition: ((observer: Member, subject: Member, condition: string) => void) | null
  /** Called when the leader proposes that a member failed. */
  onFailed: ((subject: Member) => void) | null
}

/** Counters. */
export interface Tally {
  sent: number
  lost: number
  refuted: number
}

/** As long as a real node ID. */
export const idOf = (at: number): NodeId => nodeId(`12D3KooW${String(at).padStart(44, 'x')}`)

/** Members do not all probe in the same tick. */
const SPREAD_TICKS = 50

export function newMember(chance: { prng: Prng }, at: number): Member {
  const id = idOf(at)
  return {
    at,
    id,
    swim: newSwim(chance, id, 1),
    boot: 1,
    status: 'up',
    statusChanges: 0,
    since: 0,
    inbox: [],
    applied: 0,
    probeSet: [],
    failedAt: null,
    stale: false,
    reportedAt: 0
  }
}

export function newSwim(chance: { prng: Prng }, self: NodeId, boot: number): Swim {
  const swim = start({ self, seed: seedFor(chance), boot })
  swim.nextProbeAt = ticks(draw(chance, SPREAD_TICKS))
  return swim
}

export const leaderOf = ({ members }: SwimSimulation): Member => members[0] as Member

/** Do something after this many ticks. */
export function schedule(sim: SwimSimulation, inTicks: number, act: () => void): void {
  const at = sim.tick + Math.max(1, inTicks)
  const due = sim.scheduled.get(at)
  if (due === undefined) sim.scheduled.set(at, [act])
  else due.push(act)
}
