/**
 * Measures how soon failures are known, which members were suspected wrongly, and how many messages were sent.
 *
 * Pure.
 */
import { draw } from '@hivemind/base'
import { disagreement } from './agreement.ts'
import { runUntil } from './clock.ts'
import { leaderOf, type Member, type SwimSimulation } from './simulation.ts'

/** Samples by name; the name ends with the unit. */
export type Figures = Record<string, number[]>

export const TICK_MS = 20

export interface Measurements {
  readonly sim: SwimSimulation
  readonly figures: Figures
  /** Members that a scenario disturbs: suspicion against them may be right. */
  readonly disturbed: Set<Member>
  /** The first failed expectation. */
  failure: string | null
}

/** A member that has been up and undisturbed for this long is healthy. */
const SETTLED_TICKS = 250

export function newMeasurements(sim: SwimSimulation): Measurements {
  const measures: Measurements = { sim, figures: {}, disturbed: new Set(), failure: null }
  for (const name of ['verdicts on healthy by healthy', 'verdicts on healthy by disturbed', 'healthy members failed'])
    addSample(measures, name, 0)
  sim.onCondition = (observer, subject, condition) => {
    if (condition !== 'unreachable' || !isHealthy(measures, subject)) return
    count(measures, `verdicts on healthy by ${isHealthy(measures, observer) ? 'healthy' : 'disturbed'}`)
  }
  sim.onFailed = subject => {
    if (isHealthy(measures, subject)) count(measures, 'healthy members failed')
  }
  return measures
}

const isHealthy = ({ sim, disturbed }: Measurements, member: Member): boolean =>
  member.status === 'up' &&
  !disturbed.has(member) &&
  (member.statusChanges === 0 || sim.tick - member.since > SETTLED_TICKS)

export function addSample({ figures }: Measurements, name: string, value: number): void {
  const samples = figures[name]
  if (samples === undefined) figures[name] = [value]
  else samples.push(value)
}

/** Increment a figure that has one value for each simulation. */
export function count({ figures }: Measurements, name: string, times = 1): void {
  figures[name] = [(figures[name]?.[0] ?? 0) + times]
}

export const addDuration = (measures: Measurements, name: string, since: number): void =>
  addSample(measures, `${name} ms`, (measures.sim.tick - since) * TICK_MS)

export function expect(measures: Measurements, holds: boolean, sentence: string): void {
  if (!holds) measures.failure ??= `tick ${measures.sim.tick}: ${sentence}`
}

/** Run until all running members know from the log that a member failed. */
export function untilFailed(measures: Measurements, member: Member, withinTicks: number, name: string): void {
  const { sim } = measures
  const from = sim.tick
  const first = sim.log.length
  const isKnown = (): boolean =>
    sim.log.slice(first).some(entry => entry.type === 'failed' && entry.member === member && entry.knownAt !== null)
  const known = runUntil(sim, withinTicks, isKnown)
  addDuration(measures, name, from)
  expect(measures, known, `not all members learned within ${withinTicks * TICK_MS} ms that ${member.id} failed`)
}

/** Run until all running members agree on who is running. */
export function untilAgreed(measures: Measurements, withinTicks: number, name: string): void {
  const { sim } = measures
  const from = sim.tick
  const all = runUntil(sim, withinTicks, () => disagreement(sim) === null)
  addDuration(measures, name, from)
  expect(measures, all, `no agreement within ${withinTicks * TICK_MS} ms: ${disagreement(sim)}`)
}

/** Different random members, but not the leader. */
export function pickMembers(sim: SwimSimulation, wanted: number, from = sim.members): readonly Member[] {
  const left = from.filter(one => one !== leaderOf(sim) && one.status === 'up')
  const picked: Member[] = []
  while (picked.length < wanted && left.length > 0) picked.push(...left.splice(draw(sim, left.length), 1))
  return picked
}
