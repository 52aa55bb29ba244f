/** The events of metering. Only roles may append them, so an operator cannot invent usage or an invoice. */
import { defineEvent, text } from '@hivemind/role'
import { z } from 'zod'

export const USAGE = defineEvent(
  'usage.recorded',
  {
    node: text(),
    connections: z.int().min(1).describe('Accepted since the previous report of this node.'),
    total: z.int().describe('The reading of the counter, for audits.')
  },
  { needs: 'role' }
)

export const INVOICED = defineEvent(
  'invoice.created',
  {
    usage: z.int().describe('The log index of the usage event.'),
    node: text(),
    cents: z.int()
  },
  { needs: 'role' }
)
