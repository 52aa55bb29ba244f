/**
 * Decisions as the log keeps them, with all that led to them, so that they can be explained and replayed.
 *
 * Pure. Each change of a pool is recorded, and a decision to change nothing when its reason is another one than before.
 */
import { MACHINE, MACHINE_STATES, POOL } from '@hivemind/contracts'
import type { WriteOptions } from '@hivemind/role'
import * as z from 'zod'
import { isPaused, type PoolRow, weightOf } from '../pool.ts'
import type { FleetView } from '../view.ts'
import { changeText, type Decision, isChange } from './change.ts'
import { isStaying, livingIn, machineLimitOf, type Policy, type ScaledMachine, type Statistic } from './load-policy.ts'
import { decidePool } from './pool-policy.ts'
import { abandoned, beforeOverload, demand, type Growth, isUnanswered, type Waits } from './wait-policy.ts'

/** The event that contains a decision. */
export const DECISION_EVENT = 'fleet-scaled'

const count = z.int().min(0)
const statistic = z.union([
  z.object({ active: count, capacity: count, accepting: z.boolean().optional(), cpuPercent: count.optional() }),
  z.literal(['unknown', 'silent'])
])
const amount = z.number().min(0)
const waits = z.object({
  route: z.string(),
  medianMs: amount.nullable(),
  baselineMs: amount.nullable(),
  perSecond: amount,
  abandoned: abandoned.optional(),
  beforeOverload: beforeOverload.optional(),
  open: amount,
  slowSince: z.int().nullable(),
  outage: z.string().optional(),
  growth: z.object({ machines: count, perSecond: amount, medianMs: amount }).nullable(),
  demand: demand.optional()
})
const names = z.array(z.string())
const decision = z.object({
  pool: z.string(),
  /** Milliseconds since 1970. */
  at: z.int(),
  policy: z.object({
    minimum: count,
    maximum: count,
    connections: count,
    freeLow: count,
    freeHigh: count,
    idleSeconds: count,
    price: count,
    budget: count,
    affordable: count.optional(),
    paused: z.string().optional(),
    waitMultiplier: amount.default(2),
    slowSeconds: count.default(30),
    outside: count.nullish(),
    announced: z.object({ machines: count, name: z.string() }).optional(),
    choices: z.array(z.object({ size: z.string(), weight: count.min(1), price: count })).optional(),
    ...POOL.schema.pick({ spares: true, scaleBy: true, cpuPercent: true, refresh: true, ceilingMs: true }).shape
  }),
  machines: z.array(
    z.object({
      name: z.string(),
      state: z.enum(MACHINE_STATES),
      since: z.int(),
      retired: z.boolean().optional(),
      bootSeconds: count.optional(),
      refused: z.boolean().optional(),
      price: count.optional(),
      ...MACHINE.schema.pick({ spare: true, generation: true, replaces: true, weight: true }).shape,
      holdsData: z.boolean().optional(),
      reachable: z.boolean().optional(),
      statistic,
      /** Age of the report in milliseconds. */ ageMs: count.nullable()
    })
  ),
  /** For a pool with a service; why they were not known, as text. */
  waits: z.union([z.string(), waits]).optional(),
  change: z.object({
    create: count,
    drain: names,
    keep: names,
    promote: names.optional(),
    demote: names.optional(),
    spare: z.literal(true).optional(),
    replaces: z.string().optional(),
    retire: z.literal(true).optional(),
    failure: z.string().optional(),
    sizes: names.optional()
  }),
  reasons: z.array(z.string())
})
export type RecordedDecision = z.output<typeof decision>

/** @returns null for an event of another form */
export const readDecision = (payload: unknown): RecordedDecision | null => decision.safeParse(payload).data ?? null

/** What a decision was made from. */
export interface Inputs {
  readonly pool: string
  readonly at: number
  readonly policy: Policy
  readonly machines: ReadonlyArray<ScaledMachine & { readonly statistic: Statistic; readonly ageMs: number | null }>
  readonly waits?: Waits | string | undefined
}

export function decideOn({ policy, machines, at, waits }: Omit<Inputs, 'pool'>): Decision {
  const statistics = new Map(machines.map(({ name, statistic }) => [name, statistic]))
  return decidePool({ policy, statistics, machines, now: at, waits })
}

