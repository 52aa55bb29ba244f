/** What a node must have before a role can work there: packages of its system, and open ports. */
import type { ErrorDetails } from '@hivemind/base'
import * as z from 'zod'
import { manifestError } from './definition-check.ts'
import { describeIssue } from './manifest.ts'
import type { SystemPackages } from './system-packages.ts'

const rolePort = z.strictObject({
  /** 0 is any free one, which cannot be opened in advance. */
  port: z.int().min(0).max(65_535),
  protocol: z.enum(['tcp', 'udp']).default('tcp'),
  /** Who connects: clients at the public address of the node, or other nodes at the one that it announces. */
  from: z.enum(['clients', 'nodes']).default('clients'),
  /** The role does not always listen there, so a node is ready without it. */
  onDemand: z.boolean().default(false)
})
/** A port on which a role listens. */
export type RolePort = z.input<typeof rolePort>

export const nodeNeeds = z.object({ packages: z.array(z.string()), ports: z.array(rolePort).max(32) })
export type NodeNeeds = z.output<typeof nodeNeeds>

/** Those of all roles of a node. */
export interface NeedsOfRoles extends NodeNeeds {
  /** For each role whose needs are missing here, why. */
  readonly problems: readonly string[]
}

interface Declared {
  readonly systemPackages?: SystemPackages
  readonly ports?: ((config: never) => readonly RolePort[]) | undefined
}

/** @returns HIVE_ROLE_MANIFEST when the ports are invalid */
export function needsOf ({ systemPackages = {}, ports }: Declared, config: unknown): NodeNeeds | ErrorDetails {
  try {
    const read = nodeNeeds.safeParse({ packages: Object.keys(systemPackages), ports: ports?.(config as never) ?? [] })
    return read.success ? read.data : manifestError(describeIssue(read.error))
  } catch (error) { return manifestError(`ports: ${String(error)}`.slice(0, 500)) }
}
