/** The versioned envelope of every response, and the problem document for errors (RFC 9457). */
import { LOSS_KINDS } from '@hivemind/base'
import * as z from 'zod'
import { API_VERSION } from '../paths.ts'
import { count, epoch, index, milliseconds, term, txid } from './primitive.ts'

export const meta = z
  .object({
    epoch,
    index: index.meta({ description: 'Applied index of the agent at the time of the response.' }),
    consistency: z.enum(['linearizable', 'stale']).meta({
      description: 'Linearizable if the agent waited for a read index from the leader.'
    }),
    stale: z.boolean().meta({
      description: 'Whether the data may be out of date, because the agent has no leader or is behind it.'
    }),
    ageMs: milliseconds.meta({ description: 'Time since the agent was last up to date with a working leader.' }),
    leader: z.string().nullable().meta({ description: 'Name of the leader, if known.' }),
    degraded: z.boolean(),
    behind: z.boolean().optional().meta({ description: 'True if the data is stale although a leader is known.' }),
    shutOut: z.boolean().optional().meta({ description: 'True if this node is shut out, and is waiting for approval.' })
  })
  .meta({ id: 'Meta' })
export type Meta = z.output<typeof meta>

/** Envelope of an item. */
export const one = <Kind extends string, Item extends z.ZodType>(kind: Kind, item: Item) =>
  z.object({ apiVersion: z.literal(API_VERSION), kind: z.literal(kind), item, meta })

/** Envelope of a list. */
export const list = <Kind extends string, Item extends z.ZodType>(kind: Kind, item: Item) =>
  z.object({ apiVersion: z.literal(API_VERSION), kind: z.literal(kind), items: z.array(item), meta })

const loss = z
  .object({
    id: z.string().meta({ description: 'The word that accepts this loss: `KIND:NAME`.' }),
    kind: z.enum(LOSS_KINDS),
    name: z.string(),
    text: z.string().meta({ description: 'What would be lost. It completes "this ...".' }),
    remedy: z.string().optional().meta({ description: 'How to keep it.' })
  })
  .meta({ id: 'Loss' })

/** A problem document (RFC 9457) with the fields of `ErrorDetails`. */
export const problem = z
  .object({
    type: z.string().meta({ description: 'Link to the description of the code.' }),
    title: z.string().meta({ description: 'Meaning of the code.' }),
    status: z.int(),
    code: z.templateLiteral(['HIVE_', z.string()]),
    detail: z.string().meta({ description: 'Details of the error: what was found, and what was expected.' }),
    hint: z.string().meta({ description: 'What to do next.' }),
    exit: z.int().meta({ description: 'Exit code that the CLI uses for this error.' }),
    changed: z.enum(['no', 'unknown']),
    retry: z.enum(['yes', 'no']),
    issue: z
      .object({ field: z.string(), text: z.string() })
      .optional()
      .meta({ description: 'If a role rejects its input: the top-level field, and what is wrong with it.' }),
    losses: z
      .array(loss)
      .optional()
      .meta({ description: 'With HIVE_LOSS_REFUSED: the losses that were not accepted.' }),
    requestId: z.string()
  })
  .meta({ id: 'Problem' })
export type Problem = z.output<typeof problem>

/** The log position of a write. */
export const written = z
  .object({
    index,
    term,
    epoch,
    txid,
    unchanged: z
      .boolean()
      .optional()
      .meta({
        description:
          'True if the request repeats an earlier one and changed nothing. The position refers to the ' +
          'earlier entry; term, epoch and txid are 0 or empty when the log no longer has it.'
      }),
    dryRun: z
      .boolean()
      .optional()
      .meta({
        description:
          'True if the request was only checked. The index is the latest that was considered, and the rest of ' +
          'the position is 0 or empty.'
      })
  })
  .meta({ id: 'Written' })
export type Written = z.output<typeof written>

/** The log position of a write; null for a dry run. */
export const place = written.nullable()

export const counts = z.record(z.string(), count)