/** The record of a decision: only the fields of its schema. */
export function recordOf(
  { policy: { affordable = Infinity, ...policy }, ...inputs }: Inputs,
  { change, reasons }: Decision
): RecordedDecision {
  const limits = affordable === Infinity ? policy : { ...policy, affordable }
  return decision.parse({ ...inputs, change, reasons, policy: limits })
}

/**
 * The reason and the cause with which a decision is written to the log. The cause is the entry that changed the pool's
 * settings, or by which it lost a machine. A decision that follows the load has no cause.
 */
export function causeOfDecision(
  pool: Pick<PoolRow, 'name' | 'changedIndex'>,
  inputs: Inputs,
  { change, reasons }: Decision,
  view: Pick<FleetView, 'machines' | 'nodes'>
): WriteOptions {
  const reason = `${reasons.join('; ')}; so pool ${pool.name} will ${changeText(change) || 'stay as it is'}`
  const { policy, machines, at: now } = inputs
  const living = livingIn({ machines, now, statistics: new Map(machines.map(one => [one.name, one.statistic])) })
  const staying = living.filter(isStaying)
  const least = Math.max(policy.minimum, policy.announced?.machines ?? 0)
  const isShort = staying.filter(({ spare }) => spare !== true).length < Math.min(least, machineLimitOf(policy, living))
  if (isShort || change.spare || change.demote !== undefined)
    return { reason, cause: Math.max(pool.changedIndex ?? 0, lastLoss(pool.name, view)) || undefined }
  const isSet =
    isPaused(policy) ||
    policy.scaleBy === 'none' ||
    staying.length > machineLimitOf(policy, living) ||
    (change.replaces ?? change.retire ?? change.failure) !== undefined ||
    machines.some(({ name, spare }) => spare === true && change.drain.includes(name)) ||
    machines.some(({ name, replaces }) => replaces !== undefined && change.promote?.includes(name))
  return { reason, cause: isSet ? pool.changedIndex : undefined }
}

/** The latest entry by which a pool has lost one of its machines; 0 for none. */
const lastLoss = (pool: string, { machines, nodes }: Pick<FleetView, 'machines' | 'nodes'>): number =>
  Math.max(
    0,
    ...machines
      .filter(machine => machine.pool === pool)
      .map(
        ({ name, state, retired, row }) =>
          (state === 'failed' || retired ? row.changedIndex : nodes.find(node => node.name === name)?.failedIndex) ?? 0
      )
  )

/** The load with which a pool has grown because of response times; null when it has not. */
export function growthIn({
  waits,
  machines,
  change
}: Pick<Inputs, 'waits' | 'machines'> & Pick<Decision, 'change'>): Growth | null {
  const { create, keep, promote = [], demote, spare, replaces } = change
  const isGrowth = create + keep.length + promote.length > 0 && (demote ?? spare ?? replaces) === undefined
  const ready = weightOf(machines.filter(({ state, spare }) => state === 'ready' && spare !== true))
  if (typeof waits !== 'object' || waits.slowSince === null || !isGrowth || ready === 0) return null
  const { perSecond, medianMs, abandoned, beforeOverload: before } = waits
  if (!isUnanswered(waits)) return medianMs === null ? null : { machines: ready, perSecond, medianMs }
  // The present answers would make the machines look so weak that the pool could never shrink again.
  return before?.perSecond && abandoned ? { ...before, medianMs: abandoned.medianMs } : null
}

/** The least time between two records that change nothing. A late report may otherwise add a record each second. */
const QUIET_MS = 60_000

/** Remembers what was recorded last for each pool. A new holder records its first decision. */
export class DecisionFilter {
  readonly #last = new Map<string, { readonly kind: string; readonly at: number }>()

  isNew(pool: string, { change, reasons }: Decision, at: number): boolean {
    const kind = reasons.join('; ').replaceAll(/[\w-]*\d[\w-]*/g, '#') // Numbers change all the time.
    const last = this.#last.get(pool)
    if (!isChange(change) && last !== undefined && (last.kind === kind || at - last.at < QUIET_MS)) return false
    this.#last.set(pool, { kind, at })
    return true
  }
}
