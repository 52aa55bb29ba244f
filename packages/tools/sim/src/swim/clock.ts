/**
 * Creates a simulated SWIM cluster and lets its time pass, a tick at a time.
 *
 * Pure.
 */
import { prng } from '@hivemind/base'
import { emptyRings, step } from '@hivemind/swim'
import { runLog, settleDirectory } from './failure-reports.ts'
import { deliver, perform } from './network.ts'
import { type Member, newMember, type SwimSimulation } from './simulation.ts'

const VOTERS = 5

/** A cluster whose members are all connected. */
export function newSwimSimulation(seed: number, size: number): SwimSimulation {
  const chance = { prng: prng(Math.imul(seed, 0x9e3779b1)) }
  const members = Array.from({ length: size }, (_, at) => newMember(chance, at))
  const sim: SwimSimulation = {
    seed,
    prng: chance.prng,
    tick: 0,
    members,
    byId: new Map(members.map(one => [one.id, one])),
    flying: new Map(),
    scheduled: new Map(),
    lossPercent: 0,
    jitterTicks: 1,
    isCut: () => false,
    voters: members.slice(0, VOTERS),
    judging: {
      rings: emptyRings(),
      reports: new Map(),
      unconfirmed: new Set(),
      proposedAt: new Map(),
      decidableAt: null
    },
    observes: new Map(),
    observers: new Map(),
    log: [],
    failures: new Map(),
    tally: { sent: 0, lost: 0, refuted: 0 },
    onSend: null,
    onCondition: null,
    onFailed: null
  }
  settleDirectory(sim)
  return sim
}

/** Run this many ticks. */
export function runFor(sim: SwimSimulation, forTicks: number): void {
  for (const end = sim.tick + forTicks; sim.tick < end;) tick(sim)
}

/** Run until a condition holds, or until the time is over. @returns whether it holds */
export function runUntil(sim: SwimSimulation, within: number, isSo: () => boolean): boolean {
  for (const end = sim.tick + within; sim.tick < end;) {
    if (isSo()) return true
    tick(sim)
  }
  return isSo()
}

function tick(sim: SwimSimulation): void {
  sim.tick++
  for (const act of take(sim.scheduled, sim.tick)) act()
  for (const packet of take(sim.flying, sim.tick)) deliver(sim, packet)
  for (const member of sim.members) if (member.status === 'up') tickMember(sim, member)
  runLog(sim)
}

function take<One>(from: Map<number, One[]>, at: number): readonly One[] {
  const due = from.get(at)
  if (due === undefined) return []
  from.delete(at)
  return due
}

export function tickMember(sim: SwimSimulation, member: Member): void {
  perform(sim, member, step(member.swim, { type: 'tick' }))
}
