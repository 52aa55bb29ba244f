/**
 * SWIM as in its paper, to validate the simulator against the paper's formulas: every member probes every other,
 * without probe sets, connection events or a leader.
 *
 * Pure. SWIM (Das, Gupta, Motivala 2002), section 3.1: e/(e-1) periods to the first detection, 2 to 4k+2 messages.
 */
import { draw, type NodeId, type Prng, prng, ticks } from '@hivemind/base'
import { type Effect, INDIRECT_PROBERS, type Input, PROBE_PERIOD_TICKS, type Swim, start, step } from '@hivemind/swim'
import { seedFor } from '../random.ts'
import type { Figures } from './measurements.ts'
import { idOf } from './simulation.ts'

const DETECTION_PERIODS = Math.E / (Math.E - 1)
const MEMBERS = 200
const VICTIMS = 40

interface PlainSwim {
  prng: Prng
  readonly members: Map<NodeId, Swim>
  flying: Array<{ readonly from: NodeId; readonly to: NodeId; readonly input: Input }>
  readonly dead: Set<NodeId>
  sent: number
  onSend: (from: NodeId, to: NodeId) => boolean
}

/** @returns the measured values, named after the expected ones */
export function checkFormulas(seed: number): { readonly figures: Figures; readonly failure: string | null } {
  const measured = {
    'periods to the first detection (1.58)': detection(seed),
    'messages per member and period, no failure (2)': [idleMessages(seed)],
    [`messages of a probe that only succeeds indirectly (${4 * INDIRECT_PROBERS + 2})`]: [indirectProbeMessages(seed)]
  }
  const failures = Object.entries(measured).flatMap(([name, samples]) => {
    const wanted = Number(/\(([\d.]+)\)$/.exec(name)?.[1])
    const exact = wanted === 1.58 ? DETECTION_PERIODS : wanted
    const mean = samples.reduce((sum, one) => sum + one, 0) / samples.length
    // Tolerance: three standard errors of the mean, or 5 % if there is only one sample.
    const slack = Math.max(0.05 * exact, samples.length > 1 ? (3 * 0.96) / Math.sqrt(samples.length) : 0)
    return Math.abs(mean - exact) <= slack ? [] : [`${name}: ${mean.toFixed(3)}`]
  })
  return { figures: measured, failure: failures[0] ?? null }
}

function newPlainSwim(seed: number, members: number): PlainSwim {
  const chance = { prng: prng(Math.imul(seed, 0x9e3779b1)) }
  const ids = Array.from({ length: members }, (_, at) => idOf(at))
  const sim: PlainSwim = {
    prng: chance.prng,
    members: new Map(),
    flying: [],
    dead: new Set(),
    sent: 0,
    onSend: () => true
  }
  for (const self of ids) {
    const swim = start({ self, seed: seedFor(sim), boot: 1 })
    step(swim, { type: 'watch', peers: ids, indirectProbers: ids, confirmers: members - 2, arriving: [] })
    for (const id of ids) if (id !== self) swim.open.add(id)
    sim.members.set(self, swim)
  }
  return sim
}

function tick(sim: PlainSwim): void {
  const due = sim.flying
  sim.flying = []
  for (const { to, input } of due) give(sim, to, input)
  for (const id of sim.members.keys()) give(sim, id, { type: 'tick' })
}

function give(sim: PlainSwim, id: NodeId, input: Input): void {
  const swim = sim.members.get(id)
  if (swim === undefined || sim.dead.has(id)) return
  for (const effect of step(swim, input)) if (effect.type === 'send') send(sim, id, effect)
}

function send(sim: PlainSwim, from: NodeId, { to, message }: Effect & { type: 'send' }): void {
  sim.sent++
  if (sim.onSend(from, to)) sim.flying.push({ from, to, input: { type: 'message', from, message } })
}

/**
 * Periods until a dead member is first probed. Each dies just before a period begins, after all know of the one before.
 */
function detection(seed: number): number[] {
  const sim = newPlainSwim(seed, MEMBERS)
  const samples: number[] = []
  const lastOfPeriod = (): void => {
    for (let at = 0; at < PROBE_PERIOD_TICKS; at++) tick(sim)
  }
  for (let victims = 0; victims < VICTIMS; victims++) {
    const alive = [...sim.members.keys()].filter(id => !sim.dead.has(id))
    const victim = alive[draw(sim, alive.length)] as NodeId
    sim.dead.add(victim)
    let probed = false
    sim.onSend = (_, to) => {
      probed ||= to === victim
      return true
    }
    let periods = 0
    while (!probed && periods < 50) {
      lastOfPeriod()
      periods++
    }
    samples.push(periods)
    // Skip the dissemination, so that the next failure is measured alone.
    for (const swim of sim.members.values())
      step(swim, {
        type: 'watch',
        peers: alive.filter(id => id !== victim),
        indirectProbers: alive,
        confirmers: alive.length - 3,
        arriving: []
      })
  }
  return samples
}

function idleMessages(seed: number): number {
  const sim = newPlainSwim(seed, MEMBERS)
  const periods = 20
  for (let at = 0; at < periods * PROBE_PERIOD_TICKS; at++) tick(sim)
  return sim.sent / periods / MEMBERS
}

/** Messages of a probe whose direct path is cut. */
function indirectProbeMessages(seed: number): number {
  const sim = newPlainSwim(seed, 20)
  const [prober] = sim.members.keys()
  for (const [id, swim] of sim.members) if (id !== prober) swim.nextProbeAt = ticks(Number.MAX_SAFE_INTEGER)
  let target: NodeId | null = null
  sim.onSend = (from, to) => {
    target ??= to
    return !(from === prober && to === target) && !(from === target && to === prober)
  }
  for (let at = 0; at < PROBE_PERIOD_TICKS; at++) tick(sim)
  return sim.sent
}
