/** `context.serve`: a role offers an instance of a service on its node, in DNS and for all who use `instancesOf`. */
import { isIP } from 'node:net'
import * as z from 'zod'
import { processName } from '../definition/process-template.ts'
import { SERVICE_NAME } from '../state/services.ts'

const label = z.string().regex(SERVICE_NAME, 'expected 1 to 63 lower-case letters, digits and dashes')

const servedInstance = z.strictObject({
  port: z.int().min(1).max(65_535),
  /** Whether it takes new work. False removes it from DNS, for example on a full node, or to drain it. */
  accepting: z.boolean().default(true),
  /** It gets traffic only while no other instance accepts. */
  standby: z.boolean().default(false),
  /** It gives way while another role of the node has a service of that name, such as one that is registered. */
  yields: z.boolean().optional(),
  /** Its IP address; by default those of the node. */
  address: z.string().refine(text => isIP(text) !== 0, 'expected an IPv4 or IPv6 address').optional(),
  protocol: z.enum(['tcp', 'udp']).default('tcp'),
  tags: z.array(label).max(16).default([]),
  /** A program of the role: the instance is in DNS only while it is ONLINE. */
  process: processName.optional()
})
/** An instance as a role gives it. */
export type InstanceInput = z.input<typeof servedInstance>
export type ServedInstance = z.output<typeof servedInstance>

/** The request to the agent. Null withdraws the instance. */
export const serveRequest = z.strictObject({ service: label, instance: servedInstance.nullable() })
