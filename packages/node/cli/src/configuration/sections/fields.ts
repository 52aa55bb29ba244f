/** Fields that several sections of the core have: free JSON, and a list of nodes. */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import type { Cluster, Spec } from '@hivemind/command/configuration'
import * as z from 'zod'

export const jsonObject = z.record(z.string(), z.json())

export const nodesField = z
  .array(z.string().min(1).max(128))
  .max(1_000)
  .default([])
  .transform(names => [...new Set(names)].sort())

/**
 * Require that `nodes` has names and no IDs. The cluster reports names, so an ID would be a change at each apply.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export function requireNodes({ nodes = [] }: Spec, cluster: Cluster): void {
  const unknown = (nodes as readonly string[]).find(name => !cluster.nodes.includes(name))
  if (unknown !== undefined)
    throw new HivemindError(errorOf('HIVE_CLI_USAGE', `nodes: no node has the name "${unknown}"`))
}
