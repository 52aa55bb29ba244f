/** Static DNS records, which the commands `dns` write and the role `dns` serves; what name servers publish. Pure. */
import * as z from 'zod'
import { defineKind } from '../kind.ts'
import { defineTopic } from '../topic.ts'

/** The log has no schema for this kind; the role checks records before they are written. */
export const DNS_RECORD = defineKind('dns-record', {
  name: z.string().min(1).max(1_024).describe('Domain name.'),
  type: z.string().max(16).describe('Record type, such as A or TXT.'),
  values: z
    .array(z.string().max(4_096))
    .min(1, 'expected a value')
    .max(100, { error: ({ input }) => `expected at most 100 values, found ${(input as readonly string[]).length}` })
    .describe('Data of each record.'),
  ttlSeconds: z
    .int()
    .min(0)
    .max(604_800, {
      error: ({ input }) => `expected a TTL of at most 604800 seconds (7 days), found ${input}`
    })
    .describe("Time to live; defaults to the role's setting.")
    .optional()
})

const challengeReport = z.object({
  /** Log index of the change of the certificate that it is about. */
  index: z.number(),
  /** `waiting`: a server that copies the zone lacks the records. */
  state: z.enum(['served', 'waiting', 'refused']),
  reason: z.string()
})
export type ChallengeReport = z.output<typeof challengeReport>

/**
 * Each name server publishes its address, its forward zones, and whether it serves the `challenges` of each
 * certificate, by the certificate's ID.
 */
export const NAME_SERVERS = defineTopic(
  'dns',
  z.object({
    server: z.object({ host: z.string(), port: z.int() }),
    zones: z.array(z.string()).optional(),
    challenges: z.record(z.string(), challengeReport).optional(),
    /** If there are secondaries: the serial of each zone, in the order of their names. */
    serials: z.array(z.int()).optional()
  })
)
