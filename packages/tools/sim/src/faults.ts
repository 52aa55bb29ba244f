/**
 * Which faults a simulation has and how often they occur, drawn from its seed.
 *
 * Pure. Swarm testing (Groce et al. 2012): some faults are off in each seed, because strong faults hide the states that
 * weaker ones would reach.
 */
import { draw, type RandomSource } from '@hivemind/base'
import { between } from './random.ts'

/** Percentages are of messages, permilles of ticks (for each node, where a fault hits one node). */
export interface Faults {
  readonly lossPercent: number
  readonly duplicatePercent: number
  readonly replayPermille: number
  /** A message takes 1 to this many ticks. Above 1, messages overtake one another. */
  readonly delayTicksMax: number
  /** A write takes 0 to this many ticks. */
  readonly diskTicksMax: number
  readonly diskHangPermille: number
  readonly crashPermille: number
  readonly downTicksMax: number
  /** All nodes lose power at once. */
  readonly blackoutPermille: number
  readonly damagePermille: number
  readonly cutPermille: number
  readonly oneWayPermille: number
  readonly cutTicksMax: number
  /** How often a node is told that a connection closed, after a partition or when its peer crashed. */
  readonly closeToldPercent: number
  readonly changePermille: number
  readonly transferPermille: number
  readonly compactPermille: number
  /** A client sends dozens of commands at once: more than fit into one append. */
  readonly burstPermille: number
  readonly machine: MachineFaults
}

/** Faults of nodes with a real log on a simulated disk: the kernel simulation. */
export interface MachineFaults {
  /** Share of crashes that are power cuts; the others only kill the process. */
  readonly powerPercent: number
  /** Share of crashes that happen between two effects of a step instead of between two steps. */
  readonly boundaryPercent: number
  /** The process is stopped and continues later, as by SIGSTOP. */
  readonly pausePermille: number
  readonly pauseTicksMax: number
  /** Largest difference of a node's clock rate from real time. */
  readonly driftPercent: number
  /** The wall clock jumps by up to an hour. */
  readonly clockJumpPermille: number
  readonly syncErrorPermille: number
  readonly diskFullPermille: number
  /**
   * Of one node only: writes that are lost or misdirected. bitFlipPercent is the share of its restarts with a flipped
   * bit.
   */
  readonly lostWritePermille: number
  readonly bitFlipPercent: number
  /** Share of one-way partitions that leave connections open. */
  readonly halfOpenPercent: number
  /** Share of replicated batches that lack an entry. */
  readonly faultySourcePercent: number
}

const NO_MACHINE_FAULTS: MachineFaults = {
  powerPercent: 100,
  boundaryPercent: 0,
  pausePermille: 0,
  pauseTicksMax: 1,
  driftPercent: 0,
  clockJumpPermille: 0,
  syncErrorPermille: 0,
  diskFullPermille: 0,
  lostWritePermille: 0,
  bitFlipPercent: 0,
  halfOpenPercent: 0,
  faultySourcePercent: 0
}

export const NO_FAULTS: Faults = {
  lossPercent: 0,
  duplicatePercent: 0,
  replayPermille: 0,
  delayTicksMax: 1,
  diskTicksMax: 0,
  diskHangPermille: 0,
  crashPermille: 0,
  downTicksMax: 1,
  blackoutPermille: 0,
  damagePermille: 0,
  cutPermille: 0,
  oneWayPermille: 0,
  cutTicksMax: 1,
  closeToldPercent: 100,
  changePermille: 0,
  transferPermille: 0,
  compactPermille: 0,
  burstPermille: 0,
  machine: NO_MACHINE_FAULTS
}

export function drawFaults(chance: RandomSource): Faults {
  const maybe = (most: number): number => (draw(chance, 2) === 0 ? 0 : between(chance, 1, most))
  return {
    lossPercent: maybe(25),
    duplicatePercent: maybe(25),
    replayPermille: maybe(300),
    delayTicksMax: 1 + maybe(draw(chance, 4) === 0 ? 40 : 10),
    diskTicksMax: maybe(8),
    diskHangPermille: maybe(3),
    crashPermille: maybe(8),
    downTicksMax: draw(chance, 3) === 0 ? between(chance, 1, 5) : between(chance, 5, 150),
    blackoutPermille: draw(chance, 4) === 0 ? between(chance, 1, 4) : 0,
    damagePermille: maybe(4),
    cutPermille: maybe(15),
    oneWayPermille: maybe(15),
    cutTicksMax: between(chance, 10, 200),
    closeToldPercent: draw(chance, 3) * 50,
    changePermille: maybe(40),
    transferPermille: maybe(20),
    compactPermille: maybe(60),
    burstPermille: maybe(10),
    machine: NO_MACHINE_FAULTS
  }
}

export function drawMachineFaults(chance: RandomSource, { damagePermille }: Faults): MachineFaults {
  const maybe = (most: number): number => (draw(chance, 2) === 0 ? 0 : between(chance, 1, most))
  const lies = damagePermille > 0
  return {
    powerPercent: draw(chance, 3) * 50,
    boundaryPercent: draw(chance, 3) * 50,
    pausePermille: maybe(3),
    pauseTicksMax: between(chance, 10, 300),
    driftPercent: maybe(20),
    clockJumpPermille: maybe(5),
    syncErrorPermille: maybe(3),
    diskFullPermille: maybe(2),
    lostWritePermille: lies ? between(chance, 5, 80) : 0,
    bitFlipPercent: lies ? between(chance, 20, 80) : 0,
    halfOpenPercent: draw(chance, 3) * 50,
    faultySourcePercent: draw(chance, 5) === 0 ? between(chance, 1, 10) : 0
  }
}
