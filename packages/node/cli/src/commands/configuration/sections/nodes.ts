/** The field `nodes` of roles and cron jobs. */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import * as z from 'zod'
import type { Cluster, Spec } from '../section.ts'

export const nodesField = z.array(z.string().min(1).max(128)).max(1_000).default([])
  .transform(names => [...new Set(names)].sort())

/** The cluster answers with names, so an entry with an ID would differ at each apply. @throws {HivemindError} */
export function requireNodes ({ nodes = [] }: Spec, cluster: Cluster): void {
  const unknown = (nodes as readonly string[]).find(name => !cluster.nodes.includes(name))
  if (unknown !== undefined)
    throw new HivemindError(errorOf('HIVE_CLI_USAGE', `nodes: no node has the name "${unknown}"`))
}
