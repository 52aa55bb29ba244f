/** Shows how a policy follows a number of connections, with machines that are ready at once. Pure. */
import { decide, type Policy, type ScaledMachine, type Statistic } from './policy.ts'

export interface SimulatedStep {
  readonly connections: number
  readonly machines: number
  readonly free: number
  readonly reason: string
}

interface Simulated extends ScaledMachine { readonly active: number }

/** A pool is steady after two or three decisions, even with the most machines. */
const ROUNDS_MAX = 10

export function simulate (policy: Policy, connections: readonly number[]): readonly SimulatedStep[] {
  let machines: readonly Simulated[] = []
  let now = 0
  return connections.map(wanted => {
    const reasons: string[] = []
    for (let round = 0; round < ROUNDS_MAX; round++) {
      now += policy.idleSeconds * 1_000 + 1
      machines = spread(machines, wanted, policy.connections)
      const { change: { create, drain }, reasons: why } = decide(policy, statisticsOf(machines, policy), machines, now)
      const isSteady = create + drain.length === 0
      if (!isSteady || round === 0) reasons.push(...why)
      if (isSteady) break
      const added = Array.from({ length: create }, (_, at): Simulated =>
        ({ name: `m${now}-${at}`, state: 'ready', since: now, active: 0 }))
      const drained = new Set(drain)
      machines = [...machines.filter(({ name }) => !drained.has(name)), ...added]
    }
    const free = machines.reduce((sum, { active }) => sum + policy.connections - active, 0)
    return { connections: wanted, machines: machines.length, free, reason: reasons.join('; ') }
  })
}

const statisticsOf = (machines: readonly Simulated[], { connections: capacity }: Policy): Map<string, Statistic> =>
  new Map(machines.map(({ name, active }) => [name, { active, capacity }]))

/** Spread connections evenly, as far as they fit. */
const spread = (machines: readonly Simulated[], wanted: number, capacity: number): readonly Simulated[] =>
  machines.map((machine, at) => ({
    ...machine, active: Math.min(capacity, Math.floor((wanted + at) / machines.length))
  }))
