/**
 * Local health: a node that is slow itself gives others more time before it suspects them.
 *
 * Pure. Source: Lifeguard IV-A (local health multiplier). Divergence: a delayed event loop counts as well, and the
 * suspicion timeout is scaled, not only the time for an ack.
 */
import { type Ticks, ticks } from '@hivemind/base'
import type { Swim } from '../state.ts'

/** The worst health, with nine times the usual timeouts. Lifeguard's limit. */
export const HEALTH_MAX = 8

/** An event loop that is late by the timeout of an ack worsens the health by one. */
const STALL_TICKS = 15
const STALL_PENALTY_MAX = 3

export const improveHealth = (swim: Swim): void => {
  swim.health = Math.max(0, swim.health - 1)
}
export const worsenHealth = (swim: Swim, steps: number): void => {
  swim.health = Math.min(HEALTH_MAX, swim.health + steps)
}

/** A timeout, scaled by the local health. */
export const scaledTimeout = (swim: Swim, span: number): Ticks => ticks(Math.ceil(span * (1 + swim.health)))

/**
 * How much a late event loop worsens the health; nothing while acks would still be in time. A single delay, however
 * long, is over when it is noticed. Only repeated ones may lead to the worst health.
 */
export const stallPenalty = (delay: number): number =>
  Math.min(STALL_PENALTY_MAX, Math.floor(Math.max(0, delay) / STALL_TICKS))
