/** Settings of the role. URLs are secrets: they contain keys and passwords, and everybody reads settings. */
import { isAbsolute } from 'node:path'
import * as z from 'zod'

export const config = z.strictObject({
  mail: z
    .strictObject({
      from: z.email().describe('Sender.'),
      to: z.array(z.email()).min(1).max(16).describe('Recipients.')
    })
    .optional()
    .describe('Send alerts by email. Store the server URL in the hivemind-smtp secret.'),
  caFile: z
    .string()
    .max(512)
    .refine(isAbsolute, 'expected an absolute path')
    .optional()
    .describe('PEM file with additional trusted CAs. It must exist on each node that may hold the role.'),
  afterSeconds: z
    .int()
    .min(0)
    .max(86_400)
    .default(60)
    .describe('Seconds that a problem must persist before an alert is sent, or stay resolved before the all-clear.'),
  severity: z.enum(['critical', 'warning', 'info']).default('info').describe('Minimum severity that triggers an alert.')
})
export type Config = z.output<typeof config>

export const CHANNELS = ['webhook', 'mail'] as const
export type Channel = (typeof CHANNELS)[number]

/** The secret with the URL of each channel. */
export const SECRETS: Readonly<Record<Channel, string>> = { webhook: 'hivemind-webhook', mail: 'hivemind-smtp' }
/** The secret with the URL of a monitor outside the cluster. */
export const HEARTBEAT_SECRET = 'hivemind-heartbeat'
