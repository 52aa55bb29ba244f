/**
 * What a node must have before a role can work there, which is system packages and open ports, and the checks for both.
 */

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { delimiter, isAbsolute, join } from 'node:path'
import type { ErrorDetails } from '@hivemind/base'
import * as z from 'zod'
import { describeIssue, manifestError } from './manifest.ts'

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

/** The combined needs of all roles of a node. */
export interface NeedsOfRoles extends NodeNeeds {
  /** An error message for each role whose needs could not be read. */
  readonly problems: readonly string[]
}

interface Declared {
  readonly systemPackages?: SystemPackages
  readonly ports?: ((config: never) => readonly RolePort[]) | undefined
}

/** @returns HIVE_ROLE_MANIFEST when the ports are invalid */
export function needsOf({ systemPackages = {}, ports }: Declared, config: unknown): NodeNeeds | ErrorDetails {
  try {
    const read = nodeNeeds.safeParse({ packages: Object.keys(systemPackages), ports: ports?.(config as never) ?? [] })
    return read.success ? read.data : manifestError(describeIssue(read.error))
  } catch (error) {
    return manifestError(`ports: ${String(error)}`.slice(0, 500))
  }
}

/** Debian's packages by name, each with a program or an absolute path that shows that it is installed. */
export type SystemPackages = Readonly<Record<string, string>>

/** Where programs are looked for. The PATH of an ordinary user lacks the `sbin` directories. */
const directories = (): readonly string[] => [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin']

const isInstalled = (file: string): boolean =>
  isAbsolute(file) ? existsSync(file) : directories().some(directory => existsSync(join(directory, file)))

export const missingPackages = (packages: SystemPackages = {}): string[] =>
  Object.entries(packages).flatMap(([name, file]) => (isInstalled(file) ? [] : [name]))

/**
 * Check whether a role can listen on a port, for `checkConfig`.
 *
 * @param address - undefined for all addresses
 * @param isOurs - whether the role listens there now
 * @returns why it cannot listen there; null when it can
 */
export async function portProblem(port: number, address: string | undefined, isOurs: boolean): Promise<string | null> {
  const server = createServer()
  try {
    const listening = once(server, 'listening')
    server.listen({ port, ...(address === undefined ? {} : { host: address }) })
    await listening
    return null
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return code === 'EADDRINUSE' && isOurs ? null : `cannot listen on port ${port}: ${message}`
  } finally {
    server.close()
  }
}
