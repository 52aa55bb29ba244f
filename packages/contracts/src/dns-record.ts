/** Static DNS records: the commands `dns` write them, and the role `dns` serves them. Pure. */
import * as z from 'zod'
import { defineKind } from './kind.ts'

/** The log has no schema for this kind; the role checks records before they are written. */
export const DNS_RECORD = defineKind('dns-record', {
  name: z.string().min(1).max(1_024).describe('Domain name.'),
  type: z.string().max(16).describe('Record type, such as A or TXT.'),
  values: z.array(z.string().max(4_096)).min(1, 'expected a value')
    .max(100, { error: ({ input }) => `expected at most 100 values, found ${(input as readonly string[]).length}` })
    .describe('Data of each record.'),
  ttlSeconds: z.int().min(0).max(604_800, {
    error: ({ input }) => `expected a TTL of at most 604800 seconds (7 days), found ${input}`
  }).describe('Time to live; by default that of the role.').optional()
})
