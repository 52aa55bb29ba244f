/**
 * Standbys: copies of protected volumes that follow them on other nodes. Pure.
 *
 * A standby is a second volume resource, which only `placement` writes. Its node fetches a snapshot in each interval.
 * A promotion is a replacement (`replacement.ts`) whose members are standbys, and so are filled already.
 */
import * as z from 'zod'

export const STANDBY_SECONDS_MIN = 5
export const STANDBY_SECONDS_MAX = 86_400

/** The field `standbySeconds` of a volume: how often its standby gets the changes. */
export const standbySeconds = z.int().min(STANDBY_SECONDS_MIN).max(STANDBY_SECONDS_MAX)

/** The field `follows`, which makes a volume resource a standby. */
export const followsField = z.object({
  /** Of the volume. A standby never follows another volume or another installation. */
  id: z.string(),
  install: z.int(),
  /** The sorted ids of the volumes that run together, with `id`. Their standbys on one node hold the same moment. */
  group: z.array(z.string()),
  /** A new value asks for a transfer at once. */
  handover: z.string().max(64).optional()
})
export type Follows = z.output<typeof followsField>

/** What the node of a standby says about its last complete transfer. */
export const receivedFact = z.object({
  /** When the node asked for it, by its own clock, in milliseconds since 1970. It is the same for a whole group. */
  at: z.int().min(0),
  /** The value of `follows.handover` that the node had seen by then. */
  handover: z.string().max(64).optional()
})
export type Received = z.output<typeof receivedFact>

/** A standby whose data is older than this many intervals is behind. */
export const BEHIND_INTERVALS = 3
