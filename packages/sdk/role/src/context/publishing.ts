/**
 * Checks what a role sends to other nodes without the log: broadcasts, service instances, facts and observations. The
 * agent's feed accepts all facts of a publication or none, so their limits are checked before they are sent.
 */

import { isIP } from 'node:net'
import { HivemindError, LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { errorOf } from '../errors.ts'
import { processName } from '../manifest/process-template.ts'
import { SERVICE_NAME } from '../state/services.ts'
import type { SendRequest } from './requests.ts'

/** Sends a value to all nodes on a topic. */
export type Broadcast = (topic: string, value: unknown) => Promise<void>

export const makeBroadcast =
  (role: string, topics: readonly string[], signal: AbortSignal, request: SendRequest): Broadcast =>
  async (topic, value) => {
    signal.throwIfAborted()
    if (!topics.includes(topic))
      throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `${role} does not declare topic ${topic} in "broadcasts"`))
    await request('broadcast', { topic, value })
  }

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
  address: z
    .string()
    .refine(text => isIP(text) !== 0, 'expected an IPv4 or IPv6 address')
    .optional(),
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

/** Which limit the facts of a topic exceed, or which name is invalid; null for none. */
export function factProblem(facts: Readonly<Record<string, unknown>>, kiB = 0): string | null {
  const bytesMax = Math.max(kiB * 1_024, LIMITS.feedBytesMax)
  return nameProblem(Object.keys(facts)) ?? limitProblem(facts, bytesMax / LIMITS.feedFactBytes, bytesMax)
}

/** Which limit observations exceed; null for none. Their names are ids of resources. */
export const observationProblem = (seen: Readonly<Record<string, unknown>>): string | null =>
  limitProblem(seen, LIMITS.observationsMax, LIMITS.observationsBytesMax)

function nameProblem(names: readonly string[]): string | null {
  const { pattern, expected } = NAMES.fact
  const name = names.find(name => !pattern.test(name))
  if (name === undefined) return null
  return `the fact is named ${JSON.stringify(name.slice(0, 80))}, expected ${expected}; no fact was published`
}

function limitProblem(facts: Readonly<Record<string, unknown>>, countMax: number, bytesMax: number): string | null {
  const rows = Object.entries(facts).map(([key, value]) => ({
    key,
    bytes: Buffer.byteLength(JSON.stringify(value) ?? '')
  }))
  const bytes = rows.reduce((sum, row) => sum + row.key.length + row.bytes, 0)
  const { feedValueBytesMax } = LIMITS
  const large = rows.find(row => row.bytes > feedValueBytesMax)
  if (large !== undefined) return `fact ${large.key} has ${large.bytes} bytes, expected at most ${feedValueBytesMax}`
  if (rows.length > countMax) return `${rows.length} facts, expected at most ${countMax}`
  return bytes <= bytesMax ? null : `the facts total ${bytes} bytes, expected at most ${bytesMax}`
}
