/**
 * Shows how a pool follows the requests to its service, with machines that are ready at once. Pure.
 *
 * Each machine answers a known number of requests a second. If there are more, all of them are slow.
 */
import { decide, type Policy, type ScaledMachine, type Statistic } from '../scaling/policy.ts'
import type { SimulatedStep } from '../scaling/simulation.ts'
import type { Growth, Waits } from './wait-policy.ts'

export interface SimulatedService {
  readonly route: string
  readonly baselineMs: number
  /** Requests a second that a machine answers. */
  readonly perMachine: number
}

/** For each load, until the pool is steady. */
const ROUNDS_MAX = 100
/** How many times longer than allowed requests take when there are too many. */
const SLOW = 2
const MINUTE_MS = 60_000

export function simulateService (
  policy: Policy, { route, baselineMs, perMachine }: SimulatedService, loads: readonly number[]
): readonly SimulatedStep[] {
  let machines: readonly ScaledMachine[] = []
  let growth: Growth | null = null
  let now = 0
  return loads.map(load => {
    const reasons: string[] = []
    for (let round = 0; round < ROUNDS_MAX; round++) {
      now += MINUTE_MS + 1_000 * Math.max(policy.idleSeconds, policy.slowSeconds)
      const { length } = machines
      const isSlow = load > length * perMachine
      const perSecond = Math.min(load, length * perMachine)
      const medianMs = isSlow ? baselineMs * policy.waitMultiplier * SLOW : baselineMs
      const demand = { perSecond: load, peak: load, capacity: perMachine, origin: 'measured', outside: 0 } as const
      const slowSince = isSlow ? 0 : null
      const waits: Waits = { route, baselineMs, medianMs, perSecond, open: 0, slowSince, growth, demand }
      const statistics = new Map<string, Statistic>(machines.map(({ name }) => [name, { active: 0, capacity: 0 }]))
      const { change: { create, drain }, reasons: why } = decide(policy, statistics, machines, now, waits)
      const isSteady = create + drain.length === 0
      if (!isSteady || round === 0) reasons.push(...why)
      if (isSteady) break
      if (create > 0 && length > 0) growth = { machines: length, perSecond, medianMs }
      const added = Array.from({ length: create }, (_, at): ScaledMachine =>
        ({ name: `m${now}-${at}`, state: 'ready', since: now }))
      machines = [...machines.filter(({ name }) => !drain.includes(name)), ...added]
    }
    return {
      connections: load, machines: machines.length, free: Math.max(0, machines.length * perMachine - load),
      reason: [...new Set(reasons)].join('; ')
    }
  })
}
