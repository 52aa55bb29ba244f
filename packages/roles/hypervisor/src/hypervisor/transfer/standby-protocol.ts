/**
 * What the node of a standby asks the node of its volume, on the port for files. A transfer has three steps:
 *
 * 1. `take`: the sender takes snapshots of all volumes of the group, as of one moment.
 * 2. `send`, for each volume: it answers with the changes since the parent, or with everything if it lacks that.
 * 3. `confirm`: the receiver has them all, so the sender deletes the older snapshots.
 *
 * Every hypervisor has the key of the connection. So a request also carries a ticket, whose hash the receiver has
 * published in its feed, which no other node can write.
 */
import { createHash } from 'node:crypto'
import * as z from 'zod'

export const STANDBY_PATH = '/standbys'
/** A transfer that makes no progress for so long has failed. Writing a busy volume to its disk can take a while. */
export const STALL_MS = 60_000

const standbyRequest = z.object({
  step: z.enum(['take', 'send', 'confirm']),
  ticket: z.string(),
  /** Names the new snapshots. */
  transfer: z.uuid(),
  standbys: z
    .array(
      z.object({
        id: z.string(),
        /** The last transfer that the standby has received. */
        parent: z.uuid().optional(),
        /** The value of `follows.handover`, if this is the first transfer for it. */
        handover: z.string().optional()
      })
    )
    .min(1)
})
export type StandbyRequest = z.output<typeof standbyRequest>

export const requestPath = (request: StandbyRequest): string =>
  `${STANDBY_PATH}?${Buffer.from(JSON.stringify(request)).toString('base64url')}`

/**
 * @param search - the query of the URL
 * @throws when it is no valid request
 */
export const readRequest = (search: string): StandbyRequest =>
  standbyRequest.parse(JSON.parse(Buffer.from(search.slice(1), 'base64url').toString()))

/** The hash includes the sender's id, so the sender cannot use the ticket with another node. */
export const ticketHash = (ticket: string, sender: string): string =>
  createHash('sha256').update(`${sender} ${ticket}`).digest('hex')
