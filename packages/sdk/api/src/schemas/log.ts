/** Log entries, pages of the log, and results of appends. */
import * as z from 'zod'
import { list, problem } from './envelope.ts'
import { epoch, index, sha256, term, time, txid } from './primitive.ts'

export const logRow = z.object({
  index,
  term,
  epoch: epoch.meta({ description: 'Epoch in force after the entry.' }),
  kind: z.enum(['event', 'decision', 'configuration', 'noop']),
  type: z.string().meta({ description: 'Type of the event, or of the internal entry.' }),
  payload: z.unknown(),
  hash: sha256.meta({ description: 'SHA-256 hash chain over the log up to this entry.' }),
  at: time.nullable().meta({ description: 'Time by the clock of the leader that appended it.' }),
  txid: txid.nullable().meta({ description: 'Transaction ID. A repeated request keeps it.' }),
  actor: z.string().nullable(),
  cause: z.string().optional().meta({
    description: 'Index or transaction ID of the entry that led to this one, the task or cron job, or removed KIND/NAME.'
  }),
  reason: z.string()
}).meta({ id: 'LogRow' })
export type LogRow = z.output<typeof logRow>

export const logPage = list('LogRowList', logRow).extend({
  page: z.object({
    first: index.meta({ description: 'First index on the disk of this agent.' }),
    next: index.meta({ description: 'First index of the next page.' }),
    end: index.meta({ description: 'Last applied index when the page was read.' })
  })
})
export type LogPage = z.output<typeof logPage>

export const logMatches = list(
  'LogMatchList',
  logRow
    .extend({
      object: z
        .string()
        .optional()
        .meta({ description: 'KIND/NAME of the resource that the entry writes, if it is known.' }),
      member: z.string().optional().meta({ description: 'Name of the removed node that the entry is about.' })
    })
    .meta({ id: 'LogMatch' })
).extend({
  page: z.object({
    next: index.nullable().meta({ description: '`through` of the next page; null after the last. A page may be empty.' }),
    ids: z.string().meta({ description: 'Removed resources that had the name of the object.' })
  })
})

/** The log position of an event, or its error. */
export const appendResult = z.discriminatedUnion('type', [
  z.object({ type: z.literal('appended'), index, term, epoch, txid }),
  z.object({ type: z.literal('refused'), problem })
]).meta({ id: 'AppendResult' })
export type AppendResult = z.output<typeof appendResult>
