/**
 * Standbys: copies of protected volumes that follow them on other nodes. Pure.
 *
 * A standby is a second volume resource, which only `placement` writes. Its node fetches a snapshot in each interval.
 * A promotion is a replacement (`replacement.ts`) whose members are standbys, and so are filled already.
 */
import { parseDuration } from '@hivemind/base'
import * as z from 'zod'

export const STANDBY_SECONDS_MIN = 5
export const STANDBY_SECONDS_MAX = 86_400

/** The field `standbySeconds` of a volume: how often its standby gets the changes. */
export const standbySeconds = z.int().min(STANDBY_SECONDS_MIN).max(STANDBY_SECONDS_MAX)

/** @returns undefined unless it is a valid interval, such as `1m` */
export function parseStandby(text: string): number | undefined {
  try {
    return standbySeconds.parse(parseDuration(text) / 1_000)
  } catch {
    return undefined
  }
}

export const STANDBY_EXPECTED = 'expected an interval from 5s to 1d'

/** The field `follows`, which makes a volume resource a standby. */
export const followsField = z.object({
  /** The ID and the installation of the original. A standby never changes to another volume or installation. */
  id: z.string(),
  install: z.int(),
  /** The sorted ids of the volumes that run together, with `id`. Their standbys on one node hold the same moment. */
  group: z.array(z.string()),
  /** Of two standbys of a volume, the one with the higher number replaces the other. */
  generation: z.int().optional(),
  /** A new value asks for a transfer at once. */
  handover: z.string().max(64).optional()
})
export type Follows = z.output<typeof followsField>

/** What the node of a standby says about its last complete transfer. */
export const receivedFact = z.object({
  /** When the node asked for the transfer, by its own clock, in milliseconds since 1970. A group shares this time. */
  at: z.int().min(0).max(8e15),
  /** The value of `follows.handover` that the node had seen by then. */
  handover: z.string().max(64).optional()
})
export type Received = z.output<typeof receivedFact>

/** A standby whose data is older than this many intervals is behind. */
export const BEHIND_INTERVALS = 3

/** The answer to the ask `volume-promote` of `placement`, also in a dry run. */
export interface PromotionPlan {
  /** All volumes that are promoted together, each with the ID that it has afterwards. */
  readonly volumes: ReadonlyArray<{ readonly name: string; readonly id: string }>
  /** Names of the old node, which is empty if it has left the cluster, and of the new one. */
  readonly from: string
  readonly to: string
  /** What was written after this time is lost, in milliseconds since 1970; null if nothing is, 0 if unknown. */
  readonly losesAfter: number | null
  /** How many containers are to run on them. */
  readonly containers: number
  /** Containers outside applications that are installed afresh, because their own disks are on the lost node. */
  readonly reinstalls: readonly string[]
  /** Why the new node cannot run the containers, and what to do about that. */
  readonly warning?: string
}

/** The answer to the ask `volume-promotion`. */
export interface PromotionProgress {
  readonly phase: 'preparing' | 'switching' | 'starting' | 'done' | 'failed'
  /** What it waits for, or why it has failed; empty for nothing. */
  readonly problem: string
}
